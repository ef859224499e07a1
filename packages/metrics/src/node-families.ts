import {
  type AdmissionCounts,
  alarmKinds,
  type OperationMeter,
  type Timings,
} from "@meridian/serving";
import { errorCodeName, type Encodable, type IStatusResponse } from "@meridian/wire";
import { backupFamilies } from "./backup-families.ts";
import { transferPrices } from "./cost/transfer-prices.ts";
import { durationsOf, type Family, histogramOf, type Sample } from "./family.ts";
import { type StoreFigures, storeFamilies } from "./store-families.ts";
import { type MeasuredStore, storeHealthFamilies } from "./store-health-families.ts";

/** The status that a node reports. */
export type NodeStatus = Encodable<IStatusResponse>;

/** Process-level measurements that are not part of the status. */
export interface ProcessFacts {
  /** CPU time used since startup. */
  readonly cpuSeconds: number;
  /** Free space on the data volume, or undefined if the node has no data directory. */
  readonly diskFreeBytes?: number | undefined;
  /** Durations of the log's synced writes, or undefined if the node has no log. */
  readonly syncs?: Timings | undefined;
  /** Expiry of the node's certificate in Unix seconds, or undefined without TLS. */
  readonly certificateEndSeconds?: number | undefined;
  /** The same for each store with a certificate of its own. */
  readonly storeCertificateEnds?: readonly (readonly [string, number])[] | undefined;
  /** Whether the node accepts remote plaintext connections although it has TLS. */
  readonly isOpen: boolean;
  /** Whether the node's cluster is a group that is configured with several sites. */
  readonly hasSecondSite?: boolean | undefined;
  /** Number of events since startup, by kind. */
  readonly events?: ReadonlyMap<string, number> | undefined;
  /** Metrics of the admission controller's queues. */
  readonly admission?: AdmissionCounts | undefined;
  /** What the stores use of the node. */
  readonly stores?: StoreFigures | undefined;
  /** The stores, as this node alone sees them. */
  readonly storeHealths?: readonly MeasuredStore[] | undefined;
  /** Version of the node's table of stores; undefined for a node without data. */
  readonly storeTableVersion?: number | undefined;
  /** The clients on all ports of the process. `clientsMax` is Infinity if it is unknown. */
  readonly connections?: Readonly<Record<"clients" | "clientsMax" | "refused", number>> | undefined;
  /** Number of log lines that the process has dropped. */
  readonly droppedLogLines?: number | undefined;
  /** Traffic between this node's region and others. */
  readonly links?: readonly LinkBytes[] | undefined;
  /** What the health model makes of the node's status. */
  readonly health?: JudgedHealth | undefined;
}

/** The judgements that the alert rules use, so that they need no thresholds of their own. */
interface JudgedHealth {
  readonly isReady: boolean;
  /** Whether the node has a problem, by kind. */
  readonly problems: ReadonlyMap<string, boolean>;
  /** Whether a mirror is stale, missing or being copied, by origin. */
  readonly staleMirrors: ReadonlyMap<string, boolean>;
}

/** Number of bytes sent from one region to another. */
interface LinkBytes {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly bytes?: number | undefined;
}

const roles = ["leader", "candidate", "follower", "learner", "edge", "removed", "waiting"];
const partitionStates = ["CONNECTED", "SUSPECT", "ISOLATED", "HEALING"];

/** Returns all metrics of a node. Labels never contain data that a client has supplied. */
export function nodeFamilies(
  status: NodeStatus,
  meter: OperationMeter,
  facts: ProcessFacts,
): readonly Family[] {
  return [
    ...operationFamilies(meter),
    ...(facts.admission === undefined ? [] : admissionFamilies(facts.admission)),
    ...storeFamilies(facts.stores),
    gauge(
      "meridian_stores_table_version",
      "Version of this node's table of stores, or 0 without one. The highest is the newest.",
      facts.storeTableVersion ?? 0,
    ),
    ...storeHealthFamilies(facts.storeHealths ?? []),
    ...healthFamilies(facts.health),
    ...consensusFamilies(status, facts),
    {
      name: "meridian_disk_sync_duration_seconds",
      help: "Time to write and sync a batch of log entries, including any delay of the event loop.",
      type: "histogram",
      samples: facts.syncs === undefined ? [] : histogramOf(facts.syncs),
    },
    ...propagationFamilies(status),
    ...backendFamilies(status),
    ...backupFamilies(status),
    ...linkFamilies(facts.links ?? []),
    ...servingFamilies(status),
    ...processFamilies(status, facts),
    ...limitFamilies(facts),
  ];
}

