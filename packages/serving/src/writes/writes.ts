import type { FlowOwner, Ledger, Resource, ResourceUse } from "@meridian/transport";
import { defaultLimits } from "@meridian/consensus";
import {
  type Command,
  fenceOfResult,
  type Operation,
  type Refused,
  type Surroundings,
  type Writer,
  writtenPaths,
} from "@meridian/tree";
import { Consistency, type Encodable, type IResponse, type IWriteTicket } from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import { isOfNode, payerOf } from "../admission/payer.ts";
import { flowOf, weightOf, WriteWindow } from "../admission/write-window.ts";
import type { Clock } from "../clock.ts";
import { appliedResponse, encodeResult } from "../codec/answer-codec.ts";
import { encodeCommand } from "../codec/command-codec.ts";
import type { ServingNode } from "../serving-node.ts";
import { noLeader, notAdmitted } from "../redirect.ts";
import { encodeRefusal, type Refusal } from "../refusal.ts";
import { refuseOutside } from "../residency.ts";
import type { WriteCharge, WriteOutcome } from "./offered-write.ts";
import { WriteGate } from "./write-gate.ts";
import { checkWrite, encodeWriteRefusal, type WriteRefusal } from "./write-check.ts";
import { sitesOf } from "./zone-sites.ts";
import { ticketBase } from "../clusters/write-tickets.ts";

/** The deadline for operations that do not specify one. */
export const defaultDeadlineMs = 30_000;

/** The part of its memory that a tree may exceed for locks. See `Level` in `@meridian/replica`. */
const reserveShare = 0.125;

/** Sessions or request ids that take this part of a tree are a cause of its lack of memory. */
const causeShare = 1 / 16;
/** So few sessions are no leak. Their last results stay while the writes after them are refused. */
const fewSessions = 8;

const freeCharge: ReturnType<WriteCharge> = { borrow: () => true, release: () => undefined };

/** A write without a session, and the caller's region. */
export interface UnnumberedWrite extends Pick<
  Command,
  "operation" | "identities" | "owner" | "request" | "layout"
> {
  readonly region: string;
  /** See `GatedWrite.isOwn`. */
  readonly isOwn?: boolean;
  /** The ticket of a write that a node outside this cluster has forwarded. */
  readonly ticket?: IWriteTicket | undefined;
  /** The trace context of the write. Defaults to "", which means that it is not traced. */
  readonly traceparent?: string | undefined;
  /** The client that is charged for it. Absent for the platform's own writes. */
  readonly client?: FlowOwner | undefined;
  /** See `OfferedWrite`. */
  readonly isForwarded?: boolean | undefined;
  /** See `OfferedWrite`. */
  readonly isDropped?: (() => boolean) | undefined;
}

/** The outcome of a write without a session, which may be refused before it is proposed. */
export type UnnumberedOutcome =
  | WriteOutcome
  | { readonly kind: "refused"; readonly refusal: WriteRefusal }
  /** The tree would refuse the write. */
  | Refused;

/** Submits writes to the log of a node's cluster, and turns their outcomes into responses. */
export class Writes {
  /** While its backlog is full, clients' recorded writes are refused. */
  readonly audit: CallAudit | undefined;
  readonly #member: ServingNode;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #ledger: Ledger;
  /** The number of writes that the queue last had room for. */
  #capacity = Infinity;
  /** By the root of a store. */
  readonly #windows = new Map<string, WriteWindow>();
  readonly #surroundings: Surroundings = {
    regions: () => sitesOf(this.#member.topology ?? [], this.#member.tree.regions).all,
    readsTemplates: () => this.#member.lacking?.has("safe-defaults") !== true,
  };

