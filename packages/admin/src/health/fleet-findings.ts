import type { StoreHealth } from "@meridian/control/health";
import type { IBackupStatus } from "@meridian/wire";
import { backendRoots } from "../backend-roots.ts";
import type { FleetStatus } from "../fleet-status.ts";
import { backupFindings, plainBackups } from "./backup-health.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import {
  durationText,
  fault,
  type Finding,
  type FindingKind,
  findingsOf,
  notice,
} from "./finding.ts";
import { type MirrorHealth, speakerOf } from "./mirror-health.ts";
import { type NodeHealth, silenceOf } from "./node-health.ts";
import { openNodes } from "./open-nodes.ts";
import { openZones } from "./open-zones.ts";
import { ownHealth } from "./own-health.ts";
import { outdatedNodes } from "./releases.ts";
import { openStores, repeatedAlarms, storeFindings } from "./store-findings.ts";
import type { ZoneHealth } from "./zone-health.ts";

/** The judged parts of a platform. */
interface Parts {
  readonly nodes: readonly NodeHealth[];
  readonly clusters: readonly ClusterHealth[];
  readonly mirrors: readonly MirrorHealth[];
  readonly zones: readonly ZoneHealth[] | undefined;
  readonly backups?: IBackupStatus;
  readonly stores?: readonly StoreHealth[];
}

/** The kinds that a region's leader reports for the whole region. */
const regionKinds: readonly FindingKind[] = ["cut-off", "backend-away", "backend-differs", "open"];

/** Lists what is wrong or not known, most severe first. Omits what follows from another finding. */
export function fleetFindings(fleet: FleetStatus, parts: Parts): readonly Finding[] {
  const { nodes, clusters, zones = [], stores = [] } = parts;
  const repeated = repeatedAlarms(fleet, stores);
  const regions = silentRegions(fleet, nodes);
  const isTold = (name: string | undefined) => regions.some(({ subject }) => subject === name);
  const ofNodes = nodes.flatMap(({ findings }, at) => {
    return isTold(fleet.nodes[at]?.region) ? [] : findings;
  });
  // In a platform of one cluster, the cluster's finding says all about its zones.
  const ofZones = zones.filter(({ isStranded, owner, verdict }) => {
    if (isStranded) return clusters.length > 1;
    const isOwnerWell = clusters.every((it) => it.verdict === "good" || it.name !== owner);
    return (
      verdict === "bad" &&
      isOwnerWell &&
      (owner !== "" || clusters.some((it) => it.verdict === "good"))
    );
  });
  // Without a global leader, every region believes that it is cut off.
  const global = clusters.find(({ name }) => name === "global");
  const isGlobalOut = global?.state === "leaderless" || global?.state === "down";
  const kinds = regionKinds.filter((kind) => kind !== "cut-off" || !isGlobalOut);
  const all = [
    ...outdatedNodes(fleet),
    ...regions,
    ...clusters.flatMap((it) => (isTold(it.name) ? [] : findingsOf("writes", it.name, it))),
    ...ofZones.flatMap((zone) => findingsOf("zone", zone.prefix, zone)),
    ...ofNodes.filter(({ kind, text }) => kind === "alarm" && !repeated.has(text)),
    ...storeFindings(stores),
    ...openStores(fleet, stores),
    ...otherPlatforms(fleet),
    ...clusters.flatMap((cluster) => {
      const status = speakerOf(cluster, fleet);
      const findings = status === undefined ? [] : ownHealth(status).findings;
      return findings.filter(({ kind }) => kinds.includes(kind));
    }),
    ...staleMirrors(parts),
    ...absentRegions(fleet),
    ...ofNodes.filter(({ kind }) => kind !== "alarm"),
    ...(parts.backups === undefined ? [] : backupFindings(parts.backups)),
    ...(parts.backups === undefined ? [] : plainBackups(parts.backups, fleet)),
    ...movedAuthorities(fleet),
    ...openZones(fleet),
    ...upgrades(fleet),
    ...openNodes(fleet),
  ];
  // A zone repeats the sentence of a backend that is away.
  const once = all.filter(({ text }, at) => all.findLastIndex((it) => it.text === text) === at);
  return once.toSorted((a, b) => Number(a.isNotice) - Number(b.isNotice));
}

/** The regions that have several nodes, none of which responds. */
function silentRegions(fleet: FleetStatus, nodes: readonly NodeHealth[]): readonly Finding[] {
  return [...new Set(fleet.nodes.map(({ region }) => region))].flatMap((region) => {
    const own = fleet.nodes.filter((node) => node.region === region);
    if (own.length < 2 || own.some(({ status }) => status !== undefined)) return [];
    const isDown = nodes.every(({ presence }, at) => {
      return presence === "down" || fleet.nodes[at]?.region !== region;
    });
    const reasons = [...new Set(own.map(silenceOf))];
    const why = reasons.length === 1 ? `: ${reasons.join("")}` : "";
    const state = isDown ? `${region} is down` : `the state of ${region} is not known`;
    const reason = `${state}: none of its ${own.length} nodes is responding${why}`;
    return findingsOf("region-silent", region, { verdict: isDown ? "bad" : "unknown", reason });
  });
}