function operationFamilies(meter: OperationMeter): readonly Family[] {
  const counts = meter.counts();
  const durations = counts.flatMap((it) => durationsOf(it, { operation: it.operation }));
  return [
    {
      name: "meridian_operations_total",
      help: "Client operations received by this node, on all ports.",
      type: "counter",
      samples: counts.map(({ operation, count }) => ({ labels: { operation }, value: count })),
    },
    {
      name: "meridian_operation_refusals_total",
      help: "Client operations that failed, by error code.",
      type: "counter",
      samples: [...meter.refusals].map(([code, value]) => ({
        labels: { code: errorCodeName(code) },
        value,
      })),
    },
    {
      name: "meridian_operation_duration_seconds",
      help: "Latency of client operations, sampled from one operation in sixteen.",
      type: "histogram",
      samples: durations,
    },
  ];
}

function healthFamilies(health: JudgedHealth | undefined): readonly Family[] {
  const samplesOf = (label: string, flags: Iterable<readonly [string, boolean]> = []): Sample[] =>
    [...flags].map(([name, isSet]) => ({ labels: { [label]: name }, value: Number(isSet) }));
  return [
    gauge("meridian_ready", "1 while `/readyz` answers 200.", health && Number(health.isReady)),
    {
      name: "meridian_problem",
      help: "1 while this node knows of a problem of this kind. `/readyz` describes it.",
      type: "gauge",
      samples: samplesOf("kind", health?.problems),
    },
    {
      name: "meridian_mirror_stale",
      help: "1 while this node's mirror of another cluster is stale, missing or resyncing.",
      type: "gauge",
      samples: samplesOf("origin", health?.staleMirrors),
    },
  ];
}

function admissionFamilies({
  queues,
  inFlightBytes,
  answerBytes,
}: AdmissionCounts): readonly Family[] {
  const samplesOf = (field: "waiting" | "delayed" | "delayedSeconds"): Sample[] =>
    queues.map((counts) => ({ labels: { queue: counts.queue }, value: counts[field] }));
  return [
    {
      name: "meridian_admission_waiting",
      help: "Items waiting in an admission queue.",
      type: "gauge",
      samples: samplesOf("waiting"),
    },
    {
      name: "meridian_admission_delayed_total",
      help: "Items that had to wait in an admission queue.",
      type: "counter",
      samples: samplesOf("delayed"),
    },
    {
      name: "meridian_admission_delay_seconds_total",
      help: "Total time that items spent waiting in an admission queue.",
      type: "counter",
      samples: samplesOf("delayedSeconds"),
    },
    gauge(
      "meridian_admission_in_flight_bytes",
      "Bytes of large messages that are being read or processed.",
      inFlightBytes,
    ),
    gauge(
      "meridian_admission_answer_bytes",
      "Bytes of large answers that are being built or sent.",
      answerBytes,
    ),
  ];
}

function consensusFamilies(status: NodeStatus, facts: ProcessFacts): readonly Family[] {
  const { members = [], state, role } = status;
  if (role === "edge") return [];
  return [
    {
      name: "meridian_raft_state",
      help: "Raft state of this node: 1 for the current state, 0 for the others.",
      type: "gauge",
      samples: roles.map((each) => ({ labels: { state: each }, value: Number(state === each) })),
    },
    gauge(
      "meridian_growth_refused",
      "1 while the cluster refuses writes that add data.",
      Number(!!status.writeRefusal),
    ),
    gauge(
      "meridian_tree_memory_ratio",
      "Memory use of the tree relative to its limit. At 1, writes that add data are refused.",
      (status.treeMemoryPercent ?? 0) / 100,
    ),
    gauge("meridian_raft_term", "Current Raft term. It increases with each election.", status.term),
    gauge("meridian_raft_has_leader", "1 if this node knows a leader.", Number(!!status.leader)),
    gauge("meridian_raft_commit_index", "Highest committed log index.", status.commitIndex),
    gauge("meridian_raft_applied_index", "Highest applied log index.", status.appliedIndex),
    {
      name: "meridian_raft_member_lag_entries",
      help: "Log entries that a member has not persisted yet. Reported by the leader.",
      type: "gauge",
      samples: members.map(({ node = "", matchIndex = 0 }) => ({
        labels: { member: node },
        value: Math.max(0, (status.lastIndex ?? 0) - matchIndex),
      })),
    },
    {
      name: "meridian_raft_member_active",
      help: "1 if the leader has received a message from the member within an election timeout.",
      type: "gauge",
      samples: members.map(({ node = "", active = false }) => ({
        labels: { member: node },
        value: Number(active),
      })),
    },
    {
      name: "meridian_failover_ready",
      help:
        "1 if the secondary region could take over without data loss. Reported by the global " +
        "leader, and by the leader of each group with several sites.",
      type: "gauge",
      samples:
        state === "leader" && (status.cluster === "global" || facts.hasSecondSite === true)
          ? [{ value: Number(status.failoverReady ?? false) }]
          : [],
    },
  ];
}

