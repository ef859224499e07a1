import { defaultLimits, type Proposal, type Raft } from "@meridian/consensus";
import { decodeCommand, encodeCommand, mayBeMulti, mayDeleteRange } from "@meridian/serving";
import { type Command, type Cost, heapOfChanges, type Tree } from "@meridian/tree";
import { isSameBounds, type MemoryBounds, unbounded } from "./memory-bounds.ts";
import { permittedCommands } from "./permitted-commands.ts";
import { type CostRefusal, type Credit, Room } from "./room.ts";
import { type Charge, UnderWay } from "./under-way.ts";

/** The part of a replica that `Proposals` depends on. */
interface Member {
  readonly tree: Tree;
  readonly soft: { readonly term: number };
}

/** A longer command is always decoded. A shorter one cannot reach a limit on znodes. */
const unreadBytesMax = 8 * 1024;
const noCredit: Credit = { bytes: 0, bytesWithRanges: 0 };
const overloaded: Proposal = { accepted: false, reason: "overloaded" };

/**
 * The only way of a command into the log. Every member must apply what the log has, again after
 * each restart, so the leader admits a command by what it will cost the smallest member.
 *
 * A write that costs too much is logged as a refusal, since it may be the retry of a write that
 * has a result. Changes that are committed elsewhere cannot be refused, and wait for room.
 *
 * Decoding every command would slow down the leader. So while there is much room, short commands
 * pass unread, each charged with the most that its length allows, until the credit is used up.
 * The length of a multi says nothing once a znode is heavy.
 */
export class Proposals {
  /** Called for each refused write, with the first path that it names or deletes below. */
  onRefused: (path: string) => void = () => {};
  /** Whether this member follows a leader that judges no costs, as the previous release does. */
  isUnguarded = false;
  /** The bounds of the smallest member. Only `fit` changes them. */
  bounds: MemoryBounds = unbounded;
  readonly #raft: Raft;
  readonly #member: Member;
  readonly #underWay = new UnderWay();
  #storeCount = 0;
  #credit = noCredit;
  /** The part of the credit that unread commands have used. */
  #spentBytes = 0;
  /** The entries up to this index are applied, or in `#underWay`. */
  #countedIndex = 0;
  /** The term in which this member last read its log as the leader, whose log only grows. */
  #term = -1;

  constructor(raft: Raft, member: Member) {
    this.#raft = raft;
    this.#member = member;
  }

