import type { Load } from "../load/drive.ts";
import { median } from "../median.ts";
import { machineMs } from "../waiting.ts";
import type { LoadResult } from "../workload.ts";
import type { Column } from "./deployment.ts";
import { type Site, worldVoters } from "./geography.ts";
import type { Cell } from "./report.ts";
import type { Manner, Operation, RegionRow } from "./rows.ts";
import type { Testbed } from "./testbed.ts";

/** The durations of a row that is not stretched. */
export type Durations = Pick<Load, "seconds" | "warmUpSeconds">;

/** The durations, and the results of scheduled loads, which the rows of their percentiles share. */
interface Turn extends Durations {
  readonly scheduled: Map<string, LoadResult>;
}

/** A closed loop would hide waits: it sends nothing while a read waits. */
const schedule = { ratePerSecond: 100, outstanding: 1_000 };
const [leaderSite] = worldVoters;
const watchedChanges = { small: 30, large: 9 };

/** Those of the columns that have a figure in a row. */
export function columnsOf({ isJson }: Manner, columns: readonly Column[]): readonly Column[] {
  return columns.filter((column) => isJson !== true || column.startsWith("etcd"));
}

/** Measures a row for each column in turn, and passes on each figure or failure. */
export async function measureRow(
  testbed: Testbed,
  row: RegionRow,
  columns: readonly Column[],
  { seconds, warmUpSeconds, scheduled }: Turn,
  onCell: (column: Column, cell: Cell) => void,
): Promise<void> {
  const { kind, from, outstanding, stretch, writesPerSecond, isJson, largeBytes } = row;
  await testbed.shape(row.lossPercent, row.delayMs);
  if (kind === "region-loss") return await loseRegion(testbed, row, columns, onCell);
  const load = { outstanding, seconds: stretch * seconds, warmUpSeconds: stretch * warmUpSeconds };
  const measure = async (column: Column): Promise<Cell> => {
    await testbed.untilLed();
    if (kind === "watch") {
      const count = watchedChanges[largeBytes === undefined ? "small" : "large"];
      const delaysMs = await eventDelaysMs(testbed, column, from, count, row);
      return { value: median(delaysMs) ?? 0, samples: count };
    }
    const run = (site: Site, operation: Operation, more: Partial<Load> = {}) =>
      testbed.run(column, site, {
        kind: "load",
        operation,
        load: { ...load, ...more },
        isJson,
        largeBytes,
      });
    if (writesPerSecond === undefined) return cellOf(await run(from, kind), row.statistic);
    const key = `${column} ${writesPerSecond}`;
    let result = scheduled.get(key);
    if (result === undefined) {
      const writes = { ...schedule, ratePerSecond: writesPerSecond };
      const reading = run(from, kind, schedule);
      if (writesPerSecond > 0) await all([reading, run(leaderSite, "write", writes)]);
      scheduled.set(key, (result = await reading));
    }
    return cellOf(result, row.statistic);
  };
  for (const column of columnsOf(row, columns))
    onCell(column, await measure(column).catch(failureOf));
}

/** Opens the connections that a row needs, and lets servers and clients compile their code. */
export async function rehearse(
  testbed: Testbed,
  rows: readonly RegionRow[],
  column: Column,
  seconds: number,
): Promise<void> {
  const sites = new Set(
    rows.flatMap(({ from, kind, writesPerSecond }) =>
      kind === "watch" || writesPerSecond ? [from, leaderSite] : from,
    ),
  );
  const load = { outstanding: 50, warmUpSeconds: 0, seconds };
  await all(
    [...sites].map((site) => testbed.run(column, site, { kind: "load", operation: "write", load })),
  );
  const { from } = rows.find((row) => row.writesPerSecond !== undefined) ?? {};
  if (from) await testbed.run(column, from, { kind: "load", operation: "read", load });
}

/** Reduces the result of a load to a row's figure. */
export function cellOf(
  { operations, seconds, latencyUs }: LoadResult,
  statistic: RegionRow["statistic"],
): Cell {
  if (operations === 0) return { failure: "no operation completed in time; raise --seconds" };
  const value = statistic === "rate" ? operations / seconds : latencyUs[statistic] / 1_000;
  return { value, samples: operations };
}

/** Returns the cell of a measurement that threw. */
export function failureOf(error: unknown): { readonly failure: string } {
  const message = error instanceof Error ? error.message : String(error);
  return { failure: message.replace("\n", ": ").replaceAll(/\s+/g, " ").trim() };
}

/**
 * Measures the times from sending writes in the leader's site to their events in another.
 * @throws {Error} if the number of events differs.
 */
export async function eventDelaysMs(
  testbed: Testbed,
  column: Column,
  from: Site,
  count: number,
  { isJson, largeBytes }: Manner = {},
): Promise<number[]> {
  const task = { count, isJson, largeBytes };
  // The writer creates the keys when it connects, which must not pass for a change.
  await testbed.run(column, leaderSite, { ...task, kind: "change", count: 0 });
  const { promise: ready, resolve: onReady } = Promise.withResolvers<void>();
  const watching = testbed.run(column, from, { ...task, kind: "watch" }, onReady);
  await Promise.race([ready, watching]);
  const changing = testbed.run(column, leaderSite, { ...task, kind: "change" });
  const [sent, seen = []] = (await all([changing, watching])).map(({ timesMs }) => timesMs);
  if (seen.length !== count) throw new Error(`${count} writes made ${seen.length} events`);
  return seen.map((atMs, index) => atMs - (sent?.[index] ?? 0));
}

/** A region is lost only once, so all columns of a deployment wait for the same election. */
async function loseRegion(
  testbed: Testbed,
  { from }: RegionRow,
  columns: readonly Column[],
  onCell: (column: Column, cell: Cell) => void,
): Promise<void> {
  await testbed.untilLed();
  await testbed.isolate(leaderSite);
  const lostMs = machineMs();
  const pauseOf = async (column: Column): Promise<Cell> => {
    const { timesMs = [] } = await testbed.run(column, from, { kind: "recover" });
    return { value: Math.min(...timesMs) - lostMs, samples: 1 };
  };
  await all(columns.map(async (column) => onCell(column, await pauseOf(column).catch(failureOf))));
}

/** Waits for every task even if one fails, because a loader must not get two tasks at a time. */
export async function all<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(tasks);
  return await Promise.all(tasks);
}
