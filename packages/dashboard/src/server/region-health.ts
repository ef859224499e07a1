import {
  type FleetHealth,
  type FleetStatus,
  type NodeHealth,
  type NodeView,
  worst,
} from "@meridian/admin";

/** The result of one check for a region. "none" means that the check does not apply. */
type Health = "good" | "warning" | "bad" | "unknown" | "none";

/** The state of a region on the map. */
export type Condition = "healthy" | "slow" | "degraded" | "unavailable" | "down" | "unknown";

/** A row of the health matrix. The arrays have one entry for each of `checks`. */
export interface RegionRow {
  readonly name: string;
  readonly condition: Condition;
  readonly health: readonly Health[];
  /** A short label for each cell. */
  readonly labels: readonly string[];
  readonly details: readonly string[];
  /** Clients of the nodes that responded. */
  readonly clients: number;
  /** Whether every node responded, so that `clients` is the whole number. */
  readonly isCounted: boolean;
}

type Result = readonly [health: Health, label: string, detail: string];
type JudgedNode = NodeHealth & Pick<NodeView, "status">;

/** Columns of the health matrix. */
export const checks: readonly string[] = [
  "nodes",
  "leader",
  "connection",
  "copies",
  "load",
  "alarms",
];

/** Event loop delay from which a region is drawn as slow. It is a figure, and never a fault. */
const slowLoopMs = 100;

/** Sorts what the health model says of a region into the columns of the matrix. */
export function regionRow(name: string, fleet: FleetStatus, model: FleetHealth): RegionRow {
  const nodes = model.nodes.flatMap((judged, at): readonly JudgedNode[] => {
    const view = fleet.nodes[at];
    return view?.region === name ? [{ ...judged, status: view.status }] : [];
  });
  const results = [
    checkNodes(nodes),
    checkLeader(name, model),
    checkConnection(name, nodes, model),
    checkCopies(name, model),
    checkLoad(nodes),
    checkAlarms(nodes, model),
  ];
  const health = results.map(([each]) => each);
  return {
    name,
    condition: conditionOf(health),
    health,
    labels: results.map(([, label]) => label),
    details: results.map(([, , detail]) => detail),
    clients: nodes.reduce((sum, { status }) => sum + (status?.connections ?? 0), 0),
    isCounted: nodes.every(({ presence }) => presence !== "silent"),
  };
}

/** Derives a region's condition. If only delay checks fail, a serving region is rated slow. */
function conditionOf(health: readonly Health[]): Condition {
  const of = (check: string): Health => health[checks.indexOf(check)] ?? "none";
  const fails = (check: string): boolean => ["warning", "bad"].includes(of(check));
  if (of("nodes") === "bad") return "down";
  if (of("leader") === "bad" || of("connection") === "bad") return "unavailable";
  if (of("leader") === "unknown") return "unknown";
  if (fails("nodes") || fails("alarms")) return "degraded";
  if (fails("copies") || fails("load") || fails("connection")) return "slow";
  return health.includes("unknown") ? "unknown" : "healthy";
}

function notKnown(detail: string): Result {
  return ["unknown", "not known", detail];
}

/** A check that has found nothing is good only if it could ask every node that may be running. */
function unlessSilent(nodes: readonly JudgedNode[], result: Result): Result {
  const silent = nodes.filter(({ presence }) => presence === "silent").map(({ node }) => node);
  if (silent.length > 0) return notKnown(`no response from ${silent.join(", ")}`);
  return nodes.some(({ presence }) => presence === "up") ? result : ["none", "–", "no node runs"];
}

