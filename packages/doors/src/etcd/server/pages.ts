import { type Family, histogramOf } from "@meridian/metrics/family";
import { metricsPage, single } from "../../metrics-page.ts";
import { clusterVersion, serverVersion } from "../cluster/version.ts";
import { bigintOf } from "../protocol/integers.ts";
import type { Store } from "../store/store.ts";
import type { Page, Pages } from "./gateway.ts";
import { probePagesOf } from "./probes.ts";

const version = JSON.stringify({
  etcdserver: serverVersion,
  etcdcluster: clusterVersion,
  storage: clusterVersion,
});

/** The `/version` page. */
export const versionPage: Page = () => ({ status: 200, type: "application/json", text: version });

/** The pages that monitoring tools and gateway clients request. */
export function pagesOf(store: Store, connections: () => number): Pages {
  const { node } = store;
  return {
    "/version": versionPage,
    "/metrics": () => metricsPage(metricsOf(store, connections)),
    ...probePagesOf({
      hasLeader: () => node.ready,
      hasData: () => node.isReadable,
      isLearner: () => node.learners.includes(node.place.node),
      alarms: () => [
        ...(node.isWithheld === true ? ["CORRUPT"] : []),
        ...(store.space.alarm === undefined ? [] : ["NOSPACE"]),
      ],
      catchUp: () => store.catchUp(),
    }),
  };
}

/** The store and its member under etcd's names. The node's own metrics page has the rest. */
function metricsOf(store: Store, connections: () => number): readonly Family[] {
  const { node, space, failedWrites } = store;
  store.isScraped = true;
  store.noteLeader();
  const { appliedIndex } = node.tree;
  const rows: [name: string, help: string, value: number | undefined][] = [
    ["etcd_server_has_leader", "Whether a leader exists.", Number(node.leader !== undefined)],
    [
      "etcd_server_is_leader",
      "Whether this member is the leader.",
      Number(node.leader === node.place.node),
    ],
    ["etcd_server_leader_changes_seen_total", "Number of leaders seen.", store.leaderChanges],
    ["etcd_server_proposals_failed_total", "Number of writes without a result.", failedWrites],
    [
      "etcd_server_proposals_pending",
      "Entries not yet applied.",
      Math.max(0, node.lastIndex - appliedIndex),
    ],
    ["etcd_server_proposals_committed_total", "Equals the applied entries.", appliedIndex],
    ["etcd_server_proposals_applied_total", "Number of entries applied.", appliedIndex],
    [
      "etcd_mvcc_db_total_size_in_bytes",
      "Size of the keys, values and old revisions.",
      space.totalBytes,
    ],
    ["etcd_mvcc_db_total_size_in_use_in_bytes", "Equals the total size.", space.totalBytes],
    ["etcd_server_quota_backend_bytes", "Size that the store may reach.", space.quotaBytes],
    ["etcd_network_client_connections", "Number of client connections.", connections()],
    ["process_resident_memory_bytes", "Resident memory of the node.", process.memoryUsage.rss()],
  ];
  const name = "etcd_disk_wal_fsync_duration_seconds";
  const samples = histogramOf(node.syncs);
  const syncs = { name, help: "Time of a sync of the log.", type: "histogram", samples } as const;
  return [...rows.map((row) => single(...row)), syncs, ...peerMetricsOf(store)];
}

const peerCounters = [
  ["etcd_network_peer_sent_failures_total", "Failures to reach a member.", "To", "failures"],
  ["etcd_network_peer_sent_bytes_total", "Bytes sent to a member.", "To", "sentBytes"],
  ["etcd_network_peer_received_bytes_total", "Bytes from a member.", "From", "receivedBytes"],
] as const;

/** The series for each other member, which is named by its id in hexadecimal. */
function peerMetricsOf(store: Store): readonly Family[] {
  const peers = [...store.node.peers()].map(([name, counts]) => {
    return { id: BigInt.asUintN(64, bigintOf(store.memberIdOf(name))).toString(16), counts };
  });
  const counters = peerCounters.map(([name, help, label, key]): Family => {
    const samples = peers.map(({ id, counts }) => ({
      labels: { [label]: id },
      value: counts[key],
    }));
    return { name, help, type: "counter", samples, isAlwaysListed: true };
  });
  const name = "etcd_network_peer_round_trip_time_seconds";
  const samples = peers.flatMap(({ id, counts }) => histogramOf(counts.roundTrips, { To: id }));
  const help = "Round-trip time to a member.";
  return [...counters, { name, help, type: "histogram", samples, isAlwaysListed: true }];
}