function propagationFamilies({ mirrors = [], partitionState }: NodeStatus): readonly Family[] {
  return [
    {
      name: "meridian_mirror_staleness_seconds",
      help: "Upper bound on the staleness of this node's mirror of another cluster.",
      type: "gauge",
      samples: mirrors.map(({ origin = "", stalenessMs = 0 }) => ({
        labels: { origin },
        value: stalenessMs / 1000,
      })),
    },
    {
      name: "meridian_mirror_connected",
      help: "1 if the change stream from another cluster is connected.",
      type: "gauge",
      samples: mirrors.map(({ origin = "", connected = false }) => ({
        labels: { origin },
        value: Number(connected),
      })),
    },
    {
      name: "meridian_partition_state",
      help: "Connectivity of this region: 1 for the current state, 0 for the others.",
      type: "gauge",
      samples:
        partitionState === undefined || partitionState === ""
          ? []
          : partitionStates.map((each) => ({
              labels: { state: each.toLowerCase() },
              value: Number(partitionState === each),
            })),
    },
  ];
}

function backendFamilies({ backends = [] }: NodeStatus): readonly Family[] {
  return [
    {
      name: "meridian_backend_connected",
      help: "1 if the backend is reachable. Reported by the region's leader.",
      type: "gauge",
      samples: backends.map(({ name: backend = "", state }) => ({
        labels: { backend },
        value: Number(state !== "away"),
      })),
    },
    {
      name: "meridian_backend_authority",
      help: "1 if this is the primary backend for its root, 0 if it is a standby.",
      type: "gauge",
      samples: backends.map(({ name: backend = "", authority }) => ({
        labels: { backend },
        value: Number(authority === backend),
      })),
    },
    {
      name: "meridian_backend_waiting_nodes",
      help: "Znodes not yet written to the backend.",
      type: "gauge",
      samples: backends.map(({ name: backend = "", waiting = 0 }) => ({
        labels: { backend },
        value: waiting,
      })),
    },
  ];
}

function linkFamilies(links: readonly LinkBytes[]): readonly Family[] {
  const dollars = links.reduce((sum, { from = "", bytes = 0 }) => {
    return sum + (bytes / 1e9) * transferPrices.transferFrom(from);
  }, 0);
  return [
    {
      name: "meridian_link_bytes_total",
      help: "Cross-region bytes that this node sent to members or received as changes.",
      type: "counter",
      samples: links.map(({ from = "", to = "", bytes = 0 }) => {
        return { labels: { from, to }, value: bytes };
      }),
    },
    {
      name: "meridian_transfer_cost_dollars_total",
      help: `Cost of cross-region traffic in US dollars, at prices of ${transferPrices.date}.`,
      type: "counter",
      samples: [{ value: dollars }],
    },
  ];
}