function checkNodes(nodes: readonly JudgedNode[]): Result {
  const up = nodes.filter(({ presence }) => presence === "up").length;
  // An alarm has a column of its own.
  const unwell = nodes.filter(({ verdict, reason, findings }) => {
    return verdict !== "good" && !findings.some((it) => it.kind === "alarm" && it.text === reason);
  });
  const label = `${up}/${nodes.length}`;
  const count = `${up} of ${nodes.length} nodes responding`;
  const detail = [count, ...unwell.map(({ reason }) => reason)].join("\n");
  if (nodes.every(({ presence }) => presence === "down")) return ["bad", label, detail];
  if (up > 0 && unwell.some(({ verdict }) => verdict === "bad")) return ["warning", label, detail];
  return [unwell.length === 0 ? "good" : "unknown", label, detail];
}

function checkLeader(region: string, { clusters }: FleetHealth): Result {
  const cluster = clusters.find(({ name }) => name === region);
  if (cluster === undefined) return ["none", "–", "no regional cluster"];
  const { state, leader, reason } = cluster;
  if (state === "writable") return ["good", "ok", `leader: ${leader}`];
  if (state === "unknown") return notKnown(reason);
  return ["bad", state === "refusing" ? state : "none", reason];
}

function checkConnection(region: string, nodes: readonly JudgedNode[], model: FleetHealth): Result {
  const cut = model.findings.find(({ kind, subject }) => kind === "cut-off" && subject === region);
  if (cut !== undefined) {
    return cut.isNotice ? ["warning", "unsteady", cut.text] : ["bad", "isolated", cut.text];
  }
  const cluster = model.clusters.find(({ name }) => name === region);
  const hasGlobal = model.clusters.some(({ name }) => name === "global");
  if (cluster === undefined || !hasGlobal) return ["none", "–", "not measured"];
  // Only a leader keeps the connection to the global tier.
  const leader = nodes.find(({ node }) => node === cluster.leader);
  return leader === undefined ? notKnown(cluster.reason) : ["good", "ok", "connected"];
}

function checkCopies(region: string, { mirrors, clusters }: FleetHealth): Result {
  // Copies of a lost cluster go stale in every region, which is no fault of theirs.
  const own = mirrors.filter(({ region: holder, origin }) => {
    return holder === region && !clusters.some(({ name, isLost }) => name === origin && isLost);
  });
  if (own.length === 0) return ["none", "–", "no mirrors of a running cluster"];
  const { verdict, reason } = worst(own);
  if (verdict !== "good") return verdict === "bad" ? ["bad", "stale", reason] : notKnown(reason);
  return [
    "good",
    "ok",
    `oldest mirror: ${inWords(Math.max(...own.map(({ ageMs = 0 }) => ageMs)))}`,
  ];
}

function checkLoad(nodes: readonly JudgedNode[]): Result {
  const delayMs = Math.max(...nodes.map(({ status }) => (status?.loopDelayP99Us ?? 0) / 1000));
  const detail = `event loop delay: ${inWords(delayMs)}`;
  if (delayMs >= slowLoopMs) return ["warning", "slow", detail];
  return unlessSilent(nodes, ["good", "ok", detail]);
}

function checkAlarms(nodes: readonly JudgedNode[], { findings }: FleetHealth): Result {
  // The findings leave out a node's alarm if a store has it too.
  const alarms = nodes
    .flatMap((node) => alarmsOf(node, node.status))
    .filter((alarm) => findings.some(({ text }) => text === alarm.text));
  const first = alarms.find(({ level }) => level === "bad") ?? alarms[0];
  if (first !== undefined) return [first.level, first.kind, first.text];
  return unlessSilent(nodes, ["good", "ok", "no alarms"]);
}

/** An alarm of a node, as severe as the health model takes it to be. */
export interface RatedAlarm {
  readonly kind: string;
  readonly text: string;
  readonly level: "warning" | "bad";
}

/** Lists a node's alarms. */
export function alarmsOf({ findings }: NodeHealth, status: NodeView["status"]): RatedAlarm[] {
  return (status?.alarms ?? []).map(({ kind, text }) => {
    const isNotice = findings.some((finding) => finding.text === text && finding.isNotice);
    return { kind, text, level: isNotice ? "warning" : "bad" };
  });
}

function inWords(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}
