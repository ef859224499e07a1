import type { Directory } from "@meridian/routing";
import { silentMs } from "@meridian/transport";
import { globalCluster } from "@meridian/zones";
import type { ChannelPool } from "./channel.ts";

/**
 * An outage of this length is no failover. Elections count ticks, which a busy machine delays, so
 * this is an order of magnitude above the longest election timeout.
 */
const lastingMs = 60_000;

/**
 * Whether the caller's region reports that it is isolated, and no failover explains that. During a
 * slow failover, regions still hear each other and the global tier's remaining members. The result
 * is false until the view has the answers, so ask again.
 */
export function isCutOff(pool: ChannelPool, directory: Directory, nowMs: number): boolean {
  const { view } = pool;
  view.doubt(globalCluster);
  if (view.standingOf(globalCluster) === "led") return false;
  view.doubt(directory.region);
  const own = view.contactsOf(directory.region).find(({ isAnswering }) => isAnswering);
  const { isolatedMs = 0, heardRegions = [] } = own?.report ?? {};
  const isFar = (region: string) => ![directory.region, directory.callerRegion].includes(region);
  const isRecent = isolatedMs < lastingMs;
  if (isolatedMs === 0 || (isRecent && heardRegions.some(isFar))) return false;
  const places = [
    ...directory.witnesses,
    ...directory.candidates({ kind: "cluster", cluster: globalCluster }),
  ];
  const far = places.filter(({ region }) => isFar(region)).map((it) => view.contactOf(it));
  for (const member of far) view.doubt(globalCluster, member);
  const answering = far.filter(({ isAnswering }) => isAnswering);
  // A node that has restarted does not know when the outage began, so either one's word counts.
  const isElecting = answering.some(({ report: { leader, leaderlessMs = 0 } }) => {
    return leader !== "" || (leaderlessMs > 0 && leaderlessMs < lastingMs);
  });
  if (answering.length > 0) return !isRecent && !isElecting;
  return far.every(
    (it) => it.isSuspected && nowMs - pool.to(it.endpoint.address).heardAtMs >= silentMs,
  );
}
