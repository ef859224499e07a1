import { utf8Bytes } from "@meridian/merge";
import {
  type Clock,
  isPassing,
  type Log,
  type ServingNode,
  stamped,
  storedEntries,
  type TableWrite,
  type UnnumberedOutcome,
  withTable,
  type Writes,
} from "@meridian/serving";
import type { Refused, Tree } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import { type Placements, tableText, zonesPath } from "@meridian/zones";
import { silentMs } from "../platform/regions-asked.ts";
import { theNode } from "../platform/tables.ts";
import { ClosedRoots } from "./closed-roots.ts";
import { type Driver, Handover } from "./handover.ts";
import { ZoneCheck, type ZoneCheckOptions } from "./zone-check.ts";

/** The dependencies of `TableWriter`. */
export interface TableWriterOptions extends ZoneCheckOptions {
  readonly member: ServingNode;
  readonly writes: Pick<Writes, "enter">;
  readonly log: Log;
}

const attemptsMax = 16;
/** How long a range may be closed before the leader reopens it. No handover waits that long. */
const closedMsMax = 4 * silentMs;

/**
 * Takes every write of the zone table to the log, whether it comes from a client or from the
 * servers' own moves. See `Handover`.
 */
export class TableWriter implements Driver {
  readonly member: ServingNode;
  readonly clock: Clock;
  readonly check: ZoneCheck;
  readonly closedRoots: ClosedRoots;
  readonly #options: TableWriterOptions;
  #turn: Promise<unknown> = Promise.resolve();
  /** When the leader first saw the closures of each epoch. */
  #seenAtMs: ReadonlyMap<number, number> = new Map();

  constructor(options: TableWriterOptions) {
    this.#options = options;
    this.member = options.member;
    this.clock = options.clock;
    this.check = new ZoneCheck(options);
    this.closedRoots = new ClosedRoots(options);
  }

  /**
   * Proposes a write with the table that it leads to, or returns why it was not proposed. The
   * member must have passed a read index since the write arrived.
   */
  async write(write: TableWrite): Promise<Refused | "unavailable" | undefined> {
    const { command, table, propose } = write;
    try {
      for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
        const { tree } = this.member;
        if (tree.hasAnswered(command)) return await propose(command).then(() => undefined);
        // A caller that may not write the table must not learn about the zones' contents.
        const refused =
          tree.foresee(withTable(command, stamped(table, tree.holding.zones))) ??
          refuseCompany(tree, write);
        if (refused !== undefined || (await this.#attempt(write))) return refused;
      }
      return refusal("BAD_VERSION", `${zonesPath} keeps changing: try again`);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (!isPassing(error)) return refusal("BAD_ARGUMENTS", error.description);
      this.#options.log.warn({ error: error.message }, "a change of zones is postponed");
      return "unavailable";
    }
  }

  /** Runs periodically on the leader, and reopens the ranges of handovers whose driver is gone. */
  look(): void {
    const { closed } = this.member.tree.holding.zones.placements;
    if (closed.length + this.#seenAtMs.size === 0) return;
    const nowMs = this.clock.nowMs();
    const seenAtMs = new Map(
      closed.map(({ epoch }) => [epoch, this.#seenAtMs.get(epoch) ?? nowMs]),
    );
    for (const [epoch, sinceMs] of seenAtMs) {
      if (nowMs - sinceMs > closedMsMax && seenAtMs.delete(epoch)) void this.#reopen(epoch);
    }
    this.#seenAtMs = seenAtMs;
  }

  inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#turn.then(work);
    // A write that hangs must not hold up the others: each is a compare-and-set anyway.
    this.#turn = new Promise<void>((next) => {
      const cancel = this.clock.after(silentMs, next);
      const end = (): void => next(cancel());
      result.then(end, end);
    });
    return result;
  }

  async place(placements: Placements): Promise<boolean> {
    const { tree } = this.member;
    const data = utf8Bytes(tableText(storedEntries(tree), placements));
    const operation = {
      kind: "set",
      path: zonesPath,
      data,
      version: tree.zones().version,
    } as const;
    const outcome = await new Promise<UnnumberedOutcome>((done) => {
      const write = { operation, identities: theNode.identities };
      this.#options.writes.enter(write, this.clock.nowMs() + silentMs, done);
    });
    if (!("applied" in outcome))
      throw new MeridianError("NOT_LEADER", "no leader has confirmed the table");
    const { result } = outcome.applied;
    if (result.kind !== "failed" || result.code === "BAD_VERSION") return result.kind !== "failed";
    throw new MeridianError(result.code, result.message);
  }

  /** Returns false if another table came in between, and nothing was proposed. */
  async #attempt(write: TableWrite): Promise<boolean> {
    const { command, propose } = write;
    const handover = new Handover(this, write);
    try {
      return await handover.run(command, propose);
    } finally {
      if (handover.closedAt !== undefined) await this.#reopen(handover.closedAt);
    }
  }

  /** Gives back the ranges that the table of an epoch has closed, if they still are. */
  async #reopen(closedAt: number): Promise<void> {
    const attempt = async (): Promise<boolean> => {
      const { placements } = this.member.tree.holding.zones;
      const closed = placements.closed.filter(({ epoch }) => epoch !== closedAt);
      if (closed.length === placements.closed.length) return true;
      return await this.place({ ...placements, epoch: placements.epoch + 1, closed });
    };
    try {
      for (let count = 0; count < attemptsMax; count += 1) if (await this.inTurn(attempt)) return;
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      this.#options.log.warn({ error: error.message }, "a closed range is left to the leader");
    }
  }
}

/** Refuses a multi that a region would show in part: its copy takes the table before the rest. */
function refuseCompany(
  { regions, cluster }: Tree,
  { command: { operation }, isOwn }: TableWrite,
): Refused | undefined {
  if (isOwn || operation.kind !== "multi" || regions.every((it) => it === cluster))
    return undefined;
  const other = operation.operations.find((it) => it.kind !== "check" && it.path !== zonesPath);
  if (other === undefined) return undefined;
  const cause = `regions may show ${zonesPath} before the rest of a multi`;
  return refusal("BAD_ARGUMENTS", `${cause}: write ${other.path} separately`);
}

function refusal(code: Refused["code"], message: string): Refused {
  return { kind: "failed", code, message, hint: "", parts: [] };
}
