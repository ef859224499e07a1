import { CommittedHistory } from "../../../watch-model/committed-history.ts";
import type { Step } from "../../../watch-model/watch-log.ts";
import { WatchModel } from "../../../watch-model/watch-model.ts";
import type { Call, History, Watched } from "../history.ts";
import { covers } from "../policy.ts";
import type { Circumstances } from "./circumstances.ts";
import type { Finding } from "./finding.ts";

/**
 * A watch reports each write once and in order. A plot has one writer, so the order of its calls
 * stands in for a log. Writes that may or may not be reported are left out, with their events.
 */
export function* judgeWatches(plot: Circumstances, history: History): Iterable<Finding> {
  const writes = plot.calls.filter(({ verb }) => ["create", "set", "delete"].includes(verb));
  const possible = writes.filter((call) => plot.fateOf(call) !== "failed");
  const sure = possible.filter((call) => {
    if (plot.fateOf(call) !== "sure" || plot.mayBeEventual(call)) return false;
    // Only its path identifies a deletion.
    const alike = possible.filter(({ verb, path }) => verb === "delete" && path === call.path);
    return call.verb !== "delete" || alike.length === 1;
  });
  for (const watch of history.watches.filter(({ root }) => root === plot.plot.root)) {
    const due = sure.filter((call) => {
      const isNamed = watch.omitted.some((zone) => covers(zone, call.path));
      const mayOmit = isNamed && plot.mayBe(call, ({ residency }) => residency !== "all");
      return call.fromMs > watch.fromMs && call.fromMs < watch.toMs && !mayOmit;
    });
    const restMs = plot.done("list").findLast(({ toMs }) => toMs <= watch.toMs)?.fromMs ?? 0;
    // A mirror whose history a fault has taken reports differences, in order only for each node.
    const calm = due.filter((call) => !plot.hasFault(call));
    const byNode = [...new Set(due.map(({ path }) => path))].map((path) => {
      return due.filter((call) => call.path === path);
    });
    const told = { ...watch, events: withoutRepeats(withoutRollbacks(watch, plot, possible)) };
    for (const part of [calm, ...byNode]) yield* breachesOf(told, part, restMs);
    for (const call of writes.filter((it) => it.value && plot.fateOf(it) === "failed")) {
      if (!watch.events.some(({ data }) => data === call.value)) continue;
      const text = `${watch.name} reports ${call.value}, which failed with ${call.outcome}`;
      yield { kind: "watch", atMs: call.toMs, text };
    }
  }
}

/**
 * A watcher that saw a write that a takeover has lost must hear the node's earlier state again. The
 * lost home may also have deleted an ephemeral node, without a call.
 */
function withoutRollbacks(
  { events }: Watched,
  plot: Circumstances,
  writes: readonly Call[],
): Watched["events"] {
  const lost = writes.filter((call) => plot.fateOf(call) === "open" && plot.isAtLostHome(call));
  if (plot.takeovers.length === 0) return events;
  const ephemerals = writes.filter(({ mode }) => mode === "ephemeral");
  lost.push(...ephemerals.map((it) => ({ ...it, value: undefined })));
  return events.filter(({ path, data }, place) => {
    const earlier = events.slice(0, place).filter((event) => event.path === path);
    const isAfterLoss = lost.some((it) => it.path === path && it.value === earlier.at(-1)?.data);
    return !isAfterLoss || !earlier.some((event) => event.data === data);
  });
}

/** A repeat is right if it is marked, and does not leave the watcher with a node's older state. */
function withoutRepeats(events: Watched["events"]): Watched["events"] {
  type Event = (typeof events)[number];
  const isSame = (one: Event, other: Event | undefined): boolean =>
    one.kind === other?.kind && one.path === other.path && one.data === other.data;
  const news = events.filter((event, place) => {
    return event.maybeSeen !== true || !events.slice(0, place).some((it) => isSame(event, it));
  });
  return events.filter((event) => {
    if (news.includes(event)) return true;
    const isAlike = ({ path }: Event): boolean => path === event.path;
    return event === events.findLast(isAlike) && !isSame(event, news.findLast(isAlike));
  });
}

/** Asks the watch model. Its indexes are the times at which the writes began. */
function* breachesOf(watch: Watched, writes: readonly Call[], restMs: number): Iterable<Finding> {
  const committed = new CommittedHistory(0);
  const indexes = new Map<string, number>();
  for (const { verb, path, value, fromMs } of writes) {
    const kind = verb === "create" ? "created" : verb === "set" ? "changed" : "deleted";
    committed.add({ index: Math.floor(fromMs), changes: [{ kind, path, data: value ?? "" }] });
    indexes.set(value ?? path, committed.last);
  }
  committed.reach(restMs);
  const steps: Step[] = [{ kind: "began", index: 0 }];
  for (const { kind, path, data } of watch.events) {
    const index = indexes.get(data ?? path);
    if (index === undefined) continue;
    steps.push({ kind: "events", events: [{ kind, path, index, data }], reached: index });
  }
  steps.push({ kind: "progress", reached: restMs });
  const { name, root: path } = watch;
  const how = { watch: "persistent-recursive", withData: true, isWhole: false } as const;
  const [breach] = WatchModel.breachesOf({ name, path, steps, ...how }, committed);
  if (breach === undefined) return;
  const atMs = Number(/ at (\d+)/.exec(breach.text)?.[1] ?? restMs);
  yield { kind: "watch", atMs, text: `${breach.text} (${breach.property})` };
}