  constructor(
    member: ServingNode,
    clock: Clock,
    random: () => number,
    ledger: Ledger,
    audit: CallAudit | undefined,
  ) {
    this.audit = audit;
    ledger.provide("writes", () => this.#capacity);
    this.#ledger = ledger;
    this.#member = member;
    this.#clock = clock;
    this.#random = random;
  }

  /** See `Command.lacksRecipeRules`. It holds until the cluster's upgrade is finalized. */
  get lacksRecipeRules(): boolean {
    return this.#member.lacking?.has("recipe-rules") === true;
  }

  /** The wall time for this node's commands, in whole Unix milliseconds. */
  wallMs(): number {
    return Math.floor(this.#clock.wallMs());
  }

  /**
   * Generates a random number that identifies a command without a session, to match it to its
   * result.
   */
  drawNumber(): number {
    return 1 + Math.floor(this.#random() * ticketBase);
  }

  /**
   * Rejects a write early if the tree would reject it anyway, which saves a log entry. Also rejects
   * writes that are not allowed from the caller's region, or would damage a system record.
   */
  check(
    operation: Operation,
    writer: Writer & { readonly region: string },
  ): WriteRefusal | undefined {
    const { tree } = this.#member;
    const refusal =
      tree.refuseRecordWrite(operation, writer, this.#surroundings) ??
      checkWrite(this.#member, operation, () => notAdmitted(this.#member));
    if (refusal !== undefined || !tree.isRestricted) return refusal;
    return refuseOutside(tree, writer.region, () => writtenPaths(operation));
  }

  /** Rejects a write that adds data while the cluster is out of disk space or memory. */
  refuseGrowth(operation: Operation): Refusal | undefined {
    const { growthRefusal, lowMemoryShare, health, tree } = this.#member;
    if ((growthRefusal ?? lowMemoryShare ?? health?.capacity.lowDiskShare) === undefined)
      return undefined;
    const ofStores = writtenPaths(operation).map((path) => this.refuseStoreGrowth(path));
    const message = growthRefusal ?? ofStores.find((refusal) => refusal !== undefined);
    if (message === undefined || !tree.isGrowth(operation)) return undefined;
    const hasRoom = writtenPaths(operation).every((path) => this.#hasRoomForLocks(path));
    if (hasRoom && !tree.isGrowth(operation, true)) return undefined;
    const root = tree.stores.sharingAt(writtenPaths(operation)[0] ?? "/");
    if (root !== undefined && growthRefusal === undefined) this.#countRefusal(root, "data");
    return { code: "QUOTA_EXCEEDED", message, hint: "full" };
  }

  /** Counts a write at a path that this node, as the leader, has refused for its cost. */
  countCostly(path: string): void {
    const root = this.#member.tree.stores.sharingAt(path);
    if (root !== undefined) this.#countRefusal(root, "data");
  }

  /**
   * Whether locks, elections and leases at a path may add data. They have a reserve beyond the
   * other writes. A large store's reserve ends before it can fill the tree for the other stores.
   */
  #hasRoomForLocks(path: string): boolean {
    const { growthRefusal, hasReserve, lowMemoryShare = 0 } = this.#member;
    if (growthRefusal !== undefined && hasReserve !== true) return false;
    return (
      lowMemoryShare < 1 - reserveShare ||
      this.refuseStoreGrowth(path, 1 + reserveShare) === undefined
    );
  }

  /** Whether the store at a root gets no further lease. */
  refusesLease(root: string): boolean {
    const isRefused = !this.#hasRoomForLocks(root);
    if (isRefused && this.#member.growthRefusal === undefined) this.#countRefusal(root, "data");
    return isRefused;
  }

  /**
   * Why the store at a path may not grow. Once memory or disk is low, no store may take more than
   * is left, so the largest stops first and the others go on (Choudhury and Hahne, 1998). The data
   * outside of stores counts as one more store.
   */
  refuseStoreGrowth(path: string, usedMax: number = 1): string | undefined {
    const { tree, place } = this.#member;
    const scarce = this.#scarce();
    const root = scarce.length === 0 ? undefined : tree.stores.sharingAt(path);
    if (root === undefined) return undefined;
    const lacking = scarce.find(({ used, isMemory }) => {
      return used * tree.stores.shareOf(root, isMemory).all > usedMax - used;
    });
    if (lacking === undefined) return undefined;
    const whose = root === "" ? "the data outside of stores" : `the store at ${root}`;
    return `${whose} takes more ${lacking.name} than ${place.node} has left: delete data`;
  }

  /** The bounds that the data is near, and its part of each. See `Stores.shareOf`. */
  #scarce(): readonly { name: string; used: number; isMemory: boolean }[] {
    const { lowMemoryShare = 0, health } = this.#member;
    const { countsStored = false, lowDiskShare = 0 } = health?.capacity ?? {};
    return [
      { name: "memory", used: lowMemoryShare, isMemory: !countsStored },
      { name: "disk space", used: lowDiskShare, isMemory: false },
    ].filter(({ used }) => used > 0);
  }

  /**
   * Refuses more sessions, or more remembered results, if they are a cause of the lack of memory of
   * the store at `root`, or of the native port for "". A store that is full of data can still be
   * connected to and emptied.
   */
  refuseRemembering(root: string, what: "sessions" | "requests"): Refusal | undefined {
    const { lowMemoryShare: used, tree, place } = this.#member;
    if (used === undefined || (used < 1 && !this.refuseStoreGrowth(root || "/"))) return undefined;
    const { heapBytes, dataBytes, storedBytes } = tree.footprint;
    const isMemory = this.#member.health?.capacity.countsStored !== true;
    const share =
      what === "sessions"
        ? tree.stores.shareOf(root, isMemory).sessions
        : tree.requests.bytes / (heapBytes + dataBytes - (isMemory ? storedBytes : 0));
    if (share < causeShare) return undefined;
    if (what === "sessions" && tree.stores.sessionCountOf(root) < fewSessions) return undefined;
    this.#countRefusal(root, what);
    const cause = what === "sessions" ? "sessions and their unacknowledged writes" : "request ids";
    const message = `${cause} fill the memory of ${place.node}: slow down, or look for a leak`;
    return { code: "OVERLOADED", message, retryAfterMs: 1_000 };
  }

  /** What each store takes of the tree's bound, once memory or disk is low. */
  dataUses(): readonly ResourceUse[] {
    const { tree } = this.#member;
    const [scarce] = this.#scarce();
    if (scarce === undefined) return [];
    const roots = [...tree.stores.records.map(({ root }) => root), "/"].flatMap((path) => {
      return tree.stores.sharingAt(path) ?? [];
    });
    return [...new Set(roots)].flatMap((store) => {
      const share = scarce.used * tree.stores.shareOf(store, scarce.isMemory).all;
      const { nodes: count = 0, bytes: size = 0 } = store === "" ? {} : tree.stores.sizeOf(store);
      const isAtLimit = this.refuseStoreGrowth(store || "/") !== undefined;
      const use = { store, count, size, share, caller: "", refused: 0, isAtLimit };
      return count > 0 || isAtLimit ? { ...use, resource: "data" as const } : [];
    });
  }

  /** Charges a client's writes while they wait for the log. */
  chargeOf(client: FlowOwner): WriteCharge {
    return (capacity) => {
      this.#capacity = capacity;
      return isOfNode(client) ? freeCharge : this.#ledger.hold(() => payerOf(client), "writes");
    };
  }

  /** Creates a gate that rejects writes early when their quota is full. */
  gate(): WriteGate {
    return new WriteGate(this.#member, this.#clock);
  }

  /** The response to a write. `id` is the id of its request. */
  responseOf(outcome: WriteOutcome, id: number): Encodable<IResponse> {
    switch (outcome.kind) {
      case "applied": {
        const { place, tree } = this.#member;
        const consistency = place.tier === "global" ? Consistency.STRICT : Consistency.REGIONAL;
        const { applied, acks } = outcome;
        const response = appliedResponse(applied, tree.appliedIndex, consistency, id);
        const fence = fenceOfResult(tree, applied.result);
        if (acks === undefined && fence === 0) return response;
        return { ...response, ...(acks !== undefined && { acks }), fence };
      }
      case "short": {
        // The index indicates to the client that the outcome is final.
        const index = Math.max(outcome.applied.index, this.#member.tree.appliedIndex);
        const error = encodeRefusal({ code: "UNKNOWN", message: outcome.message });
        return { id, index, error };
      }
      case "unavailable":
        return { error: encodeRefusal(noLeader(this.#member)) };
      case "unknown":
        return {
          error: encodeRefusal({
            code: "UNKNOWN",
            message: "the write timed out after it reached a leader; it may still be applied",
          }),
        };
    }
  }

  /** Executes a write without a session, and responds in Meridian's protocol. */
  execute(
    write: UnnumberedWrite,
    deadlineAtMs: number,
    done: (response: Encodable<IResponse>) => void,
  ): void {
    this.propose(write, deadlineAtMs, (outcome) => done(this.responseTo(outcome, write.operation)));
  }

  /** The response to a write without a session. */
  responseTo(outcome: UnnumberedOutcome, operation: Operation | undefined): Encodable<IResponse> {
    if (outcome.kind === "refused") return encodeWriteRefusal(outcome.refusal, operation);
    return outcome.kind === "failed" ? encodeResult(outcome) : this.responseOf(outcome, 0);
  }

  /**
   * Checks a write without a session from a caller in `region`, and attempts it once. Beside other
   * stores, it first waits for its turn, for at most half of its time.
   */
  propose(
    write: UnnumberedWrite,
    deadlineAtMs: number,
    done: (outcome: UnnumberedOutcome) => void,
  ): void {
    const { operation, ticket, client, isDropped } = write;
    if (ticket?.isApplied === true) return this.enter(write, deadlineAtMs, done);
    const { store = "", address = "" } = client ?? {};
    if (store === "" || this.#member.tree.stores.served.size < 2)
      return this.#attempt(write, deadlineAtMs, done);
    this.#windowOf(store).offer({
      flow: flowOf(operation, address),
      weight: weightOf(operation, this.#member.tree),
      untilMs: (this.#clock.nowMs() + deadlineAtMs) / 2,
      isDropped,
      start: (onEnd) => {
        this.#attempt(write, deadlineAtMs, (outcome) => {
          onEnd();
          done(outcome);
        });
      },
      refuse: () => {
        if (client && isDropped?.() !== true)
          this.#ledger.hold(() => payerOf(client), "writes").countRefusal();
        done({ kind: "refused", refusal: queueFull(this.#member) });
      },
    });
  }

  #windowOf(store: string): WriteWindow {
    let window = this.#windows.get(store);
    if (window === undefined) {
      for (const [root, { isIdle }] of this.#windows)
        if (isIdle && this.#member.tree.stores.at(root) === undefined) this.#windows.delete(root);
      this.#windows.set(store, (window = new WriteWindow(this.#clock)));
    }
    return window;
  }

  #attempt(
    write: UnnumberedWrite,
    deadlineAtMs: number,
    done: (outcome: UnnumberedOutcome) => void,
  ): void {
    const { operation, client } = write;
    const unfit =
      this.check(operation, write) ??
      this.#member.tree.refuseMisplaced(operation, write.layout) ??
      (client && this.audit?.backlog.isFull ? this.audit.refuseWrite(operation) : undefined) ??
      this.refuseGrowth(operation) ??
      (this.#member.hasSoleValues ? this.#member.tree.refuseUnreadable(operation) : undefined) ??
      (write.request && this.refuseRemembering("", "requests"));
    if (unfit !== undefined) return done({ kind: "refused", refusal: unfit });
    // Writes without a session are unordered, so each gets its own gate.
    const gate = this.gate();
    if (!gate.concerns(write)) return this.enter(write, deadlineAtMs, done);
    gate.offer({
      command: this.#commandOf(write, 0),
      isOwn: write.isOwn,
      mayRefuse: () => true,
      pass: (command, onEnd) => {
        this.enter({ ...write, ...command }, deadlineAtMs, (outcome) => {
          done(outcome);
          onEnd?.();
        });
      },
      postpone: () => done({ kind: "unavailable" }),
      refuse: done,
    });
  }

  /** Attempts a write without a session once, and leaves every check to the tree. */
  enter(
    write: Omit<UnnumberedWrite, "region">,
    deadlineAtMs: number,
    done: (outcome: UnnumberedOutcome) => void,
  ): void {
    const member = this.#member;
    const refusal = member.serving ? this.#submit(write, deadlineAtMs, done) : noLeader(member);
    if (refusal !== undefined) done({ kind: "refused", refusal });
  }

  /** Submits one of the node's own commands to the log, such as opening a session. */
  submit(
    operation: Operation,
    done: (outcome: WriteOutcome) => void,
    isDropped?: UnnumberedWrite["isDropped"],
  ): void {
    const deadlineAtMs = this.#clock.nowMs() + defaultDeadlineMs;
    if (this.#submit({ operation, isDropped }, deadlineAtMs, done) !== undefined)
      done({ kind: "unavailable" });
  }

  #countRefusal(store: string, resource: Resource): void {
    this.#ledger.hold(() => ({ store, caller: "" }), resource).countRefusal();
  }

  #commandOf(write: Omit<UnnumberedWrite, "region">, sequence: number): Command {
    const { operation, identities = [], owner, request, layout } = write;
    const timeMs = this.wallMs();
    return {
      session: 0,
      sequence,
      acknowledged: 0,
      timeMs,
      identities,
      owner,
      request,
      layout,
      lacksRecipeRules: this.lacksRecipeRules,
      operation,
    };
  }

  #submit(
    given: Omit<UnnumberedWrite, "region">,
    deadlineAtMs: number,
    done: (outcome: WriteOutcome) => void,
  ): Refusal | undefined {
    const { operation, traceparent = "", ticket, client, isForwarded, isDropped } = given;
    const sequence = ticket?.number ?? this.drawNumber();
    const bytes = encodeCommand(this.#commandOf(given, sequence));
    const refused = refuseSize(bytes);
    if (refused !== undefined) return refused;
    // A client may choose a lease's id, so a second grant or revocation could undo another's.
    const isOwn = client === undefined && isForwarded !== true && !ticket;
    const repeatable = isOwn && operation.kind.endsWith("-session");
    const write = {
      session: 0,
      sequence,
      repeatable,
      bytes,
      traceparent,
      deadlineAtMs,
      done,
      ticket,
      isForwarded,
      isDropped,
      charge: client && this.chargeOf(client),
    };
    return this.#member.submit(write) ? undefined : queueFull(this.#member);
  }
}

/** Refuses a command that exceeds the maximum size of a log entry. */
export function refuseSize(command: Uint8Array): Refusal | undefined {
  const { entryBytesMax } = defaultLimits;
  if (command.byteLength <= entryBytesMax) return undefined;
  const message = `a write must not exceed ${entryBytesMax} bytes, found ${command.byteLength}`;
  return { code: "TOO_LARGE", message };
}

/** The refusal for a write when the node's queue is full. */
export function queueFull({ retryAfterMs }: Pick<ServingNode, "retryAfterMs">): Refusal {
  const message = "too many writes are waiting for the leader of this cluster";
  return { code: "OVERLOADED", message, retryAfterMs };
}
