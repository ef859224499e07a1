import { type Configuration, membersOf, type NodeId } from "@meridian/consensus";
import type { Lacking } from "@meridian/tree";
import type { Replica } from "../replica.ts";
import { lackingIn, withAbilities } from "./abilities-note.ts";
import type { Plan } from "./membership-plan.ts";

const nothing: Lacking = new Set();

/**
 * Tracks the log formats that a cluster may write. Suppose a, b and c run an earlier release and
 * are upgraded one at a time. They keep writing only what that release can read, so each can be
 * rolled back, and they report to the leader what else they can read. When an operator finalizes
 * the upgrade and all have reported, the leader records the abilities in the configuration.
 */
export class ClusterAbilities {
  /** The formats that an earlier release cannot read. */
  lacking: Lacking = nothing;
  readonly #replica: Replica;
  /**
   * The initial configuration of a new group. The first leader replaces it with a copy that
   * includes the abilities note.
   */
  readonly #initial: Configuration;
  #known: Configuration | undefined;
  /** On the leader: the abilities that each member has reported in this term. */
  readonly #told = new Map<NodeId, readonly string[]>();

  constructor(replica: Replica, initial: Configuration) {
    this.#replica = replica;
    this.#initial = initial;
    replica.lacking = () => this.lacking;
    replica.contact.abilities = () => [...this.lacking];
    replica.contact.onAbilities = (from, told) => this.#told.set(from, told);
    replica.listen({ onStanding: () => this.#onStanding(), onSoftState: () => this.#told.clear() });
  }

  /** On the leader: members that are down, or have not reported that they can read every format. */
  get laggingMembers(): readonly NodeId[] {
    const { isLeader, configuration, node: own } = this.#replica;
    if (this.lacking.size === 0 || !isLeader) return [];
    const { progress } = this.#replica.status();
    return membersOf(configuration).filter((node) => {
      const told = progress.get(node)?.active === true ? this.#told.get(node) : undefined;
      return node !== own && [...this.lacking].some((ability) => !told?.includes(ability));
    });
  }

  /** On the leader: the change that finalizes the upgrade. */
  plan(configuration: Configuration): Plan {
    if (lackingIn(configuration).size === 0) return { kind: "nothing" };
    const late = this.laggingMembers.join(", ");
    if (late === "") return { kind: "change", to: withAbilities(configuration) };
    const message =
      `${late} must be running this release first: upgrade, ` +
      "start or remove each listed member";
    return { kind: "refused", reason: "mixed-versions", message };
  }

  #onStanding(): void {
    const { configuration } = this.#replica;
    if (configuration === this.#known) return;
    this.#known = configuration;
    this.lacking = configuration === this.#initial ? nothing : lackingIn(configuration);
  }
}
