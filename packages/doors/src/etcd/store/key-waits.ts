import { isWithin, keyAt, type KeyRange } from "@meridian/tree";
import { refusal } from "../protocol/status.ts";
import { WatchIndex } from "../watch/watch-index.ts";
import type { KeyPlace } from "./present-keys.ts";

/** Ends a wait, with an error if the keys will not change for it. */
type Wake = (outcome: number | Error) => void;

/** A range for which a call waits. */
interface Awaited extends KeyRange {
  readonly wake: Wake;
}

/** Calls that wait for keys to change. A write costs nothing for calls that wait for other keys. */
export class KeyWaits {
  readonly #place: KeyPlace;
  readonly #index = new WatchIndex<Awaited>();
  readonly #waiting = new Set<Wake>();
  /** The versions whose change ends all waits, each with its last value. */
  readonly #versions = new Map<() => unknown, unknown>();
  /** The index up to which changes have been matched against the waits. */
  #through = 0;

  constructor(place: KeyPlace) {
    this.#place = place;
    // A snapshot or a change of zones can replace keys without a trace in the history.
    this.dependOn(() => place.tree);
    this.dependOn(() => place.tree.zonesInForce);
  }

  /** Ends all waits whenever `version` returns another value. */
  dependOn(version: () => unknown): void {
    this.#versions.set(version, undefined);
  }

  /**
   * Resolves when a key in one of the ranges may have changed, so the caller must look again.
   * The result is an index up to which the history shows no such change since the call. Rejects if
   * the caller disconnects.
   */
  changeOf(ranges: readonly KeyRange[], signal: AbortSignal): Promise<number> {
    if (signal.aborted) return Promise.reject(refusal("timeout"));
    if (this.#waiting.size === 0) {
      this.#through = this.#place.tree.appliedIndex;
      this.#noteVersions();
    }
    return new Promise((resolve, reject) => {
      const gone = (): void => wake(refusal("timeout"));
      const wake: Wake = (outcome) => {
        if (!this.#waiting.delete(wake)) return;
        signal.removeEventListener("abort", gone);
        for (const each of awaited) this.#index.delete(each);
        if (typeof outcome === "number") resolve(outcome);
        else reject(outcome);
      };
      const awaited = ranges.map(({ from, to }) => ({ from, to, wake }));
      for (const each of awaited) this.#index.add(each);
      this.#waiting.add(wake);
      signal.addEventListener("abort", gone);
    });
  }

  /** Ends the waits that newly applied entries concern. */
  onTurnEnd(): void {
    if (this.#waiting.size === 0) return;
    if (this.#noteVersions()) return this.#wakeAll();
    const { root, tree } = this.#place;
    while (this.#through < tree.appliedIndex) {
      const part = tree.values.since(this.#through, root);
      if (part === undefined) return this.#wakeAll();
      for (const { index, transaction } of part.entries) {
        for (const { path } of transaction.changes) {
          const key = isWithin(path, root) ? keyAt(root, path) : undefined;
          if (key !== undefined) this.#index.visit(key, ({ wake }) => wake(index - 1));
        }
      }
      this.#through = part.through;
    }
  }

  /** Ends all waits, because the keys will not change again. */
  close(error: Error): void {
    this.#wakeAll(error);
  }

  #wakeAll(error?: Error): void {
    for (const wake of this.#waiting) wake(error ?? this.#through);
  }

  /** Returns whether any version has changed. */
  #noteVersions(): boolean {
    let hasChanged = false;
    for (const [version, known] of this.#versions) {
      const present = version();
      hasChanged ||= present !== known;
      this.#versions.set(version, present);
    }
    return hasChanged;
  }
}
