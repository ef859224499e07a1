import type { NodeRecord } from "@meridian/backup";
import type { Meridian, ZoneSettings } from "@meridian/client";
import {
  accessPath,
  type AccessRule,
  parseAccess,
  parseQuotas,
  quotasPath,
  unmatchedCallerRegion,
  unmatchedIdentity,
} from "@meridian/tree";
import { unlessMissing } from "@meridian/wire";
import {
  componentsOf,
  expandPrefix,
  parseZones,
  regionTemplate,
  settingsAt,
  strayTemplates,
  unmatchedHome,
  unmatchedPath,
  unmatchedRegion,
  zonesPath,
  type ZoneTable,
} from "@meridian/zones";
import type { Unrestored } from "./table.ts";

// A backup may have entries that the servers keep, but refuse as new ones. They must not keep the
// rest of their table from being restored.

/** The regions of the running platform. */
type Regions = Pick<Meridian["regions"], "names" | "sites">;

/** Whether an entry stays, given the reason why it matches nothing, if there is one. */
type Keeps = (fault: string | undefined) => boolean;

/**
 * Returns a backup's zones without the names that match nothing. A stray template that the platform
 * lacks becomes a zone for each region, and for each name among `paths`, with the same policy.
 */
export function acceptedZones(
  saved: readonly ZoneSettings[],
  [then, now]: readonly [ZoneTable, ZoneTable],
  paths: readonly string[],
  { names, sites }: Regions,
): readonly ZoneSettings[] {
  const strays = new Set(strayTemplates(then, names).map(({ prefix }) => prefix));
  return saved.flatMap((zone) => {
    const { prefix, replicate } = zone;
    if (now.ownership(prefix).zone.prefix === prefix) return zone;
    if (unmatchedPath(prefix, { templates: true }) !== undefined) return [];
    const isKnown = (name: string) => name === regionTemplate || !unmatchedRegion(name, sites);
    const mirrors = typeof replicate === "object" ? replicate.filter(isKnown) : undefined;
    const known: ZoneSettings = {
      ...zone,
      ...(mirrors && { replicate: mirrors.length === 0 ? "none" : mirrors }),
    };
    if (!strays.has(prefix)) return known;
    const rootOf = (path: string) => path.split("/", componentsOf(prefix) + 1).join("/");
    const roots = new Set([...expandPrefix(prefix, names), ...paths.map(rootOf)]);
    return [...roots]
      .filter((root) => then.ownership(root).zone.prefix === prefix)
      .map((root) => ({ ...(settingsAt([known], root) ?? known), prefix: root }));
  });
}

/** Leaves the quotas and rules that match nothing out of a backup's tables, and names them. */
export async function withAcceptedEntries(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<Unrestored & { readonly nodes: readonly NodeRecord[] }> {
  const unrestored: Unrestored["unrestored"][number][] = [];
  const replaced = new Map<NodeRecord, NodeRecord>();
  for (const node of nodes.filter(({ path }) => path === accessPath || path === quotasPath)) {
    const { path, data = "" } = node;
    const text = Buffer.from(data, "base64").toString();
    const zones = parseZones((await meridian.get(zonesPath, { consistency: "eventual" })).text);
    if (typeof zones === "string") continue;
    const faults = new Set<string>();
    const keeps: Keeps = (fault) => fault === undefined || !faults.add(fault);
    const accepted = path === accessPath ? acceptedRules : acceptedQuotas;
    const table = accepted(text, zones, meridian.regions, keeps);
    if (faults.size === 0) continue;
    const present = await meridian.get(path, { consistency: "strict" }).catch(unlessMissing);
    if (present?.text === text) continue;
    replaced.set(node, { ...node, data: Buffer.from(JSON.stringify(table)).toString("base64") });
    unrestored.push(...[...faults].map((it) => ({ path, reason: `left out an entry: ${it}` })));
  }
  return { nodes: nodes.map((node) => replaced.get(node) ?? node), unrestored };
}

function acceptedQuotas(text: string, zones: ZoneTable, { names }: Regions, keeps: Keeps): unknown {
  const quotas = parseQuotas(text);
  if (typeof quotas === "string") return undefined;
  return quotas.filter(({ path, template = false }) => {
    return keeps(unmatchedPath(path, { templates: template }) ?? unmatchedHome(path, zones, names));
  });
}

function acceptedRules(text: string, zones: ZoneTable, known: Regions, keeps: Keeps): unknown {
  const table = parseAccess(text);
  if (typeof table === "string") return undefined;
  const regions = table.forced ? undefined : known.sites;
  const isCaller = (it: string) => keeps(unmatchedIdentity(it, { wildcards: true, regions }));
  const isPath = (path: string, templates: boolean) =>
    keeps(unmatchedPath(path, { templates }) ?? unmatchedHome(path, zones, known.names));
  const acceptedRule = (rule: AccessRule): readonly AccessRule[] => {
    const from = rule.regions?.filter((it) => keeps(unmatchedCallerRegion(it, regions)));
    if (from?.length === 0 || !isPath(rule.prefix, rule.template === true)) return [];
    return [{ ...rule, ...(from && { regions: from }) }];
  };
  return {
    ...table,
    roles: mapValues(table.roles, (rules) => rules.flatMap(acceptedRule)),
    groups: table.groups && mapValues(table.groups, (members) => members.filter(isCaller)),
    bindings: table.bindings.map(({ role, to }) => ({ role, to: to.filter(isCaller) })),
    audit: table.audit?.filter((path) => isPath(path, true)),
  };
}

function mapValues<T>(record: Readonly<Record<string, T>>, map: (value: T) => T): object {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));
}
