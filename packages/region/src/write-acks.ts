import {
  type Clock,
  decodeCommand,
  invariant,
  type OfferedWrite,
  type Place,
  type WriteOutcome,
} from "@meridian/serving";
import type { TakenPosition } from "@meridian/transport";
import { otherHolders, type Tree, writtenPaths } from "@meridian/tree";
import type { Backend } from "./backend/backend.ts";
import { backendPrefix, type OwnBackend } from "./backend/backends.ts";
import { pathFingerprint } from "./backend/seen-nodes.ts";

/** The member whose writes wait for acknowledgements. */
export interface AckingMember {
  readonly place: Place;
  readonly incarnation: number;
  readonly tree: Tree;
}

/** The acknowledgements that a zone, or the region's backends, require for a write. */
interface Demand {
  readonly prefix: string;
  /** The regions or backends that can acknowledge the write. See `Backends.look`. */
  readonly holders: readonly string[];
  /** Number of acknowledgements required. */
  readonly count: number;
  /** Whether to fail at once if too few holders are reachable. */
  readonly fails: boolean;
}

interface AwaitedBackend {
  readonly system: Backend;
  /** Its name in `Backends.look`. */
  readonly holder: string;
}

type AppliedOutcome = Extract<WriteOutcome, { kind: "applied" }>;

interface Waiting {
  readonly write: OfferedWrite;
  readonly outcome: AppliedOutcome;
  readonly demands: readonly Demand[];
  cancelDeadline: () => void;
  isAnswered: boolean;
}

/** Maximum margin before the deadline, so that the response still reaches the client. */
const answerMsMax = 300;

/**
 * Delays the response to a write until as many other regions have persisted it as its zones
 * require. Every member of a region does this for its own clients.
 */
export class WriteAcks {
  readonly #member: AckingMember;
  readonly #clock: Clock;
  /** Backends that must acknowledge writes to their paths. */
  readonly #backends: readonly AwaitedBackend[];
  /** The position in this cluster's log that each region has persisted. */
  #taken: ReadonlyMap<string, TakenPosition> = new Map();
  #waiting: Waiting[] = [];

