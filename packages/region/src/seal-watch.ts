import type { Clock, Log } from "@meridian/serving";
import { type Tree, zonesPath } from "@meridian/tree";
import type { OwnerCalls } from "./provisional/owner-calls.ts";

/** Options for `SealWatch`. */
export interface SealWatchOptions {
  readonly region: string;
  readonly tree: () => Tree;
  /** The cluster that keeps the zone table. */
  readonly owner: OwnerCalls;
  readonly clock: Clock;
  readonly log: Log;
}

/** Age at which a move counts as abandoned. A move takes about 1 s and times out after 10 s. */
const abandonedMs = 30_000;
/** Delay between attempts to roll back a move. */
const retryMs = 5_000;

/** The fields of a zone table entry that this file uses. */
interface ZoneEntry {
  readonly prefix: string;
  readonly moving?: { readonly id: string; readonly isNew?: boolean };
}

/**
 * Rolls back zone moves that their client abandoned, so that the zones accept writes again. Runs on
 * the old home's leader. If the client finishes the move first, the table no longer lists the
 * attempt and the rollback does nothing.
 */
export class SealWatch {
  readonly #options: SealWatchOptions;
  /** When each move was first seen, by the id of the attempt. */
  #since: ReadonlyMap<string, number> = new Map();
  #isBusy = false;
  #triedAtMs = -Infinity;

  constructor(options: SealWatchOptions) {
    this.#options = options;
  }

  /** Checks for abandoned moves out of this region. Call it periodically. */
  look(): void {
    const { tree, clock, region } = this.#options;
    const nowMs = clock.nowMs();
    const since = new Map<string, number>();
    for (const { home, moving } of tree().zones().zones) {
      if (moving === undefined || home !== region) continue;
      since.set(moving.id, this.#since.get(moving.id) ?? nowMs);
    }
    this.#since = since;
    const late = [...since].find(([, sinceMs]) => nowMs - sinceMs > abandonedMs);
    if (late === undefined || this.#isBusy || nowMs - this.#triedAtMs < retryMs) return;
    this.#triedAtMs = nowMs;
    void this.#takeBack(late[0]);
  }

  async #takeBack(id: string): Promise<void> {
    const { owner, log } = this.#options;
    this.#isBusy = true;
    try {
      const node = await owner.read(zonesPath);
      if (node?.stat === undefined) return;
      const zones = JSON.parse(Buffer.from(node.data).toString()) as readonly ZoneEntry[];
      const sealed = zones.find(({ moving }) => moving?.id === id);
      if (sealed === undefined) return;
      const { moving, ...open } = sealed;
      const kept = moving?.isNew === true ? [] : [open];
      const table = zones.flatMap((zone) => (zone === sealed ? kept : [zone]));
      const data = Buffer.from(JSON.stringify(table));
      await owner.write([{ set: { path: zonesPath, data, version: node.stat.version } }]);
      log.warn({ zone: sealed.prefix }, "took back a move that was left alone");
    } catch (error) {
      log.warn({ error: String(error) }, "a move that was left alone cannot be taken back yet");
    } finally {
      this.#isBusy = false;
    }
  }
}
