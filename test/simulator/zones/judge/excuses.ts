import { writerRegions } from "../../writers/stage.ts";
import type { Call, Change, History, Round, Table } from "../history.ts";
import { covers, permits, policyOf, zoneAt } from "../policy.ts";
import type { Circumstances } from "./circumstances.ts";
import type { Finding } from "./finding.ts";
import { tablesDuring } from "./settings.ts";

/** The errors that an injected fault explains. */
const outages = new Set([
  "COMPACTED",
  "DEADLINE",
  "GLOBAL_UNAVAILABLE",
  "NOT_LEADER",
  "REGION_UNAVAILABLE",
  "SESSION_EXPIRED",
  "STALE",
  "UNKNOWN",
]);

/** The errors with which the platform may decline a change. */
const refusals = new Set(["BAD_ARGUMENTS", "NO_NODE", "RESIDENCY_DENIED", "UNSUPPORTED"]);
/** The errors that another change of the same paths explains. */
const collisions = new Set(["BAD_VERSION", "CHANGE_EARLY", "OVERLOADED"]);

/** A client's error needs a fault or a stated limit of its own zone. A change is no excuse. */
export function* judgeErrors(plot: Circumstances, history: History): Iterable<Finding> {
  for (const call of plot.calls) {
    if (call.outcome === "ok" || isExcused(plot, call, history)) continue;
    const { verb, path, region, outcome, message = outcome, toMs: atMs } = call;
    const kind = plot.plot.isBystander ? "bystander" : "error";
    yield { kind, atMs, text: `${verb} ${path} in ${region}: ${message}` };
  }
}

/** A change ends, even if its caller dies. It succeeds, is declined, or has an excuse. */
export function* judgeChanges({ rounds }: History): Iterable<Finding> {
  for (const round of rounds) {
    const atMs = round.toMs;
    for (const change of round.changes) {
      const { way, prefix, outcome, message = outcome, hasDied } = change;
      if (outcome === "ok" || hasDied === true || mayFail(change, round)) continue;
      yield { kind: "stuck", atMs, text: `${way} ${prefix}: ${message}` };
    }
    for (const { prefix, moving, nextResidency } of round.after) {
      if ((moving ?? nextResidency) !== undefined)
        yield { kind: "stuck", atMs, text: `${prefix} keeps moving` };
    }
  }
}

function isExcused(plot: Circumstances, call: Call, history: History): boolean {
  const { verb, outcome, mode, region } = call;
  if (outages.has(outcome)) return plot.hasFault(call) || isWidened(call, history);
  switch (outcome) {
    case "NO_NODE":
      // This answer counts as a read, and is judged with the values.
      return ["set", "delete", "read", "list", "trespass"].includes(verb);
    case "PERMISSION_DENIED":
      return verb === "trespass";
    case "CAUSALITY_LOST":
      return plot.isAtLostHome(call) || plot.isLostAgain(call);
    case "FORKED":
      return plot.isAtLostHome(call);
    case "RESIDENCY_DENIED":
      // A watch may begin above the plot, in a zone with another policy.
      return tablesAround(call, history).some((table) => {
        const policy = policyOf(zoneAt(table, call.path));
        return policy.outside === "refused" && !permits(policy, region);
      });
    case "BAD_ARGUMENTS": {
      const typed = verb === "add" ? ["set", "map"] : ["counter", "set", "map"];
      const isWrite = verb === "add" || call.value !== undefined;
      return isWrite && plot.mayBe(call, ({ conflict = "" }) => typed.includes(conflict));
    }
    case "UNSUPPORTED": {
      if (verb === "watch" && isScattered(call, history)) return true;
      return (
        (mode !== undefined || verb === "lock") &&
        (plot.mayBeEventual(call) || plot.mayConflict(call))
      );
    }
    default:
      return false;
  }
}

/** The tables that may have been in force during a call. */
function tablesAround({ fromMs, toMs }: Call, { rounds }: History): readonly Table[] {
  return rounds.filter((it) => it.fromMs <= toMs && fromMs <= it.toMs).flatMap(tablesDuring);
}

/** Whether a watch covers several zones, of which some are not stored everywhere. */
function isScattered(call: Call, history: History): boolean {
  const { path } = call;
  return tablesAround(call, history).some((table) => {
    const below = table.filter(({ prefix }) => prefix !== path && covers(path, prefix));
    const zones = [zoneAt(table, path), ...below].map(policyOf);
    return below.length > 0 && zones.some((it) => it.replicate !== "all" || it.residency !== "all");
  });
}

/** Whether a watch has ended because its region may now hold a zone that the watch left out. */
function isWidened({ verb, outcome, path, region, toMs }: Call, history: History): boolean {
  const round = history.rounds.findLast(({ fromMs }) => fromMs <= toMs);
  if (verb !== "watch" || outcome !== "COMPACTED" || round === undefined) return false;
  const tables = tablesDuring(round);
  const below = history.plots.filter(({ root }) => root !== path && covers(path, root));
  return tables.slice(0, -1).some((old, place) => {
    const holders = writerRegions.filter((it) => permits(zoneAt(old, path), it));
    return (holders.includes(region) ? [region] : holders).some((serving) => {
      const later = tables.slice(place + 1);
      const omitted = below.filter(({ root }) => !permits(zoneAt(old, root), serving));
      return omitted.some(({ root }) => later.some((it) => permits(zoneAt(it, root), serving)));
    });
  });
}

function mayFail(change: Change, round: Round): boolean {
  const { changes, fault, before } = round;
  const { way, prefix, outcome, cause } = change;
  // The refusal of a repeated move is no verdict, because the first request may still succeed.
  const isRepeated = way === "move" && outcome === "UNKNOWN" && mayReconnect(round);
  if (isRepeated && cause !== undefined && cause !== outcome)
    return mayFail({ ...change, outcome: cause }, round);
  const hasRival = changes.some(
    (it) => it !== change && (covers(it.prefix, prefix) || covers(prefix, it.prefix)),
  );
  // The lost home is the round's only fault, so another region has a copy and must take over.
  const isCopied = policyOf(zoneAt(before, prefix)).residency === "all";
  if (way === "takeover" && isCopied && !hasRival) return false;
  if (collisions.has(outcome) || isOverruled(change)) return hasRival || way === "write";
  return refusals.has(outcome) || (outages.has(outcome) && fault !== undefined);
}

/** Whether another change has rolled a sealed move back. Every rollback has an outage's code. */
function isOverruled({ way, message = "" }: Change): boolean {
  const causes = /accepts writes again: (the move was cancelled|.* excludes the home)/;
  return way === "move" && causes.test(message);
}

/** Whether one of two changes narrows a residency, which makes the other's caller reconnect. */
function mayReconnect(round: Round): boolean {
  const [before = [], ...later] = tablesDuring(round);
  const isNarrowed = (table: Table, { prefix }: Change): boolean => {
    const { residency: was = "all" } = zoneAt(before, prefix);
    const { residency: is = "all" } = zoneAt(table, prefix);
    return is !== "all" && (was === "all" || was.some((region) => !is.includes(region)));
  };
  const { changes } = round;
  return changes.length > 1 && later.some((table) => changes.some((it) => isNarrowed(table, it)));
}