/**
 * The mirrors that are stale or being copied, except those whose holder or origin has a finding
 * that explains it. Several stale mirrors in one region, or of one origin, are one finding.
 */
function staleMirrors({ mirrors, clusters }: Parts): readonly Finding[] {
  const explained = clusters.filter(({ isLost, state }) => isLost || state === "leaderless");
  const bad = mirrors.filter(({ verdict, origin, region }) => {
    return verdict === "bad" && !explained.some(({ name }) => name === origin || name === region);
  });
  const stale = bad.filter(({ isCopying }) => !isCopying);
  const groups = Map.groupBy(stale, (mirror) => {
    const isAmong = stale.some((other) => other !== mirror && other.region === mirror.region);
    return isAmong ? `in ${mirror.region}` : `of ${mirror.origin}`;
  });
  return [
    ...[...groups.values()].flatMap(staleGroup),
    ...bad.flatMap((it) => (it.isCopying ? findingsOf("copying", it.region, it) : [])),
  ];
}

function staleGroup(group: readonly MirrorHealth[]): readonly Finding[] {
  const [first] = group;
  if (first === undefined) return [];
  if (group.length === 1) return findingsOf("mirror-stale", first.region, first);
  const names = (key: "origin" | "region") => [...new Set(group.map((it) => it[key]))].join(", ");
  const oldestMs = Math.max(...group.map(({ ageMs }) => ageMs ?? Infinity));
  const age = oldestMs === Infinity ? "stale or missing" : `up to ${durationText(oldestMs)} old`;
  const text = `the mirrors of ${names("origin")} in ${names("region")} are ${age}`;
  const isOneHolder = names("region") === first.region;
  return [fault("mirror-stale", isOneHolder ? first.region : first.origin, text)];
}

/** Nodes that respond at this platform's addresses but belong to another platform. */
function otherPlatforms({ nodes }: FleetStatus): readonly Finding[] {
  const known = nodes.flatMap(({ node, status }) => {
    return status === undefined || status.platform === "" ? [] : [{ node, id: status.platform }];
  });
  const countOf = (wanted: string): number => known.filter(({ id }) => id === wanted).length;
  const ids = [...new Set(known.map(({ id }) => id))].sort((a, b) => countOf(b) - countOf(a));
  return known
    .filter(({ id }) => id !== ids[0])
    .map(({ node, id }) =>
      fault("other-platform", node, `${node} belongs to another platform (${id})`),
    );
}

/** The regions that were disconnected for so long that the others no longer wait for them. */
function absentRegions({ nodes }: FleetStatus): readonly Finding[] {
  const sentence =
    "was disconnected for too long and will resync the eventual zones when it returns";
  const regions = new Set(nodes.flatMap(({ status }) => status?.away ?? []));
  return [...regions].map((region) => fault("absent", region, `${region} ${sentence}`));
}

/** The roots whose authority is not the preferred store. */
function movedAuthorities(fleet: FleetStatus): readonly Finding[] {
  return backendRoots(fleet).flatMap(({ region, root, authority, successor }) => {
    const text = `${authority} is the primary backend for ${root} instead of ${successor}`;
    return successor === "" ? [] : [notice("authority-moved", region, text)];
  });
}

/** The upgrades that are not finalized. Each leader reports the members that block finalization. */
function upgrades({ nodes, clusters }: FleetStatus): readonly Finding[] {
  return Object.keys(clusters).flatMap((name) => {
    const members = nodes.flatMap(({ status }) => (status?.cluster === name ? [status] : []));
    if (members.every(({ lacking }) => lacking.length === 0)) return [];
    // A leader also lists a member whose version it does not know.
    const silent = clusters[name]?.members.flatMap((it) => (it.isReachable ? [] : it.node)) ?? [];
    const lagging = members.flatMap(({ laggingMembers }) => laggingMembers);
    const late = lagging.filter((node) => !silent.includes(node)).join(", ");
    if (late === "" && silent.length > 0) {
      const text = `the upgrade of ${name} is not finalized, and not all members are responding`;
      return [notice("upgrade", name, text)];
    }
    const until = late === "" ? "all members are" : `${late} is`;
    const text =
      late === "" && new Set(members.map(({ version }) => version)).size === 1
        ? `the upgrade of ${name} is not finalized: run \`meridian fleet finalize\``
        : `${name} runs mixed versions: it cannot be finalized until ${until} upgraded`;
    return [notice("upgrade", name, text)];
  });
}
