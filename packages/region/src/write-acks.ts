import {
  type Clock,
  decodeCommand,
  type OfferedWrite,
  type Place,
  type WriteOutcome,
} from "@meridian/serving";
import { invariant, type TakenPosition } from "@meridian/transport";
import { type Applied, type Tree, writtenPaths } from "@meridian/tree";
import { AckDemand } from "./ack-demand.ts";

/** The member whose writes wait for acknowledgements. */
export interface AckingMember {
  readonly place: Place;
  readonly tree: Tree;
}

type AppliedOutcome = Extract<WriteOutcome, { kind: "applied" }>;

interface Waiting {
  readonly write: OfferedWrite;
  readonly outcome: AppliedOutcome;
  readonly demands: readonly AckDemand[];
  cancelDeadline: () => void;
  isAnswered: boolean;
}

/** Maximum time reserved before the deadline, so that the response still reaches the client. */
const answerMsMax = 300;

/**
 * Delays the response to a write until as many other regions keep it as its zones require.
 * Every member of a region does this for its own clients.
 */
export class WriteAcks {
  readonly #member: AckingMember;
  readonly #clock: Clock;
  /** The position in this cluster's log that each region has persisted. */
  #taken: ReadonlyMap<string, TakenPosition> = new Map();
  #waiting: Waiting[] = [];
  /** The zones under which the waiting writes were last settled. */
  #zones: Tree["zonesInForce"] = [];
  /** Whether a waiting write has an acknowledgement that counts once more entries are applied. */
  #isBehind = false;

  constructor(member: AckingMember, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Wraps a write so that it completes only after the required acknowledgements. */
  await(write: OfferedWrite): OfferedWrite {
    if (!this.#member.tree.asksAcks) return write;
    return { ...write, done: (outcome) => this.#onOutcome(write, outcome) };
  }

  /** Updates the other regions' positions and completes the writes that waited for them. */
  hear(taken: readonly TakenPosition[]): void {
    this.#taken = new Map(taken.map((position) => [position.cluster, position]));
    this.#settleAll();
  }

  /** Completes the writes that the entries of this turn have decided. */
  onTurnEnd(): void {
    // The leader reports nothing while no zone has `acks`, so its last report goes out of date.
    if (this.#taken.size > 0 && !this.#member.tree.asksAcks) this.#taken = new Map();
    if (this.#waiting.length === 0) return;
    if (this.#isBehind || this.#zones !== this.#member.tree.zonesInForce) this.#settleAll();
  }

  /** Fails all pending writes, since no more acknowledgements will arrive. */
  stop(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const one of waiting) this.#fail(one, "this node is stopping");
  }

  #settleAll(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#zones = this.#member.tree.zonesInForce;
    this.#isBehind = false;
    for (const one of waiting) if (!this.#settle(one)) this.#waiting.push(one);
  }

  #onOutcome(write: OfferedWrite, outcome: WriteOutcome): void {
    if (outcome.kind !== "applied" || outcome.applied.result.kind === "failed") {
      return write.done(outcome);
    }
    const demands = this.#demandsOf(write, outcome.applied);
    if (demands.length === 0) return write.done(outcome);
    const one: Waiting = { write, outcome, demands, cancelDeadline: () => {}, isAnswered: false };
    if (this.#settle(one)) return;
    const leftMs = Math.max(0, write.deadlineAtMs - this.#clock.nowMs());
    const waitMs = leftMs - Math.min(answerMsMax, leftMs / 4);
    one.cancelDeadline = this.#clock.after(waitMs, () => {
      this.#waiting = this.#waiting.filter((other) => other !== one);
      this.#fail(one, "timed out");
    });
    this.#waiting.push(one);
  }

  /** The acknowledgements that a write requires, also if its zone has moved since it applied. */
  #demandsOf({ bytes }: OfferedWrite, { index, transactions }: Applied): readonly AckDemand[] {
    const { tree, place } = this.#member;
    const { operation } = decodeCommand(bytes);
    // The deletion of a range of keys names none of them.
    const changes = operation.kind === "values" ? transactions.flatMap((it) => it.changes) : [];
    const demands = new Map<string, AckDemand>();
    for (const path of [...writtenPaths(operation), ...changes.map((change) => change.path)]) {
      const { cluster = place.cluster, zone } = tree.ownership(path);
      if (zone.acks === undefined || demands.has(zone.prefix)) continue;
      // The owner enforces its zone when the write is settled there.
      if (operation.kind === "provisional" && cluster !== place.cluster) continue;
      demands.set(zone.prefix, new AckDemand(tree, path, index));
    }
    return [...demands.values()];
  }

  /**
   * Completes or fails a write whose outcome is decided. Returns false if the write must keep
   * waiting.
   */
  #settle(one: Waiting): boolean {
    const { outcome, demands } = one;
    const { tree } = this.#member;
    for (const demand of demands) demand.update(tree, this.#taken);
    const why = demands.map((demand) => demand.despair(this.#taken)).find(Boolean);
    if (why !== undefined) {
      this.#fail(one, why);
      return true;
    }
    const acks = demands.map((demand) => demand.kept(tree));
    if (demands.every(({ count }, place) => (acks[place] ?? 0) >= count)) {
      answer(one, { ...outcome, acks: Math.min(...acks) });
      return true;
    }
    this.#isBehind ||= demands.some((demand) => demand.isBehind(tree));
    // Reachability is unknown until the leader's first report.
    const isUnreachable = ({ fails, count, holders }: AckDemand): boolean => {
      return fails && holders.filter((region) => this.#isReached(region)).length < count;
    };
    if (this.#taken.size === 0 || !demands.some(isUnreachable)) return false;
    this.#fail(one, "unreachable");
    return true;
  }

  #fail(one: Waiting, why: string): void {
    const { outcome, demands } = one;
    const { tree, place } = this.#member;
    const short = demands.find((demand) => demand.kept(tree) < demand.count) ?? demands[0];
    const { prefix = "", count = 0 } = short ?? {};
    const message =
      `the write was applied in ${place.region} and is kept by ${short?.kept(tree) ?? 0} of the ` +
      `${count} other regions that zone ${prefix} requires (${why}): it may be lost`;
    answer(one, { kind: "short", applied: outcome.applied, message });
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
