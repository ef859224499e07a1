import { Timings } from "@meridian/serving";
import type { PeerCounts } from "@meridian/transport";

/** The traffic with each peer. `roundTrips` are from a report to that peer's answer as leader. */
export type CountedPeers = Map<string, PeerCounts & { readonly roundTrips: Timings }>;

/** Begins to count the traffic with `peers`, and forgets all others. */
export function countOnly(counted: CountedPeers, peers: readonly string[]): CountedPeers {
  for (const peer of counted.keys()) if (!peers.includes(peer)) counted.delete(peer);
  for (const peer of peers.filter((it) => !counted.has(it)))
    counted.set(peer, { sentBytes: 0, receivedBytes: 0, failures: 0, roundTrips: new Timings() });
  return counted;
}