  constructor(member: AckingMember, clock: Clock, backends: readonly OwnBackend[] = []) {
    this.#member = member;
    this.#clock = clock;
    this.#backends = backends.flatMap(({ system, isAwaited }, place) => {
      return isAwaited ? [{ system, holder: `${backendPrefix}${place}` }] : [];
    });
  }

  /** Wraps a write so that it completes only after the required acknowledgements. */
  await(write: OfferedWrite): OfferedWrite {
    if (!this.#member.tree.asksAcks && this.#backends.length === 0) return write;
    return { ...write, done: (outcome) => this.#onOutcome(write, outcome) };
  }

  /** Updates the other regions' positions and completes the writes that waited for them. */
  hear(taken: readonly TakenPosition[]): void {
    this.#taken = new Map(taken.map((position) => [position.cluster, position]));
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const one of waiting) if (!this.#settle(one)) this.#waiting.push(one);
  }

  /** Fails all pending writes, since no more acknowledgements will arrive. */
  stop(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const one of waiting) this.#fail(one, "this node is stopping");
  }

  #onOutcome(write: OfferedWrite, outcome: WriteOutcome): void {
    if (outcome.kind !== "applied" || outcome.applied.result.kind === "failed") {
      return write.done(outcome);
    }
    const demands = this.#demandsOf(write);
    if (demands.length === 0) return write.done(outcome);
    const one: Waiting = { write, outcome, demands, cancelDeadline: () => {}, isAnswered: false };
    if (this.#settle(one)) return;
    const leftMs = Math.max(0, write.deadlineAtMs - this.#clock.nowMs());
    const waitMs = leftMs - Math.min(answerMsMax, leftMs / 4);
    one.cancelDeadline = this.#clock.after(waitMs, () => {
      this.#waiting = this.#waiting.filter((other) => other !== one);
      this.#fail(one, "not in time");
    });
    this.#waiting.push(one);
  }

  /** The acknowledgements that a write requires. Other clusters enforce their own zones. */
  #demandsOf({ bytes }: OfferedWrite): readonly Demand[] {
    const { tree, place } = this.#member;
    const demands = new Map<string, Demand>();
    for (const path of writtenPaths(decodeCommand(bytes).operation)) {
      this.#addBackends(path, demands);
      const { cluster, zone, residency } = tree.ownership(path);
      const { prefix, acks, acksShort } = zone;
      const isOwn = cluster === undefined || cluster === place.cluster;
      if (acks === undefined || !isOwn || demands.has(prefix)) continue;
      const holders = otherHolders({ ...zone, residency }, place.cluster, tree.regions);
      const count = acks === "all" ? holders.length : acks;
      demands.set(prefix, { prefix, holders, count, fails: acksShort === "fail" });
    }
    return [...demands.values()];
  }

  #addBackends(path: string, demands: Map<string, Demand>): void {
    const having = this.#backends.filter(({ system }) => system.holds(path));
    if (having.length === 0) return;
    const holders = having.map(({ holder }) => holder);
    const prefix = having.map(({ system }) => system.name).join(" or ");
    demands.set(holders.join(""), { prefix, holders, count: 1, fails: true });
  }

  /** Completes or fails a write if its outcome is decided. Returns true if so. */
  #settle(one: Waiting): boolean {
    const { outcome, demands } = one;
    const zones = demands.filter((demand) => !isOfBackends(demand));
    const acks = zones.map((demand) => this.#count(demand, outcome.applied.index));
    if (demands.every((demand) => this.#count(demand, outcome.applied.index) >= demand.count)) {
      const whole = acks.length === 0 ? outcome : { ...outcome, acks: Math.min(...acks) };
      answer(one, this.#refusalOf(one) ?? whole);
      return true;
    }
    // Reachability is unknown until the leader's first report.
    const isHopeless = ({ fails, count, holders }: Demand): boolean => {
      return fails && holders.filter((region) => this.#isReached(region)).length < count;
    };
    if (this.#taken.size === 0 || !demands.some(isHopeless)) return false;
    this.#fail(one, "cannot be reached");
    return true;
  }

  /** The outcome of a write if a backend that has passed it refused one of its nodes. */
  #refusalOf({ write, outcome: { applied }, demands }: Waiting): WriteOutcome | undefined {
    for (const { prefix, holders } of demands.filter(isOfBackends)) {
      const acting = holders.find((holder) => this.#isReached(holder)) ?? "";
      const { refused = [] } = this.#taken.get(acting) ?? {};
      if (refused.length === 0) continue;
      // A repeated write has no changes, and a sequential node another path than was asked for.
      const changed = applied.transactions.flatMap(({ changes }) =>
        changes.map(({ path }) => path),
      );
      const paths = [...writtenPaths(decodeCommand(write.bytes).operation), ...changed];
      const path = paths.find((each) => refused.includes(pathFingerprint(each)));
      if (path === undefined) continue;
      const message =
        `the write is on disk in ${this.#member.place.region}, but ${prefix} refuses ${path}: ` +
        "`meridian backends check` says why";
      return { kind: "short", applied, message };
    }
    return undefined;
  }

  #fail(one: Waiting, why: string): void {
    const { outcome, demands } = one;
    const { applied } = outcome;
    const short = demands.find((demand) => this.#count(demand, applied.index) < demand.count);
    if (short !== undefined && isOfBackends(short)) {
      const { region } = this.#member.place;
      const message = `the write is on disk in ${region}, and follows in ${short.prefix} (${why})`;
      return answer(one, { kind: "short", applied, message });
    }
    const { prefix, count } = short ?? { prefix: "", count: 0 };
    const found = short === undefined ? 0 : this.#count(short, applied.index);
    const { region } = this.#member.place;
    const message =
      `the write is on disk in ${region} and ${found} of the ${count} other regions ` +
      `that zone ${prefix} asks for (${why}): it is lost if ${region} is`;
    answer(one, { kind: "short", applied, message });
  }

  #count(demand: Demand, index: number): number {
    const { holders } = demand;
    // Only the first reachable backend counts.
    const asked = isOfBackends(demand)
      ? holders.filter((holder) => this.#isReached(holder)).slice(0, 1)
      : holders;
    return asked.filter((region) => {
      const taken = this.#taken.get(region);
      return taken?.incarnation === this.#member.incarnation && taken.index >= index;
    }).length;
  }

  #isReached(region: string): boolean {
    return (this.#taken.get(region)?.index ?? 0) > 0;
  }
}

function answer(one: Waiting, outcome: WriteOutcome): void {
  invariant(!one.isAnswered, "a write that waits for acknowledgements is answered once");
  one.isAnswered = true;
  one.cancelDeadline();
  one.write.done(outcome);
}

function isOfBackends({ holders: [first = ""] }: Demand): boolean {
  return first.startsWith(backendPrefix);
}
