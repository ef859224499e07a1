import type { TakenPosition } from "@meridian/transport";
import type { Applied } from "@meridian/tree";
import type { Encodable, IBackendStatus } from "@meridian/wire";
import type { Backend } from "./backend.ts";
import { BackendLink, type BackendLinkOptions } from "./backend-link.ts";

/** The configuration of one of a region's backends. */
export interface OwnBackend {
  readonly system: Backend;
  /** Whether writes wait for this backend before they are acknowledged. */
  readonly isAwaited: boolean;
}

/** Prefix that distinguishes backends from regions in replication positions. */
export const backendPrefix = "/backend/";

/**
 * Runs a region's backend links on its leader. If several backends store a path, writes wait for
 * the first reachable one, and fail over to the next at once.
 */
export class Backends {
  readonly #own: readonly OwnBackend[];
  readonly #links: readonly BackendLink[];
  readonly #options: Omit<BackendLinkOptions, "backend" | "isFinal">;
  /** Name of the last active backend for each root. */
  #acting: ReadonlyMap<string, string> = new Map();

  constructor(
    own: readonly OwnBackend[],
    options: Omit<BackendLinkOptions, "backend" | "isFinal">,
  ) {
    this.#own = own;
    this.#options = options;
    this.#links = own.map((each) => {
      const { system: backend, isAwaited } = each;
      const hasOther = own.some((other) => {
        return other !== each && other.isAwaited && other.system.root === backend.root;
      });
      return new BackendLink({ ...options, backend, isFinal: isAwaited && !hasOther });
    });
  }

  /** The position of each awaited backend, with index 0 if it is unreachable. */
  look(): readonly TakenPosition[] {
    const { incarnation } = this.#options;
    const taken = this.#links.map(({ writtenIndex: index, refused }, place) => {
      return { cluster: `${backendPrefix}${place}`, incarnation, index, refused };
    });
    this.#noteActing(taken);
    return taken.filter((_, place) => this.#own[place]?.isAwaited);
  }

  get status(): readonly Encodable<IBackendStatus>[] {
    return this.#links.map((link, place) => {
      const { kept, ...state } = link.state;
      const { name = "", root = "" } = this.#own[place]?.system ?? {};
      return { name, root, ...state, kept: [...kept].map(([path, reason]) => ({ path, reason })) };
    });
  }

  onApplied(applied: Applied): void {
    for (const link of this.#links) link.onApplied(applied);
  }

  stop(): void {
    for (const link of this.#links) link.stop();
  }

  /** Logs a failover from one backend to another. */
  #noteActing(taken: readonly TakenPosition[]): void {
    const acting = new Map<string, string>();
    for (const [place, { system }] of this.#own.entries()) {
      const isReached = (taken[place]?.index ?? 0) > 0;
      if (isReached && !acting.has(system.root)) acting.set(system.root, system.name);
    }
    for (const [root, name] of acting) {
      const before = this.#acting.get(root) ?? name;
      if (before === name) continue;
      const error = `before, they waited for ${before}`;
      this.#options.log.warn({ root, error }, `writes below ${root} wait for ${name}`);
    }
    this.#acting = new Map([...this.#acting, ...acting]);
  }
}
