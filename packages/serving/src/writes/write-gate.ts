import { type Command, type ZoneViolation, type Refused, zonesPath } from "@meridian/tree";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import { zonesIn } from "./zone-check.ts";

/**
 * How long a write waits for a quorum to confirm that its quota is full. After that, it passes the
 * gate.
 */
const proofMaxMs = 1_000;

/** A write that may be refused before it is proposed. */
export interface GatedWrite {
  readonly command: Command;
  /**
   * Returns true if no earlier write is pending and this write has definitely never been proposed.
   */
  readonly mayRefuse: () => boolean;
  readonly pass: () => void;
  readonly refuse: (refused: Refused) => void;
}

/** The part of a node that a gate needs. */
type GateKeeper = Pick<ServingNode, "tree" | "barrier" | "fitOfZones">;

/**
 * Rejects writes before they enter the log, if they exceed a quota or contain a zone table that
 * conflicts with the platform. All waiting writes share one read index, and none costs a log entry.
 * The read index is necessary because this node may not yet have seen that space was freed. Later
 * writes queue behind a waiting write, so none overtakes another.
 */
export class WriteGate {
  readonly #member: GateKeeper;
  readonly #clock: Clock;
  #waiting: GatedWrite[] = [];
  #isAsking = false;

  constructor(member: GateKeeper, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** Whether a write must go through the gate. If not, it may proceed immediately. */
  concerns({ operation }: Pick<Command, "operation">): boolean {
    if (this.#isAsking || this.#member.tree.isTight(operation)) return true;
    // Most writes set a single znode, so handle that case inline.
    if (operation.kind === "set") return operation.path === zonesPath;
    return operation.kind === "multi" && zonesIn(operation) !== undefined;
  }

  /** Admits or rejects a write, immediately or later, in the order in which writes were offered. */
  offer(write: GatedWrite): void {
    const isPlain = zonesIn(write.command.operation) === undefined;
    if (!this.#isAsking && isPlain && !this.#isInDoubt(write)) return write.pass();
    this.#waiting.push(write);
    if (!this.#isAsking) this.#ask();
  }

  /** Drops all waiting writes. */
  clear(): void {
    this.#waiting = [];
  }

  #ask(): void {
    this.#isAsking = true;
    const asked = this.#waiting;
    this.#waiting = [];
    this.#member.barrier(this.#clock.nowMs() + proofMaxMs, (passed) => {
      this.#decideAll(asked, passed);
    });
  }

  /** Admits or rejects the writes in order. A zone table write blocks the writes behind it. */
  #decideAll(asked: readonly GatedWrite[], passed: boolean): void {
    for (const [place, write] of asked.entries()) {
      const table = zonesIn(write.command.operation);
      const { fitOfZones } = this.#member;
      if (table === undefined || fitOfZones === undefined || this.#isLeftToLog(write, passed)) {
        this.#decide(write, passed);
        continue;
      }
      void fitOfZones(table, false).then(({ misfits: [fault] }) => {
        // If another table came first, the caller needs BAD_VERSION, on which it plans again.
        const isLate = () => this.#member.tree.foresee(write.command)?.code === "BAD_VERSION";
        if (fault === undefined || (passed && isLate())) this.#decide(write, passed);
        else write.refuse(unfit(fault));
        this.#decideAll(asked.slice(place + 1), passed);
      });
      return;
    }
    this.#isAsking = false;
    if (this.#waiting.length > 0) this.#ask();
  }

  /**
   * Whether the tree will refuse a zone table anyway. A caller that may not write the table must
   * not learn about the zones' contents from the error.
   */
  #isLeftToLog({ command }: GatedWrite, passed: boolean): boolean {
    const refused = this.#member.tree.foresee(command);
    return refused !== undefined && (passed || refused.code === "PERMISSION_DENIED");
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
    else write.pass();
  }
}

function unfit({ path, reason }: ZoneViolation): Refused {
  const message = `the zone table was not changed: ${path}: ${reason}`;
  return { kind: "failed", code: "BAD_ARGUMENTS", message, hint: "", parts: [] };
}
