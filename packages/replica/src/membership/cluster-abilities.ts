import { type Configuration, isJoint, membersOf, type NodeId } from "@meridian/consensus";
import { abilities, type Ability, type Lacking } from "@meridian/tree";
import type { Replica } from "../replica.ts";

/** Key of the note that names what every member can read; no node can have this name. */
const key = "#abilities";
const nothing: Lacking = new Set();

/**
 * What every member of a cluster can read in its log. Suppose a, b and c run an earlier release and
 * are replaced one at a time. While c is old, a and b write only what c can read, and tell the
 * leader with their reports what else they could. Once all have told, the leader notes it in the
 * configuration. The note stays: a member that is down later holds nothing up.
 */
export class ClusterAbilities {
  /** What some member may be unable to read. */
  lacking: Lacking = nothing;
  readonly #replica: Replica;
  /** Configuration of a new group. The first leader replaces it by one with a note. */
  readonly #initial: Configuration;
  #known: Configuration | undefined;
  /** On the leader: what each member has told in this term. */
  readonly #told = new Map<NodeId, ReadonlySet<string>>();
  #term = 0;

  constructor(replica: Replica, initial: Configuration) {
    this.#replica = replica;
    this.#initial = initial;
    replica.lacking = () => this.lacking;
    replica.contact.abilities = () => [...this.lacking];
    replica.contact.onAbilities = (from, told) => this.#told.set(from, new Set(told));
    replica.listen({ onTurnEnd: () => this.#onTurnEnd() });
  }

  /** On the leader: members that have not told that they can read everything. */
  get laggingMembers(): readonly NodeId[] {
    if (this.lacking.size === 0 || !this.#replica.isLeader) return [];
    return this.#others().filter((node) => this.#newsOf([node]).length < this.lacking.size);
  }

  #onTurnEnd(): void {
    const { configuration } = this.#replica;
    if (configuration !== this.#known) {
      this.#known = configuration;
      this.lacking = configuration === this.#initial ? nothing : lackingIn(configuration);
    }
    if (this.lacking.size > 0 && this.#replica.isSettled) this.#switchOn(configuration);
  }

  #switchOn(configuration: Configuration): void {
    const { term } = this.#replica.soft;
    if (term !== this.#term) this.#told.clear();
    this.#term = term;
    const others = this.#others();
    if (others.some((node) => !this.#told.has(node))) return;
    const news = this.#newsOf(others);
    if (news.length === 0 || isJoint(configuration)) return;
    // Another change is on its way. This one follows when that is applied.
    if (this.#replica.status().configuration !== configuration) return;
    const noted = abilities.filter((ability) => !this.lacking.has(ability));
    this.#replica.proposeConfiguration(withAbilities(configuration, [...noted, ...news]));
  }

  /** The lacking abilities that these members and this one have. */
  #newsOf(nodes: readonly NodeId[]): readonly Ability[] {
    return [...this.lacking].filter((ability) => {
      return nodes.every((node) => this.#told.get(node)?.has(ability) === true);
    });
  }

  #others(): readonly NodeId[] {
    return membersOf(this.#replica.configuration).filter((node) => node !== this.#replica.node);
  }
}

/** The configuration with a note that every member has these abilities. */
export function withAbilities(
  configuration: Configuration,
  known: readonly string[] = abilities,
): Configuration {
  return { ...configuration, notes: { ...configuration.notes, [key]: JSON.stringify(known) } };
}

/** The abilities that the note of a configuration does not name. */
function lackingIn({ notes }: Configuration): Lacking {
  const text = notes !== undefined && Object.hasOwn(notes, key) ? notes[key] : undefined;
  const known = text === undefined ? [] : (JSON.parse(text) as readonly string[]);
  return new Set(abilities.filter((ability) => !known.includes(ability)));
}
