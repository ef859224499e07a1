import { type Command, type Refused, zonesPath } from "@meridian/tree";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { missingParentOf, type ParentKeeper, refuseOrphan } from "./foreign-parents.ts";
import { tenantsTableIn, zonesIn } from "./table-write.ts";

/**
 * How long a write waits for a quorum to confirm that its quota is full. After that, it passes the
 * gate.
 */
const proofMaxMs = 1_000;
/** How long a zone table waits for a read index, without which it cannot be judged. */
const tableProofMaxMs = 5_000;

/** A write that may be refused before it is proposed. */
export interface GatedWrite {
  readonly command: Command;
  /**
   * Returns true if no earlier write is pending and this write has definitely never been proposed.
   */
  readonly mayRefuse: () => boolean;
  /** Whether the servers have made a zone table that it writes. Defaults to false. */
  readonly isOwn?: boolean | undefined;
  /** Proposes the write as `command`. `onEnd` is called once it has an outcome, or is dropped. */
  readonly pass: (command: Command, onEnd?: () => void) => void;
  /** Ends this attempt for lack of a leader. */
  readonly postpone: () => void;
  readonly refuse: (refused: Refused) => void;
}

/** Why a write was not proposed; undefined if it was. */
type Verdict = Refused | "unavailable" | undefined;

/** The part of a node that a gate needs. */
type GateKeeper = ParentKeeper & Pick<ServingNode, "barrier" | "tableWriter">;

/**
 * Rejects writes before they enter the log, if they exceed a quota, lack a parent in another
 * cluster, contain a zone table that conflicts with the platform, or change a table that a closed
 * root keeps from tenants. All waiting writes share one read index, and none costs a log entry. The
 * read index is necessary because this node may not yet have seen that space was freed. Later
 * writes queue behind a waiting write, so none overtakes another.
 */
export class WriteGate {
  readonly #member: GateKeeper;
  readonly #clock: Clock;
  #waiting: GatedWrite[] = [];
  #isAsking = false;
  /** When the writes that are being decided had all arrived. */
  #askedAtMs = 0;

  constructor(member: GateKeeper, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Whether a write must go through the gate. If not, it may proceed immediately. */
  concerns(write: Pick<Command, "operation" | "identities">): boolean {
    const { operation } = write;
    if (this.#isAsking || this.#member.tree.isTight(operation)) return true;
    if (tenantsTableIn(write) !== undefined) return true;
    // Most writes set a single znode, so handle that case inline.
    if (operation.kind === "set") return operation.path === zonesPath;
    if (missingParentOf(this.#member, operation) !== undefined) return true;
    return operation.kind === "multi" && zonesIn(operation) !== undefined;
  }

  /** Admits or rejects a write, immediately or later, in the order in which writes were offered. */
  offer(write: GatedWrite): void {
    const { command } = write;
    const hasTable = (zonesIn(command.operation) ?? tenantsTableIn(command)) !== undefined;
    const isPlain = !hasTable && !this.#lacksParent(write);
    if (!this.#isAsking && isPlain && !this.#isInDoubt(write)) return write.pass(command);
    this.#waiting.push(write);
    if (!this.#isAsking) this.#ask();
  }

  /** Drops all waiting writes. */
  clear(): void {
    this.#waiting = [];
  }

  #ask(): void {
    this.#isAsking = true;
    this.#askedAtMs = this.#clock.nowMs();
    const asked = this.#waiting;
    this.#waiting = [];
    const hasTable = asked.some(({ command }) => zonesIn(command.operation) !== undefined);
    this.#member.barrier(this.#askedAtMs + (hasTable ? tableProofMaxMs : proofMaxMs), (passed) => {
      this.#decideAll(asked, passed);
    });
  }

  /** Admits or rejects the writes in order. One that takes time blocks the writes behind it. */
  #decideAll(asked: readonly GatedWrite[], passed: boolean): void {
    for (const [place, write] of asked.entries()) {
      const deciding = this.#admitTenant(write, passed) ?? this.#decideSlowly(write, passed);
      if (deciding === undefined) {
        this.#decide(write, passed);
        continue;
      }
      void deciding.then((refused) => {
        if (refused === "unavailable") write.postpone();
        else if (refused !== undefined) write.refuse(refused);
        this.#decideAll(asked.slice(place + 1), passed);
      });
      return;
    }
    this.#isAsking = false;
    if (this.#waiting.length > 0) this.#ask();
  }

  /** Decides a tenant's write of a table, once the clusters have told of their closed roots. */
  #admitTenant(write: GatedWrite, passed: boolean): Promise<Verdict> | undefined {
    const { command } = write;
    const { tableWriter, tree } = this.#member;
    const path = write.isOwn === true ? undefined : tenantsTableIn(command);
    if (path === undefined || tableWriter === undefined || tree.hasAnswered(command))
      return undefined;
    return tableWriter.closedRoots.refuse(command.identities ?? [], path).then((refusal) => {
      if (refusal !== undefined) return { kind: "failed", hint: "", parts: [], ...refusal };
      const deciding = this.#decideSlowly(write, passed);
      if (deciding === undefined) this.#decide(write, passed);
      return deciding;
    });
  }

  #decideSlowly(write: GatedWrite, passed: boolean): Promise<Verdict> | undefined {
    return this.#writeTable(write, passed) ?? this.#awaitParent(write, passed);
  }

  /** Judges and proposes a zone table; undefined for any other write. */
  #writeTable(write: GatedWrite, passed: boolean): Promise<Verdict> | undefined {
    const { command, isOwn = false } = write;
    const table = zonesIn(command.operation);
    const { tableWriter } = this.#member;
    if (table === undefined || tableWriter === undefined) return undefined;
    if (!passed) return Promise.resolve("unavailable");
    const propose = (next: Command) => new Promise<void>((done) => write.pass(next, done));
    return tableWriter.write({ command, table, isOwn, propose });
  }

  /** Decides a write once its foreign parent's fate is known; undefined if it lacks none. */
  #awaitParent(write: GatedWrite, passed: boolean): Promise<Verdict> | undefined {
    if (!this.#lacksParent(write)) return undefined;
    if (!passed) return Promise.resolve("unavailable");
    const { operation } = write.command;
    return refuseOrphan(this.#member, operation, this.#askedAtMs, this.#clock).then((refused) => {
      if (refused === undefined) this.#decide(write, passed);
      return refused;
    });
  }

  /** A retry of an applied write needs no parent, and must get its result. */
  #lacksParent({ command }: GatedWrite): boolean {
    const member = this.#member;
    const isMissing = missingParentOf(member, command.operation) !== undefined;
    return isMissing && !member.tree.hasAnswered(command);
  }

  #isInDoubt({ command, mayRefuse }: GatedWrite): boolean {
    const { tree } = this.#member;
    const { session, operation } = command;
    if (session !== 0 && tree.session(session) === undefined) return false;
    return tree.isTight(operation) && mayRefuse();
  }

  /**
   * Rejects a write only if its quota is full. All other failures are reported when it is applied.
   */
  #decide(write: GatedWrite, passed: boolean): void {
    const isInDoubt = passed && this.#isInDoubt(write);
    const refused = isInDoubt ? this.#member.tree.foresee(write.command) : undefined;
    if (refused?.code === "QUOTA_EXCEEDED") write.refuse(refused);
    else write.pass(write.command);
  }
}
