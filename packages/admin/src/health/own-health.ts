import type { IBackendStatus, IStatusResponse } from "@meridian/wire";

import { isGroupMember } from "../cluster-status.ts";
import {
  ageOf,
  durationText,
  fault,
  type Finding,
  type FindingKind,
  findingsOf,
  good,
  healthLimits,
  type Judgement,
  notice,
} from "./finding.ts";

/** What one node's status shows, without asking any other node. */
export interface OwnHealth {
  /**
   * Whether a member follows a leader, has caught up and has its vote, or an edge has a copy. The
   * links to other clusters do not count, so a cut-off region stays in its load balancer.
   */
  readonly isReady: boolean;
  readonly findings: readonly Finding[];
  /** Whether the node's own data is current: a member's log, or an edge's copy. */
  readonly standing: Judgement;
}

/** Alarms that impair nothing, beside those of resources that run low. */
const warnings = [
  "reader-slow",
  "door-failing",
  "store-limited",
  "data-rebuilt",
  "revisions-dropped",
];

/** Judges a node by its own status. `/readyz`, the metrics and `fleetHealth` all use this. */
export function ownHealth(status: IStatusResponse): OwnHealth {
  const { node, role, state, alarms, appliedIndex, residue, region } = status;
  const [kind, standing] = role === "edge" ? edgeStanding(status) : memberStanding(status);
  const isBarred = alarms.some((alarm) => ["disk-stalled", "data-differs"].includes(alarm.kind));
  const purging = `${node} is still purging data that is no longer permitted in ${region}`;
  // A node dials the last known addresses, so failing DNS is only a warning while it keeps up.
  const isWarning = (alarm: string): boolean =>
    alarm === "dns-failing"
      ? standing.verdict !== "bad"
      : alarm.endsWith("-low") || warnings.includes(alarm);
  const findings = [
    ...alarms.map(({ kind, text }) => (isWarning(kind) ? notice : fault)("alarm", node, text)),
    ...(standing.verdict === "bad" ? findingsOf(kind, node, standing) : []),
    ...clockFindings(status),
    ...partitionFindings(status),
    ...(state === "removed" ? [] : staleMirrors(status)),
    ...backendFindings(status),
    ...(residue ? [notice("residue", node, purging)] : []),
    ...unpurgedFindings(status),
  ];
  const isReady = role === "edge" ? appliedIndex > 0 : standing.verdict === "good" && !isBarred;
  return { isReady, findings, standing };
}

/** A node's copy of another cluster. */
export interface OwnMirror extends Judgement {
  readonly origin: string;
  /** Upper bound on the copy's age; undefined if the node has not confirmed it since it started. */
  readonly ageMs: number | undefined;
  /** Whether a new copy is in progress. */
  readonly isCopying: boolean;
}

/** Judges the copies that a node has, or should have, of other clusters. */
export function ownMirrors(status: IStatusResponse, holder: string): readonly OwnMirror[] {
  const copies = status.mirrors.map((mirror): OwnMirror => {
    const { origin, copying: isCopying } = mirror;
    const ageMs = ageOf(mirror.stalenessMs);
    const known = { origin, isCopying, ageMs: ageMs === Infinity ? undefined : ageMs };
    const copy = `the mirror of ${origin} in ${holder}`;
    if (isCopying) {
      const reads = mirror.unreadable ? "; reads of it fail with STALE until then" : "";
      const progress = `${copy} is resyncing: ${mirror.copiedNodes} znodes have arrived`;
      return { ...known, ...pending(status, `${progress}${reads}`) };
    }
    if (ageMs <= healthLimits.staleMs) return { ...known, ...good };
    if (ageMs === Infinity) {
      return { ...known, ...pending(status, `${copy} is stale, and of unknown age`) };
    }
    return { ...known, verdict: "bad", reason: `${copy} is ${durationText(ageMs)} old` };
  });
  const missing = status.unmirrored.filter((name) => !copies.some(({ origin }) => origin === name));
  const absent = missing.map((origin): OwnMirror => {
    const judged = pending(status, `${holder} has no mirror of ${origin} yet`);
    return { origin, isCopying: false, ageMs: undefined, ...judged };
  });
  return [...copies, ...absent];
}

/** Judges something that every node lacks at first, and that is a fault only if it lasts. */
function pending({ uptimeMs }: IStatusResponse, reason: string): Judgement {
  return { verdict: uptimeMs > healthLimits.staleMs ? "bad" : "unknown", reason };
}

type Standing = readonly [FindingKind, Judgement];

