import type { Message, NodeId } from "@meridian/consensus";
import type { PeerMessage } from "@meridian/transport";

/** The buffered messages for one peer. */
export interface Letter {
  messages: PeerMessage[];
  isFar: boolean;
}

/** The dependencies of `Relays`. */
export interface RelaysOptions {
  readonly node: NodeId;
  /** Region of a member of the cluster; undefined if unknown. */
  readonly regionOf: (node: NodeId) => string | undefined;
  /** Ticks within which a relayed append is normally acknowledged. */
  readonly lagTicks: number;
}

/** The maximum exponent of the backoff. */
const failuresMax = 5;

type Append = Extract<PeerMessage, { readonly type: "append" }>;

/** The routing state for one peer in another region. */
interface Course {
  readonly region: string;
  /** Whether the peer's appends are sent through a neighbour. */
  isRelayed: boolean;
  /** Last index sent and last index acknowledged; -1 before the first response. */
  sent: number;
  acknowledged: number;
  /** The acknowledged index at each of the last few ticks, oldest first. */
  readonly acknowledgedBefore: number[];
  /** Ticks since the last message from the peer. */
  silence: number;
  /** Remaining ticks during which everything is sent to the peer directly. */
  pause: number;
  /** Number of failures since relaying last succeeded. */
  failures: number;
  /**
   * Last index sent directly before relaying began. A later acknowledgement proves that relaying
   * works.
   */
  provenFrom: number;
}

/**
 * Sends each append only once between two regions. One member of the remote region, the relay,
 * receives it and forwards it to its neighbours, which acknowledge it directly to the leader. All
 * appends to a relayed member take that route, so they are never reordered; everything else is sent
 * directly.
 *
 * Relaying is best-effort. Suppose a member responds to heartbeats but does not acknowledge what
 * its relay received long ago, or the relay itself is silent. Then the leader sends that member
 * everything directly for a while, and if it happens to a second member, the leader chooses another
 * relay. The next append reveals the gap, as after any lost message.
 */
export class Relays {
  readonly #options: RelaysOptions;
  readonly #regions = new Map<NodeId, string>();
  readonly #courses = new Map<NodeId, Course>();
  /** Relays by region. */
  readonly #relays = new Map<string, Relay>();
  #term = 0;

  constructor(options: RelaysOptions) {
    this.#options = options;
  }

  /** Clears the routing state when a new term starts. */
  restart(term: number): void {
    this.#term = term;
    this.#courses.clear();
    this.#relays.clear();
  }

