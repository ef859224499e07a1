import { backendRoots } from "../backend-roots.ts";
import type { FleetStatus } from "../fleet-status.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import { fault, type Finding, type FindingKind, findingsOf, notice } from "./finding.ts";
import { type MirrorHealth, speakerOf } from "./mirror-health.ts";
import { type NodeHealth, silenceOf } from "./node-health.ts";
import { ownHealth } from "./own-health.ts";
import type { ZoneHealth } from "./zone-health.ts";

/** The judged parts of a platform. */
interface Parts {
  readonly nodes: readonly NodeHealth[];
  readonly clusters: readonly ClusterHealth[];
  readonly mirrors: readonly MirrorHealth[];
  readonly zones: readonly ZoneHealth[] | undefined;
}

/** The kinds that a region's leader reports for the whole region. */
const regionKinds: readonly FindingKind[] = ["cut-off", "backend-away", "backend-differs"];

/** Lists what is wrong or not known, most severe first. Omits what follows from another finding. */
export function fleetFindings(fleet: FleetStatus, parts: Parts): readonly Finding[] {
  const { nodes, clusters, zones = [] } = parts;
  const regions = silentRegions(fleet, nodes);
  const isTold = (name: string | undefined) => regions.some(({ subject }) => subject === name);
  const ofNodes = nodes.flatMap(({ findings }, at) => {
    return isTold(fleet.nodes[at]?.region) ? [] : findings;
  });
  const isWritable = (owner: string) =>
    clusters.some((it) => it.name === owner && it.reason === "");
  const all = [
    ...regions,
    ...clusters.flatMap((it) => (isTold(it.name) ? [] : findingsOf("writes", it.name, it))),
    ...zones
      .filter(
        ({ isStranded, owner, verdict }) => isStranded || (verdict === "bad" && isWritable(owner)),
      )
      .flatMap((zone) => findingsOf("zone", zone.prefix, zone)),
    ...ofNodes.filter(({ kind }) => kind === "alarm"),
    ...otherPlatforms(fleet),
    ...clusters.flatMap((cluster) => {
      const status = speakerOf(cluster, fleet);
      const findings = status === undefined ? [] : ownHealth(status).findings;
      return findings.filter(({ kind }) => regionKinds.includes(kind));
    }),
    ...staleMirrors(parts),
    ...absentRegions(fleet),
    ...ofNodes.filter(({ kind }) => kind !== "alarm"),
    ...movedAuthorities(fleet),
    ...upgrades(fleet),
  ];
  return all.toSorted((a, b) => Number(a.isNotice) - Number(b.isNotice));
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

/** The stale mirrors, except those whose holder or origin has a finding that explains it. */
function staleMirrors({ mirrors, clusters }: Parts): readonly Finding[] {
  const explained = clusters.filter(({ isLost, state }) => isLost || state === "leaderless");
  return mirrors.flatMap((mirror) => {
    const isExplained = explained.some(({ name }) => [mirror.origin, mirror.region].includes(name));
    if (mirror.verdict !== "bad" || isExplained) return [];
    return findingsOf("mirror-stale", mirror.region, mirror);
  });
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
    const text = `${authority} is the authority for ${root} instead of ${successor}`;
    return successor === "" ? [] : [notice("authority-moved", region, text)];
  });
}

/** The upgrades that are not finalized. Each leader reports the members that block finalization. */
function upgrades({ nodes, clusters }: FleetStatus): readonly Finding[] {
  return Object.keys(clusters).flatMap((name) => {
    const members = nodes.flatMap(({ status }) => (status?.cluster === name ? [status] : []));
    if (members.every(({ lacking }) => lacking.length === 0)) return [];
    const late = members.flatMap(({ laggingMembers }) => laggingMembers).join(", ");
    const until = late === "" ? "all members are" : `${late} is`;
    const text =
      late === "" && new Set(members.map(({ version }) => version)).size === 1
        ? `the upgrade of ${name} is not finalized: run \`meridian fleet finalize\``
        : `${name} runs mixed versions: it cannot be finalized until ${until} upgraded`;
    return [notice("upgrade", name, text)];
  });
}
