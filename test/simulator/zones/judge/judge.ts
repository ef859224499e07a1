import type { History } from "../history.ts";
import { Circumstances } from "./circumstances.ts";
import { judgeBackups, judgeDisks } from "./copies.ts";
import { judgeChanges, judgeErrors } from "./excuses.ts";
import type { Finding } from "./finding.ts";
import { judgeCounter, judgeOrder, judgeStats } from "./numbers.ts";
import { judgeSettings } from "./settings.ts";
import { judgeTraits, judgeValues } from "./values.ts";
import { judgeWatches } from "./watches.ts";

const rules: readonly ((plot: Circumstances, history: History) => Iterable<Finding>)[] = [
  judgeValues,
  judgeTraits,
  judgeStats,
  judgeOrder,
  judgeCounter,
  judgeWatches,
  judgeErrors,
  judgeDisks,
  judgeBackups,
];

/**
 * Compares a history with one tree that knows no homes. Returns each plot's first finding of each
 * kind, oldest first. What follows a plot's loss of data is left out, as its likely consequence.
 */
export function findingsOf(history: History): readonly Finding[] {
  const ofPlots = history.plots.flatMap((plot) => {
    const circumstances = new Circumstances(history, plot);
    const all = rules.flatMap((rule) => [...rule(circumstances, history)]).sort(byTime);
    const lostMs = all.find(({ kind }) => kind === "lost")?.atMs ?? Infinity;
    return all.filter((it) => it.atMs <= lostMs && it === all.find(({ kind }) => kind === it.kind));
  });
  return [...ofPlots, ...judgeSettings(history), ...judgeChanges(history)].sort(byTime);
}

function byTime(a: Finding, b: Finding): number {
  return a.atMs - b.atMs;
}
