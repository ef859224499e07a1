import { type Configuration, membersOf, type NodeId } from "@meridian/consensus";
import type { Lacking, Log } from "@meridian/serving";
import type { Replica } from "../replica.ts";
import { isOutdated, lackingIn, withAbilities } from "./abilities-note.ts";
import type { Plan } from "./membership-plan.ts";

const nothing: Lacking = new Set();

/**
 * Tracks the log formats that a cluster may write. Suppose a, b and c run the previous release and
 * are upgraded one at a time. They keep writing only what that release can read, so each can be
 * rolled back, and they report to the leader what else they can read. When an operator finalizes
 * the upgrade and all have reported, the leader records the abilities in the configuration.
 *
 * Older data is outdated: this release cannot write for the members that wrote it. So the cluster
 * refuses their calls, and its first leader finalizes the upgrade before it proposes anything else.
 * A member that still runs an older release stops at that entry.
 */
export class ClusterAbilities {
  /** The abilities that a member may lack, because it may still run the previous release. */
  lacking: Lacking = nothing;
  readonly #replica: Replica;
  readonly #log: Log;
  readonly #namedOnly = new AbortController();
  /**
   * The initial configuration of a new group. The first leader replaces it with a copy that
   * includes the abilities note.
   */
  readonly #initial: Configuration;
  #known: Configuration | undefined;
  /** On the leader: the abilities that each member has reported in this term. */
  readonly #told = new Map<NodeId, readonly string[]>();

  constructor(replica: Replica, initial: Configuration, log: Log) {
    this.#replica = replica;
    this.#log = log;
    this.#initial = initial;
    replica.lacking = () => this.lacking;
    replica.contact.abilities = () => [...this.lacking];
    replica.contact.onAbilities = (from, told) => this.#told.set(from, told);
    replica.listen({
      onStanding: () => this.#review(),
      onSweep: () => this.#finalizeOutdated(),
      onSoftState: () => this.#told.clear(),
    });
    this.#review();
  }

  /** Aborted once no node of the previous release may take part, and so none without a name. */
  get namedOnly(): AbortSignal {
    return this.#namedOnly.signal;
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

  #review(): void {
    const { configuration } = this.#replica;
    if (configuration !== this.#known) {
      this.#known = configuration;
      this.lacking = configuration === this.#initial ? nothing : lackingIn(configuration);
      if (this.#excludesPrevious()) this.#namedOnly.abort();
    }
    this.#finalizeOutdated();
  }

  /** Goes by the newest configuration, since the applied one may be replayed from the past. */
  #excludesPrevious(): boolean {
    const { configuration } = this.#replica.status();
    if (configuration === this.#initial) return false;
    // A new member is sent the configurations from before it joined, too.
    if (!membersOf(configuration).includes(this.#replica.node)) return false;
    return isOutdated(configuration) || !lackingIn(configuration).has("named-releases");
  }

  /** The core refuses until the leader has committed an entry, and during another change. */
  #finalizeOutdated(): void {
    const replica = this.#replica;
    if (!replica.isOutdated || !replica.isLeader) return;
    if (replica.status().configuration !== replica.configuration) return;
    if (replica.proposeConfiguration(withAbilities(replica.configuration)).accepted)
      this.#log.info({}, "the data is of an older release: finalizing its upgrade");
  }
}
