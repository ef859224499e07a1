import type { Tree } from "@meridian/tree";
import { Command } from "@meridian/wire";
import { topologyWith } from "@meridian/serving";
import type { Replica } from "./replica.ts";
import type { GroupMemberOptions } from "./member-options.ts";

type FounderOptions = Pick<
  GroupMemberOptions,
  "place" | "role" | "topology" | "clock" | "bootstrap"
>;

/** On the leader: bootstraps a new cluster, and registers the regions that join it later. */
export class Founder {
  readonly #replica: Replica;
  readonly #options: FounderOptions;
  /** Term in which this member, as leader, proposed the bootstrap of the cluster. */
  #foundedTerm = 0;
  /** When this member, as leader, last compared the regions with its topology. */
  #grown: { readonly term: number; readonly list?: Tree["regionList"] } = { term: 0 };

  constructor(replica: Replica, options: FounderOptions) {
    this.#replica = replica;
    this.#options = options;
  }

  /** Whether the cluster's bootstrap command is in the log. */
  get isFounded(): boolean {
    const { tree, soft } = this.#replica;
    return tree.cluster !== "" || this.#foundedTerm === soft.term;
  }

  /** Bootstraps a new cluster if this member is its first leader. */
  onTurnEnd(): void {
    const replica = this.#replica;
    const { term } = replica.soft;
    if (replica.tree.cluster !== "") {
      if (this.#grown.term !== term || this.#grown.list !== replica.tree.regionList)
        this.#grow(term);
      return;
    }
    if (this.#foundedTerm === term) return;
    if (!replica.isSettled || this.#options.role === "witness") return;
    const timeMs = Math.floor(this.#options.clock.wallMs());
    const { bootstrap } = this.#options;
    const operation = typeof bootstrap === "function" ? bootstrap() : bootstrap;
    if (operation === undefined) return;
    const command = { session: 0, sequence: 0, acknowledged: 0, timeMs, operation };
    if (replica.propose(command) !== undefined) this.#foundedTerm = term;
  }

  /** Registers the regions from the configuration or the region list with the cluster. */
  #grow(term: number): void {
    const replica = this.#replica;
    const { tree } = replica;
    const { leader } = replica.soft;
    const isFollower = leader !== undefined && leader !== this.#options.place.node;
    if (!isFollower && !replica.isSettled) return;
    this.#grown = { term, list: tree.regionList };
    if (isFollower) return;
    const regions = topologyWith(this.#options.topology, tree.regionList)
      .filter(({ role }) => role === "regional-voter")
      .map(({ cluster }) => cluster);
    if (regions.every((region) => tree.regions.includes(region))) return;
    const timeMs = Math.floor(this.#options.clock.wallMs());
    const grow = { regions: [...new Set(regions)], zones: new Uint8Array(0), version: 0 };
    replica.proposeBytes(Command.encode({ timeMs, grow }));
  }
}