function memberStanding(status: IStatusResponse): Standing {
  const { node, cluster, state, role, leader, admission, recovering } = status;
  const bad = (reason: string): Judgement => ({ verdict: "bad", reason: `${node} ${reason}` });
  if (state === "removed") return ["joining", bad(`was removed from ${cluster}`)];
  if (admission !== "") {
    const waiting = admission.replace(/^(waiting )?/, "waiting ");
    return ["joining", pending(status, `${node} has not joined ${cluster}: it is ${waiting}`)];
  }
  if (leader === "") return ["no-leader", pending(status, `${node} knows no leader of ${cluster}`)];
  if (recovering) return ["behind", bad("has lost part of its log, and is catching up")];
  const ageMs = ageOf(status.ageMs);
  if (ageMs === Infinity) {
    return [
      "behind",
      pending(status, `${node} has not caught up with ${cluster} since it started`),
    ];
  }
  if (ageMs > healthLimits.staleMs) {
    return ["behind", bad(`is ${durationText(ageMs)} behind ${cluster}`)];
  }
  if (state === "learner" && role !== "regional-observer") {
    return ["joining", pending(status, `${node} is a learner: it has no vote in ${cluster} yet`)];
  }
  return ["behind", good];
}

function edgeStanding(status: IStatusResponse): Standing {
  const { node, cluster, appliedIndex, mirrors } = status;
  if (appliedIndex === 0) return ["behind", pending(status, `the edge ${node} has no mirror yet`)];
  // An age of 0 is none. No mirror is newer than the stream that feeds it.
  const ages = status.ageMs > 0 ? [status.ageMs] : mirrors.map(({ stalenessMs }) => stalenessMs);
  if (ages.length === 0) {
    return ["behind", { verdict: "unknown", reason: `the edge ${node} does not report its age` }];
  }
  const ageMs = ageOf(Math.min(...ages));
  if (ageMs <= healthLimits.staleMs) return ["behind", good];
  const age = ageMs === Infinity ? "of unknown age" : `${durationText(ageMs)} old`;
  const reason = `the edge ${node} is stale: its mirror of ${cluster} is ${age}`;
  return ["behind", { verdict: "bad", reason }];
}

function staleMirrors(status: IStatusResponse): readonly Finding[] {
  const stale = ownMirrors(status, status.node).filter(({ verdict }) => verdict === "bad");
  return stale.flatMap((mirror) => {
    return findingsOf(mirror.isCopying ? "copying" : "mirror-stale", status.node, mirror);
  });
}

function unpurgedFindings({ node, unpurged }: IStatusResponse): readonly Finding[] {
  return unpurged.map((folder) => {
    const kept = `${node} may keep restricted data in the folder ${folder}, which is never purged`;
    return notice("residue", node, `${kept}: delete it when it is no longer needed`);
  });
}

function clockFindings({ node, clockAheadMs }: IStatusResponse): readonly Finding[] {
  if (Math.abs(clockAheadMs) <= healthLimits.clockMs) return [];
  const side = clockAheadMs > 0 ? "ahead of" : "behind";
  const apart = `${durationText(Math.abs(clockAheadMs))} ${side}`;
  const text = `the clock of ${node} is ${apart} its cluster; check its time source`;
  return [fault("clock", node, text)];
}

function partitionFindings(status: IStatusResponse): readonly Finding[] {
  const { region, partitionState, uptimeMs } = status;
  // A region that starts before the global tier has a leader passes through all of these states.
  if (uptimeMs <= healthLimits.staleMs) return [];
  if (isGroupMember(status)) return groupCutOff(status);
  const cutOff = "is cut off from the global tier: strict writes are unavailable in that region";
  switch (partitionState) {
    case "ISOLATED":
      return [fault("cut-off", region, `${region} ${cutOff}`)];
    case "SUSPECT":
      return [notice("cut-off", region, `${region} has no contact with the global tier`)];
    case "HEALING":
      return [notice("cut-off", region, `${region} has reconnected and is catching up`)];
    default:
      return [];
  }
}

/** A group has no partition state, so its leader's copy of the system tables stands in. */
function groupCutOff(status: IStatusResponse): readonly Finding[] {
  const { cluster, state } = status;
  const tables = ownMirrors(status, cluster).find(({ origin }) => origin === "global");
  if (state !== "leader" || tables?.verdict !== "bad" || tables.isCopying) return [];
  const effect = "it serves its zones, but misses changes to zones and access rules";
  return [fault("cut-off", cluster, `${cluster} is cut off from the global tier: ${effect}`)];
}

/** Describes a backend that a region cannot use. */
export function awayText(
  region: string,
  { name, root, reason, authority }: IBackendStatus,
): string {
  const part = authority === name || authority === "" ? "the primary backend" : "a standby";
  return `${region} cannot use ${name}, ${part} for ${root}: ${reason}`;
}

function backendFindings({ region, backends }: IStatusResponse): readonly Finding[] {
  return backends.flatMap((backend) => {
    const { name, root, state, kept, open } = backend;
    const [first] = kept;
    const others = kept.length > 1 ? `, and ${kept.length - 1} more` : "";
    const differing = `${first?.path} differs in ${name}: ${first?.reason}${others}`;
    const exposure =
      `${name} needs credentials, but ${root} is open to every client: ` +
      "close it, or give the backend `acceptOpen: true`";
    return [
      ...(state === "away" ? [fault("backend-away", region, awayText(region, backend))] : []),
      ...(first === undefined ? [] : [notice("backend-differs", region, differing)]),
      ...(open ? [notice("open", region, exposure)] : []),
    ];
  });
}
