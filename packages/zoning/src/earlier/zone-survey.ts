import { unfitData } from "@meridian/merge";
import { type OperationOptions, unlessMissing } from "@meridian/wire";
import {
  conflictOf,
  covers,
  expandPrefix,
  globalCluster,
  settingsAt,
  type ZoneSettings,
  zonesWith,
} from "@meridian/zones";
import type { PlatformAccess, Reading, TreeAccess } from "../access.ts";
import type { Misfit, ZonePlan } from "../zone-plan.ts";

/** The subtree to scan and the check to apply. */
interface Survey {
  readonly prefix: string;
  /** Nested zones, whose data is skipped. */
  readonly inner: readonly { readonly prefix: string }[];
  /** Returns why data is incompatible, or undefined if it is compatible. */
  readonly refuse: (data: Uint8Array) => string | undefined;
  readonly options: Reading;
}

/** Maximum number of misfits in a plan. */
const incompatibleMax = 10;
const nodesMax = 100_000;

const unmoved =
  "existing data would not move: move the zone instead, or create it before writing data";

/** Adds to a plan what the client finds in the data, for servers that may not look themselves. */
export async function surveyed(
  { client, directory }: PlatformAccess,
  zones: readonly ZoneSettings[],
  plan: ZonePlan,
  options: OperationOptions,
): Promise<ZonePlan> {
  const { prefix, after } = plan;
  const next = zonesWith(zones, prefix, after);
  const checked = await Promise.all(
    expandPrefix(prefix, directory.regions).map((root) => {
      const inner = zones.filter((zone) => zone.prefix !== prefix && covers(root, zone.prefix));
      return check(client, root, inner, [settingsAt(zones, root), settingsAt(next, root)], options);
    }),
  );
  const nodes = checked.reduce((sum, root) => sum + root.nodes, 0);
  const misfits = checked.flatMap((root) => root.misfits).slice(0, incompatibleMax);
  return { ...plan, nodes, misfits };
}

/** Checks whether the data of a zone is compatible with another policy. */
async function check(
  client: TreeAccess,
  prefix: string,
  inner: readonly ZoneSettings[],
  [before, after]: readonly (ZoneSettings | undefined)[],
  options: OperationOptions,
): Promise<Pick<ZonePlan, "nodes" | "misfits">> {
  const conflict = conflictOf(after);
  const isMoved =
    before?.consistency !== after?.consistency ||
    (before?.home || globalCluster) !== (after?.home || globalCluster);
  const isTyped = conflict === "counter" || conflict === "set" || conflict === "map";
  if (!isMoved && !isTyped) return { nodes: 0, misfits: [] };
  const refuse = (data: Uint8Array): string | undefined => {
    return isMoved || conflict === undefined ? unmoved : unfitData(conflict, data);
  };
  const consistency = before?.consistency === "eventual" ? "regional" : "strict";
  const newest = { ...options, consistency } as const;
  return await survey(client, { prefix, inner, refuse, options: newest });
}

/** Scans the nodes of a zone, stopping after 100,000 nodes or ten incompatible ones. */
async function survey(
  client: TreeAccess,
  { prefix, inner, refuse, options }: Survey,
): Promise<{ readonly nodes: number; readonly misfits: readonly Misfit[] }> {
  const isOutside = (path: string): boolean => {
    return inner.some((zone) => covers(zone.prefix, path) || covers(path, zone.prefix));
  };
  const root = await dataOf(client, prefix, options);
  const reasonOfRoot = root && refuse(root);
  const misfits: Misfit[] = [];
  if (reasonOfRoot !== undefined) misfits.push({ path: prefix, reason: reasonOfRoot });
  let nodes = root === undefined ? 0 : 1;
  const open = [prefix];
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    for (const { name, data = new Uint8Array(0) } of await childrenOf(client, path, options)) {
      const child = path === "/" ? `/${name}` : `${path}/${name}`;
      if (isOutside(child)) continue;
      nodes += 1;
      open.push(child);
      const reason = refuse(data);
      if (reason !== undefined) misfits.push({ path: child, reason });
      if (misfits.length >= incompatibleMax || nodes >= nodesMax) return { nodes, misfits };
    }
  }
  return { nodes, misfits };
}

/** Reads the data of the zone's root node. Undefined unless it has data, or a session owns it. */
async function dataOf(
  client: TreeAccess,
  path: string,
  options: Reading,
): Promise<Uint8Array | undefined> {
  const node = await client.get(path, options).catch(unlessMissing);
  if (node === undefined) return undefined;
  return node.data.byteLength > 0 || node.stat.ephemeralOwner !== 0 ? node.data : undefined;
}

async function childrenOf(
  client: TreeAccess,
  path: string,
  options: Reading,
): Promise<readonly { readonly name: string; readonly data: Uint8Array | undefined }[]> {
  const list = await client.children(path, { ...options, withData: true }).catch(unlessMissing);
  return list?.children ?? [];
}