  /** Sets the bounds of the smallest member. Call this several times a second. */
  fit(bounds: MemoryBounds): void {
    const { tree } = this.#member;
    const storeCount = tree.stores.served.size;
    if (storeCount !== this.#storeCount || !isSameBounds(bounds, this.bounds))
      this.#credit = noCredit;
    this.bounds = bounds;
    this.#storeCount = storeCount;
    this.#underWay.remove(0, tree.appliedIndex + 1);
  }

  /** The heap that one command may take now. */
  get commandBytes(): number {
    return this.#room().commandBytes;
  }

  /**
   * Appends commands, or their refusals, atomically. A caller that knows the most heap that they
   * can take passes it, so that long commands may pass unread too.
   */
  propose(given: readonly Uint8Array[], heapBytesMax?: number): Proposal {
    const raft = this.#raft;
    const { tree, soft } = this.#member;
    const commands = tree.isRestricted ? permittedCommands(given, tree) : given;
    const worstBytes = heapBytesMax ?? worstHeapOf(commands);
    const isKnown = soft.term === this.#term;
    if (!isKnown || !this.#isCovered(commands, worstBytes)) {
      // The core refuses the commands of a member that does not lead.
      if (raft.status().role !== "leader") return raft.propose(commands);
      if (!this.#countLog(isKnown)) return overloaded;
      this.#credit = this.#room().credit;
      this.#spentBytes = 0;
      if (!this.#isCovered(commands, worstBytes)) return this.#proposeJudged(commands);
    }
    const outcome = raft.propose(commands);
    if (outcome.accepted) this.#spentBytes += worstBytes;
    return outcome;
  }

  /** The refusal that a client's write would get if it were proposed now. */
  refusalOf(command: Command): CostRefusal | undefined {
    const cost = this.#costOf(command);
    return refusalIn(this.#room(), command, cost, this.#chargeOf(cost));
  }

  /** Replaces the commands that this member could not apply; see `isUnguarded`. */
  screened(commands: readonly Uint8Array[]): readonly Uint8Array[] {
    return commands.map((bytes) => {
      const command = decodeCommand(bytes);
      const refusal = this.refusalOf(command);
      return refusal === undefined ? bytes : standIn(command, refusal);
    });
  }

  #isCovered(commands: readonly Uint8Array[], worstBytes: number): boolean {
    const hasHeavy = this.#member.tree.costs.hasHeavy || this.#underWay.hasHeavy;
    if (hasHeavy && commands.some(mayBeMulti)) return false;
    const spentBytes = this.#spentBytes + worstBytes;
    if (spentBytes < this.#credit.bytesWithRanges) return true;
    return spentBytes < this.#credit.bytes && !commands.some(mayDeleteRange);
  }

  #proposeJudged(commands: readonly Uint8Array[]): Proposal {
    const first = this.#raft.lastIndex + 1;
    const judged = this.#judge(commands, first);
    const outcome = judged === undefined ? overloaded : this.#raft.propose(judged);
    this.#credit = noCredit;
    if (!outcome.accepted) this.#underWay.remove(first, Infinity);
    this.#countedIndex = this.#raft.lastIndex;
    return outcome;
  }

  /** Charges the commands from index `first` on, and returns what to log; undefined to wait. */
  #judge(commands: readonly Uint8Array[], first: number): Uint8Array[] | undefined {
    const judged: Uint8Array[] = [];
    for (const bytes of commands) {
      const command = decodeCommand(bytes);
      const cost = this.#costOf(command);
      const charge = this.#chargeOf(cost);
      const room = this.#room();
      const refusal = refusalIn(room, command, cost, charge);
      if (refusal !== undefined) this.onRefused(subjectOf(command, cost));
      else if (isCopy(command) && !room.takesCopy(command, cost)) return undefined;
      else this.#underWay.add(first + judged.length, charge);
      judged.push(refusal === undefined ? bytes : standIn(command, refusal));
    }
    return judged;
  }

  /**
   * Charges the unapplied entries that were not judged here, such as those of an earlier leader.
   * Returns false if there are too many to read in one step.
   */
  #countLog(isKnown: boolean): boolean {
    const raft = this.#raft;
    const { tree, soft } = this.#member;
    const { appliedIndex } = tree;
    // The log may have replaced entries since it was last looked at.
    this.#underWay.remove(0, isKnown ? appliedIndex + 1 : Infinity);
    this.#countedIndex = isKnown ? Math.max(this.#countedIndex, appliedIndex) : appliedIndex;
    this.#term = soft.term;
    this.#credit = noCredit;
    const from = this.#countedIndex + 1;
    if (from > raft.lastIndex) return true;
    // The tree is still being restored from a snapshot.
    if (raft.termAt(from - 1) === undefined) return false;
    for (const { index, kind, data } of raft.entriesFrom(from, defaultLimits.applyBytesMax)) {
      if (kind === "command")
        this.#underWay.add(index, this.#chargeOf(this.#costOf(decodeCommand(data))));
      this.#countedIndex = index;
    }
    return this.#countedIndex === raft.lastIndex;
  }

  #costOf(command: Command): Cost {
    return this.#member.tree.costs.of(command, this.#underWay.weightAt);
  }

  #chargeOf({ growth, touches, weights }: Cost): Charge {
    return { growth, touches, weights, gains: this.#member.tree.costs.gainsOf(touches) };
  }

  #room(): Room {
    return new Room(this.#member.tree, this.bounds, this.#underWay);
  }
}

/** The most heap that commands of these lengths can take. */
function worstHeapOf(commands: readonly Uint8Array[]): number {
  let bytes = 0;
  for (let at = 0; at < commands.length; at += 1) {
    const { byteLength } = commands[at] as Uint8Array;
    bytes += byteLength > unreadBytesMax ? Infinity : worstHeapOfPaths(byteLength);
  }
  return bytes;
}

/** The most heap that changes at paths of this total length can take, with their ancestors. */
export function worstHeapOfPaths(length: number): number {
  // At worst, every second byte begins another znode, whose path has half of all bytes.
  const znodes = length / 2 + 1;
  return heapOfChanges({ znodes, pathLength: (znodes * length) / 2 });
}

/** Whether a command brings changes that another cluster or a backend has committed. */
function isCopy({ decided, identities, operation: { kind } }: Command): boolean {
  // An imported znode must not stay open because its list was refused.
  if (kind === "set-acl" && identities?.includes("super:backend") === true) return true;
  return decided !== undefined || kind === "apply-remote" || kind === "seed-remote";
}

/** A backend's import is halved after a refusal. A mirror has no such way; see `Puller`. */
function refusalIn(
  room: Room,
  command: Command,
  cost: Cost,
  charge: Charge,
): CostRefusal | undefined {
  if (!isCopy(command))
    return room.refuseSize(command, cost, charge) ?? room.refuseGrowth(command, cost);
  const refusal = command.decided && room.refuseSize(command, cost, charge);
  return refusal?.code === "TOO_LARGE" ? refusal : undefined;
}

function standIn(command: Command, operation: CostRefusal): Uint8Array {
  return encodeCommand({ ...command, operation });
}

function subjectOf({ operation }: Command, { touches }: Cost): string {
  const steps = operation.kind === "values" ? operation.operations : [operation];
  return touches[0]?.path ?? steps.find((step) => "root" in step)?.root ?? "/";
}