  /** Advances time by one tick. */
  tick(): void {
    for (const course of this.#courses.values()) {
      course.pause = Math.max(0, course.pause - 1);
      course.silence += 1;
      course.acknowledgedBefore.push(course.acknowledged);
      const { length } = course.acknowledgedBefore;
      if (length > this.#options.lagTicks) course.acknowledgedBefore.shift();
    }
  }

  /**
   * Whether a message may come from this sender. Neighbours forward appends from a leader in
   * another region; every other message must come directly from its author.
   */
  isGenuine(from: NodeId, message: PeerMessage): boolean {
    if (message.from === from) return true;
    return message.type === "append" && message.handTo === undefined && this.#isNeighbour(from);
  }

  /**
   * Returns the neighbours to which this member forwards an append, out of those that the sender
   * listed.
   */
  neighboursOf({ handTo = [] }: PeerMessage): readonly NodeId[] {
    return [...new Set(handTo)].filter((to) => this.#isNeighbour(to));
  }

  /**
   * Records a response. Call this before the core handles it, since the core may send something in
   * reply.
   */
  hear(message: Message): void {
    const course = this.#courses.get(message.from);
    if (course === undefined || message.term !== this.#term) return;
    course.silence = 0;
    if (message.type === "append-answer") {
      if (message.reject) return this.#fail(course);
      course.acknowledged = Math.max(course.acknowledged, message.index);
      if (course.isRelayed && message.index > course.provenFrom) course.failures = 0;
    } else if (message.type === "heartbeat-answer" && this.#isLate(course)) {
      this.#fail(course);
    }
  }

  /**
   * Records that frames to a peer were lost. Returns the other peers whose appends were in them.
   */
  onPeerDown(peer: NodeId): readonly NodeId[] {
    const course = this.#courses.get(peer);
    if (course === undefined) return [];
    course.isRelayed = false;
    if (this.#relays.get(course.region)?.node !== peer) return [];
    this.#relays.delete(course.region);
    const others = this.#relayedIn(course.region);
    for (const [, other] of others) other.isRelayed = false;
    return others.map(([id]) => id);
  }

  /** Moves relayed appends into the frame for their relay. `letterTo` creates missing frames. */
  arrange(letters: ReadonlyMap<NodeId, Letter>, letterTo: (peer: NodeId) => Letter): void {
    const own = this.#regionOf(this.#options.node);
    let regions: Map<string, Stop[]> | undefined;
    for (const [to, letter] of letters) {
      const region = this.#regionOf(to);
      if (region === undefined || region === own) continue;
      letter.isFar = true;
      if (!letter.messages.some((message) => this.#isOwnAppend(message))) continue;
      regions ??= new Map();
      const stops = regions.getOrInsert(region, []);
      stops.push({ to, letter, course: this.#note(to, region, letter.messages) });
    }
    for (const [region, stops] of regions ?? []) this.#arrangeRegion(region, stops, letterTo);
  }

  #arrangeRegion(region: string, stops: readonly Stop[], letterTo: (peer: NodeId) => Letter): void {
    const relay = this.#choose(region, stops);
    for (const { to, letter, course } of stops) {
      if (relay === undefined || to === relay) course.isRelayed = false;
      else this.#moveOver(to, letter, course, letterTo(relay));
    }
    if (relay !== undefined) letterTo(relay).isFar = true;
  }

  /**
   * Chooses the relay of a region. The relay is kept as long as it receives entries whenever the
   * other members do.
   */
  #choose(region: string, stops: readonly Stop[]): NodeId | undefined {
    const known = this.#relays.get(region)?.node;
    const able = stops.filter(
      ({ letter, course }) =>
        course.acknowledged >= 0 && course.pause === 0 && letter.messages.some(hasEntries),
    );
    if (known !== undefined && (able.length < 2 || able.some(({ to }) => to === known))) {
      return known;
    }
    const [first, ...rest] = able;
    if (first === undefined || rest.length === 0) return undefined;
    const best = rest.reduce((one, other) => {
      return other.course.failures < one.course.failures ? other : one;
    }, first);
    this.#relays.set(region, { node: best.to, failures: 0 });
    return best.to;
  }

  /**
   * Marks the appends that the relay also receives, and adds the rest to the relay's frame in
   * order.
   */
  #moveOver(to: NodeId, letter: Letter, course: Course, { messages: relayed }: Letter): void {
    const direct: PeerMessage[] = [];
    let at = 0;
    for (const message of letter.messages) {
      if (!this.#isOwnAppend(message)) {
        direct.push(message);
        continue;
      }
      const same = relayed.findIndex((other, place) => place >= at && isSame(other, message));
      if (!course.isRelayed && same >= 0 && isReady(course, message)) {
        course.isRelayed = true;
        course.provenFrom = message.index + message.entries.length - 1;
      }
      if (!course.isRelayed) {
        direct.push(message);
      } else if (same >= 0) {
        const { handTo = [], ...shared } = relayed[same] as Append;
        relayed[same] = { ...shared, handTo: [...handTo, to] };
        at = same + 1;
      } else {
        relayed.splice(at, 0, { ...message, handTo: [to] });
        at += 1;
      }
    }
    letter.messages = direct;
  }

  /** Records what is sent to a peer in another region. */
  #note(to: NodeId, region: string, messages: readonly PeerMessage[]): Course {
    let course = this.#courses.get(to);
    if (course === undefined) {
      course = {
        region,
        isRelayed: false,
        sent: 0,
        acknowledged: -1,
        acknowledgedBefore: [],
        silence: 0,
        pause: 0,
        failures: 0,
        provenFrom: 0,
      };
      this.#courses.set(to, course);
    }
    for (const message of messages) {
      if (message.type !== "append") continue;
      course.sent = Math.max(course.sent, message.index + message.entries.length);
    }
    return course;
  }

  /**
   * Whether a relayed member is still missing entries that its relay acknowledged some time ago, or
   * the relay is silent. If all members are slow, none counts as late: sending everything directly
   * would only add work.
   */
  #isLate({ isRelayed, region, sent, acknowledged }: Course): boolean {
    if (!isRelayed || acknowledged >= sent) return false;
    const relay = this.#courses.get(this.#relays.get(region)?.node ?? "");
    if (relay === undefined) return true;
    const { lagTicks } = this.#options;
    const { acknowledgedBefore, silence } = relay;
    const due = acknowledgedBefore.length < lagTicks ? 0 : (acknowledgedBefore[0] ?? 0);
    return acknowledged < due || silence >= lagTicks;
  }

  /**
   * Stops relaying to a member. The fault may lie with the relay, the connection to it, or the
   * member itself. The other members switch to another relay only after a second failure, because
   * the new relay's appends might overtake those still in flight.
   */
  #fail(course: Course): void {
    if (!course.isRelayed) return;
    course.isRelayed = false;
    course.failures = Math.min(course.failures + 1, failuresMax);
    course.pause = this.#options.lagTicks * 2 ** course.failures;
    const relay = this.#relays.get(course.region);
    if (relay === undefined) return;
    relay.failures += 1;
    if (relay.failures < 2 && this.#relayedIn(course.region).length > 0) return;
    const own = this.#courses.get(relay.node);
    if (own !== undefined) own.failures = Math.min(own.failures + 1, failuresMax);
    this.#relays.delete(course.region);
  }

  #relayedIn(region: string): readonly (readonly [NodeId, Course])[] {
    return [...this.#courses].filter(([, one]) => one.isRelayed && one.region === region);
  }

  #isOwnAppend(message: PeerMessage): message is Append {
    return message.type === "append" && message.from === this.#options.node;
  }

  #isNeighbour(node: NodeId): boolean {
    const own = this.#regionOf(this.#options.node);
    return node !== this.#options.node && own !== undefined && this.#regionOf(node) === own;
  }

  /** The region of a member. It is cached, because members never change their region. */
  #regionOf(node: NodeId): string | undefined {
    const known = this.#regions.get(node);
    if (known !== undefined) return known;
    const region = this.#options.regionOf(node);
    if (region !== undefined) this.#regions.set(node, region);
    return region;
  }
}

/** The member of a region that forwards appends to its neighbours. */
interface Relay {
  readonly node: NodeId;
  /** Number of members that missed appends since this relay was chosen. */
  failures: number;
}

/** One of several peers in a region that receive appends in a turn. */
interface Stop {
  readonly to: NodeId;
  readonly letter: Letter;
  readonly course: Course;
}

function hasEntries(message: PeerMessage): boolean {
  return message.type === "append" && message.entries.length > 0;
}

/** Whether a member can receive appends through a relay, starting with this append. */
function isReady({ acknowledged, pause }: Course, { entries }: Append): boolean {
  return acknowledged >= 0 && pause === 0 && entries.length > 0;
}

/**
 * Whether two appends are identical. A leader has one log, so the same index means the same
 * entries.
 */
function isSame(other: PeerMessage, { index, entries, commit, from, quiet }: Append): boolean {
  return (
    other.type === "append" &&
    other.from === from &&
    other.index === index &&
    other.entries.length === entries.length &&
    other.commit === commit &&
    other.quiet === quiet
  );
}
