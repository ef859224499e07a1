import { nextNumber, numbersAtOnceMax, type RestoreResult, usingNumbers } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import type { SourceNode } from "@meridian/connectors";
import { diagnose, hasCode } from "@meridian/input";
import { parentOf } from "@meridian/tree";
import { isUnreachable } from "@meridian/wire";

import { forEachInFlight } from "./in-flight.ts";
import { hasLostCounter } from "./omissions.ts";

/** Maximum number of multis in flight. */
const openMax = 16;
/** Retry limit for races with other clients that create children. */
const triesMax = 10;
/** How many sequence numbers an import consumes between two reports. */
const reportedNumbers = 50_000;

/** The client methods needed to advance a node's sequence counter. */
type Numbering = Pick<Meridian, "exists" | "multi">;

/**
 * Advances a node's sequence counter to at least `next`, so that no name or fencing token is issued
 * twice. Consumes at most `budget` sequence numbers, and returns the number consumed.
 * `uncounted` children of the node are known to have taken no number.
 */
export async function passNumbers(
  meridian: Numbering,
  parent: string,
  next: number,
  budget: number,
  uncounted: number = 0,
): Promise<number> {
  let used = 0;
  let tries = 0;
  while (used < budget) {
    const { stat } = await meridian.exists(parent, { consistency: "strict" });
    // A blank child, such as the root of a zone, adds a half that its parent has not counted.
    const present = Math.floor(nextNumber(stat) - uncounted / 2);
    const missing = Math.min(next - present, budget - used, numbersAtOnceMax * openMax);
    if (stat === undefined || missing <= 0) return used;
    const portions = Array.from({ length: Math.ceil(missing / numbersAtOnceMax) }, (_, place) => {
      const from = present + place * numbersAtOnceMax;
      const count = Math.min(numbersAtOnceMax, present + missing - from);
      return meridian.multi(usingNumbers(parent, "%passed-", from, count));
    });
    const results = await Promise.allSettled(portions);
    const failure = results.find((result) => result.status === "rejected");
    used += missing;
    tries = failure === undefined ? 0 : tries + 1;
    if (failure !== undefined && tries === triesMax) throw failure.reason;
  }
  return used;
}

/**
 * The number at which each znode of a ZooKeeper must begin to count, by path. Every child that is
 * then copied takes one number, so the counter ends at the source's.
 */
export function sequenceStarts(nodes: readonly SourceNode[]): ReadonlyMap<string, number> {
  const starts = new Map(countersOf(nodes));
  for (const { path, ephemeral } of nodes) {
    const start = ephemeral === true || path === "/" ? undefined : starts.get(parentOf(path));
    if (start !== undefined) starts.set(parentOf(path), Math.max(0, start - 1));
  }
  return starts;
}

/**
 * Advances the counters that are behind the source's, because their znodes existed before an
 * import. Returns the znodes at which that was refused.
 */
export async function raiseCounters(
  meridian: Numbering,
  nodes: readonly SourceNode[],
  onPassed: (count: number) => void,
): Promise<RestoreResult["refused"]> {
  const refused: { path: string; reason: string }[] = [];
  let passed = 0;
  const used = new Map(countersOf(nodes).filter(([, next]) => next > 0));
  await forEachInFlight(used, async ([path, next]) => {
    try {
      for (let count = reportedNumbers; count === reportedNumbers; onPassed((passed += count)))
        count = await passNumbers(meridian, path, next, reportedNumbers);
    } catch (error) {
      if (isUnreachable(error)) throw error;
      // Eventual zones have no sequential znodes.
      if (hasCode(error, "UNSUPPORTED")) return;
      const { message } = diagnose(error);
      refused.push({ path, reason: `its sequence counter stays below ${next}: ${message}` });
    }
  });
  return refused;
}

function countersOf(nodes: readonly SourceNode[]): readonly (readonly [string, number])[] {
  return nodes.flatMap((node) => {
    const { path, nextSequence, ephemeral } = node;
    if (nextSequence === undefined || ephemeral === true || hasLostCounter(node)) return [];
    return [[path, Math.ceil(nextSequence)] as const];
  });
}
