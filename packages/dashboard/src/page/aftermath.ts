import type { FleetEvent } from "@meridian/admin";
import { duration } from "./format.ts";
import type { Seen } from "./state.ts";

/** How long a failover summary stays on the page. */
const newsMs = 900_000;
/** Elections this close are one pause. A leader that ends sooner may have served no write. */
const togetherMs = 6_000;

/**
 * Summarizes the last failover: how long writes stalled, over all elections that it took, and
 * whether the checks have read their own writes before and after it. Returns undefined if there was
 * no recent failover, or while the global tier has no confirmed leader.
 */
export function aftermath({
  events,
  score,
  checked,
  view,
}: Pick<Seen, "events" | "score" | "checked" | "view">): string | undefined {
  const witnesses = view.nodes.filter(({ role }) => role === "witness").map(({ name }) => name);
  const pauses = pausesOf(events, witnesses);
  if (!hasElectedLeader(view, pauses)) return undefined;
  const pause = pauses.findLast(({ elections, toMs }) => {
    return toMs > view.atMs - newsMs && elections.some(({ kind }) => kind === "failover");
  });
  if (pause === undefined || pause.toMs === pause.fromMs) return undefined;
  const { elections, fromMs, toMs } = pause;
  // Clients need a moment more to find the new leader.
  const waited = duration(toMs - fromMs);
  const span =
    elections.length === 1
      ? `at least ${waited}`
      : `about ${waited}, over ${elections.length} elections,`;
  const heir = elections.at(-1)?.region;
  const cost = `Writes to the global tier were paused for ${span} until ${heir} took over.`;
  const promises = score?.promises ?? [];
  const isCovered = checked !== undefined && checked.fromMs < fromMs && checked.toMs > toMs;
  if (!isCovered || promises.some(({ violated }) => violated > 0)) return cost;
  return `${cost} The consistency checks lost none of their own writes there.`;
}

/**
 * Whether the global tier has a confirmed leader in the region that won the last election. A forced
 * promotion is no election, and makes every earlier summary misleading.
 */
function hasElectedLeader({ clusters, nodes }: Seen["view"], pauses: readonly Pause[]): boolean {
  const leader = clusters.find(({ name }) => name === "global")?.leader;
  const region = nodes.find(({ name }) => name === leader)?.region;
  return region !== undefined && region === pauses.at(-1)?.elections.at(-1)?.region;
}

/** A time in which the global tier had no leader that served. */
interface Pause {
  readonly elections: FleetEvent[];
  readonly fromMs: number;
  toMs: number;
}

/** Joins the finished elections of the global tier into pauses, oldest first. */
function pausesOf(events: readonly FleetEvent[], witnesses: readonly string[]): readonly Pause[] {
  const pauses: Pause[] = [];
  for (const event of events.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const { id, kind, fromMs, toMs } = event;
    // A member that has only lost contact for a while reports the kind "node" under the same key.
    if (!id.startsWith("election/global/") || kind === "node" || toMs === undefined) continue;
    const last = pauses.at(-1);
    // A witness that leads serves no write, for however long it leads.
    const isIdle = witnesses.some((name) => last?.elections.at(-1)?.text.startsWith(`${name} in `));
    if (last === undefined || (fromMs - last.toMs > togetherMs && !isIdle)) {
      pauses.push({ elections: [event], fromMs, toMs });
    } else {
      last.elections.push(event);
      last.toMs = Math.max(last.toMs, toMs);
    }
  }
  return pauses;
}