function servingFamilies(status: NodeStatus): readonly Family[] {
  const misdirected = [{ value: status.strangers ?? 0 }];
  return [
    gauge("meridian_connections", "Clients connected to this node.", status.connections),
    gauge("meridian_sessions", "Open sessions in the cluster.", status.sessions),
    gauge("meridian_watches", "Watches served by this node.", status.watches),
    gauge("meridian_znodes", "Znodes in the tree.", status.znodes),
    {
      name: "meridian_misdirected_requests_total",
      help: "Streams and calls rejected because they were meant for another cluster or node.",
      type: "counter",
      samples: misdirected,
    },
    {
      name: "meridian_file_damages_total",
      help: "Times that this member found damage in its files.",
      type: "counter",
      samples: [{ value: status.damagesFound ?? 0 }],
    },
    {
      name: "meridian_strict_reads_total",
      help: "Strict reads that a mirror served at once, after a wait, or left to the owner.",
      type: "counter",
      samples: (["local", "waited", "forwarded"] as const).map((outcome) => {
        return { labels: { outcome }, value: status.strictReads?.[outcome] ?? 0 };
      }),
    },
  ];
}

function processFamilies(status: NodeStatus, facts: ProcessFacts): readonly Family[] {
  const { loopDelayP99Us = 0, loopDelayMaxUs = 0, version = "" } = status;
  return [
    {
      name: "meridian_alarm",
      help: "1 while this alarm is raised.",
      type: "gauge",
      samples: alarmKinds.map((kind) => {
        const isRaised = status.alarms?.some((alarm) => alarm.kind === kind);
        return { labels: { kind }, value: Number(isRaised === true) };
      }),
    },
    gauge(
      "meridian_event_loop_delay_p99_seconds",
      "99th percentile of the event loop delay over the last one to two minutes.",
      loopDelayP99Us / 1e6,
    ),
    gauge(
      "meridian_event_loop_delay_max_seconds",
      "Maximum event loop delay over the last one to two minutes.",
      loopDelayMaxUs / 1e6,
    ),
    gauge("meridian_resident_memory_bytes", "Resident memory of the process.", status.memoryBytes),
    gauge("meridian_uptime_seconds", "Time since the node started.", (status.uptimeMs ?? 0) / 1000),
    gauge("meridian_disk_free_bytes", "Free space on the data volume.", facts.diskFreeBytes),
    gauge(
      "meridian_certificate_expiry_timestamp_seconds",
      "Expiry of this node's certificate, in Unix time.",
      facts.certificateEndSeconds,
    ),
    {
      name: "meridian_store_certificate_expiry_timestamp_seconds",
      help: "Expiry of a store's own certificate on this node, in Unix time.",
      type: "gauge",
      samples: (facts.storeCertificateEnds ?? []).map(([store, value]) => {
        return { labels: { store }, value };
      }),
    },
    gauge(
      "meridian_unprotected",
      "1 if other machines can reach this node without TLS, because of `plain: accept`.",
      Number(facts.isOpen),
    ),
    {
      name: "meridian_events_total",
      help: "Events recorded by this node, by kind. A violation is a broken consistency guarantee.",
      type: "counter",
      samples: [...(facts.events ?? [["violation", 0] as const])].map(([kind, value]) => ({
        labels: { kind },
        value,
      })),
    },
    {
      name: "meridian_cpu_seconds_total",
      help: "CPU time used by the process.",
      type: "counter",
      samples: [{ value: facts.cpuSeconds }],
    },
    {
      name: "meridian_build_info",
      help: "Always 1. The label holds the version of Meridian.",
      type: "gauge",
      samples: [{ labels: { version }, value: 1 }],
    },
  ];
}

function limitFamilies({ connections, droppedLogLines = 0 }: ProcessFacts): readonly Family[] {
  const { clients, clientsMax, refused = 0 } = connections ?? {};
  return [
    gauge(
      "meridian_port_connections",
      "Connections of clients on all ports of the process.",
      clients,
    ),
    gauge(
      "meridian_port_connections_max",
      "Connections of clients for which the process's limit of open files suffices.",
      clientsMax === Infinity ? undefined : clientsMax,
    ),
    {
      name: "meridian_port_connections_refused_total",
      help: "Connections that the process closed for lack of capacity.",
      type: "counter",
      samples: [{ value: refused }],
    },
    {
      name: "meridian_log_lines_dropped_total",
      help: "Log lines that the process dropped because their reader did not take them.",
      type: "counter",
      samples: [{ value: droppedLogLines }],
    },
  ];
}

function gauge(name: string, help: string, value: number | undefined): Family {
  return { name, help, type: "gauge", samples: value === undefined ? [] : [{ value }] };
}
