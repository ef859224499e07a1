import type { Replica } from "@meridian/replica";
import type { RemoteTree } from "@meridian/serving";
import { partsOf, type ProvisionalWrite, type Settlement, stateIn } from "@meridian/tree";

/** The parts of a region that its claims need. */
export interface ClaimOptions {
  readonly replica: Pick<Replica, "tree">;
  readonly treeOf: (group: string) => RemoteTree;
}

/** The oldest pending writes. One of the two lists is empty. */
export interface Divided {
  /** The outcomes of writes that must not be replayed. */
  readonly decided: readonly Settlement[];
  /** The writes that are this region's to replay. */
  readonly writes: readonly ProvisionalWrite[];
}

type Fate = Awaited<ReturnType<RemoteTree["claim"]>>;

const outcomes = {
  applied: { state: "COMMITTED", detail: "its home had applied it before the partition" },
  forgotten: {
    state: "UNKNOWN",
    detail: "it had also been sent to its home, which cannot tell any more whether it applied it",
  },
} as const;

/**
 * Finds out which provisional writes are copies of writes that their home has applied. A home
 * gives each leader of the region the same answer, so these outcomes need no marker.
 */
export class Claims {
  readonly #options: ClaimOptions;
  /** The answers for the writes of the last batch, by index. */
  #fates: ReadonlyMap<number, Fate> = new Map();
  /** The data that the applied writes since the last replay have left, by path. */
  #left = new Map<string, Uint8Array>();
  #hasReplayed = false;

  constructor(options: ClaimOptions) {
    this.#options = options;
  }

  /** Claims the copies among the oldest pending writes. Returns the first run of one kind. */
  async divide(oldest: readonly ProvisionalWrite[]): Promise<Divided> {
    const fates = await Promise.all(oldest.map((write) => this.#fateOf(write)));
    this.#fates = new Map(oldest.map(({ index }, at) => [index, fates[at] ?? "claimed"]));
    const isOwn = fates[0] === "claimed";
    const end = fates.findIndex((fate) => (fate === "claimed") !== isOwn);
    const writes = end === -1 ? oldest : oldest.slice(0, end);
    if (!isOwn && this.#hasReplayed) this.#left = new Map();
    this.#hasReplayed = isOwn;
    if (isOwn) return { decided: [], writes };
    return { decided: writes.map((write, at) => this.#decide(write, fates[at])), writes: [] };
  }

  /** Whether a znode has the data of an applied write, on which later writes of it may build. */
  hasLeft(path: string, data: Uint8Array): boolean {
    const own = this.#left.get(path);
    return own !== undefined && Buffer.compare(own, data) === 0;
  }

  #decide(write: ProvisionalWrite, fate: Fate | undefined): Settlement {
    if (fate !== "applied") return { index: write.index, ...outcomes.forgotten, lostToMs: 0 };
    for (const { kind, path, data } of partsOf(write))
      if (kind === "create" || kind === "set") this.#left.set(path, data);
    return { index: write.index, ...outcomes.applied, lostToMs: 0 };
  }

  async #fateOf({ index, path, identity }: ProvisionalWrite): Promise<Fate> {
    if (identity?.after === undefined) return "claimed";
    const { replica, treeOf } = this.#options;
    const { tree } = replica;
    const home = identity.after.cluster;
    const { moved } = tree.ownership(path).zone;
    // A takeover may or may not have kept what the lost home had applied.
    const isLost = moved?.isLost === true && moved.from === home;
    const isGone = !tree.isGroup(home) || stateIn(tree.regionList, home) === "removed";
    if (isLost || isGone) return "forgotten";
    return this.#fates.get(index) ?? (await treeOf(home).claim(identity));
  }
}
