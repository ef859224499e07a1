import { utf8Text } from "@meridian/merge";
import { RemoteTree, storeReportsForTenants } from "@meridian/serving";
import {
  hasDoors,
  isPrivate,
  parseQuotas,
  parseStores,
  type StoreRecord,
  storesPath,
} from "@meridian/tree";
import { type Encodable, type IStore, type IStoreFacts, MeridianError } from "@meridian/wire";
import { parseZones, quotasPath, zonesPath, type ZoneTable } from "@meridian/zones";
import { PlatformReports } from "../health/store-health.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import { faultAt, homesWithoutPort, type NodeDoors } from "./node-doors.ts";
import { measureStore } from "./store-messages.ts";
import { shownUses } from "./store-uses.ts";

/** Number of stores that a home is asked about at once. */
const measuredMax = 16;

/** The present table of stores, from the cluster that has it. */
export async function readStores(
  context: PlatformContext,
): Promise<{ readonly table: readonly StoreRecord[]; readonly version: number }> {
  return await readTable(context, storesPath, parseStores);
}

/** The present table of zones. This node's own may lack the latest change. */
export async function readZones(context: PlatformContext): Promise<ZoneTable> {
  return (await readTable(context, zonesPath, parseZones)).table;
}

/** Describes stores with their homes, quotas, figures, doors and health. */
export async function viewsOf(
  context: PlatformContext,
  records: readonly StoreRecord[],
  asking: Promise<readonly NodeDoors[]>,
  isForTenant: boolean,
): Promise<readonly Encodable<IStore>[]> {
  const [zones, { table: quotas }] = await Promise.all([
    readZones(context),
    readTable(context, quotasPath, parseQuotas),
  ]);
  const homeOf = (root: string): string => zones.ownership(root).cluster ?? "";
  const [figures, nodes] = await Promise.all([measureAll(context, records, homeOf), asking]);
  const open = nodes.flatMap(({ doors }) => doors?.doors ?? []);
  const uses = shownUses(nodes);
  const reports = new PlatformReports(
    nodes.map(({ node, doors }) => {
      const reported =
        doors?.stores && (isForTenant ? storeReportsForTenants(doors.stores) : doors.stores);
      return { node, isSilent: doors === undefined, reports: reported };
    }),
  );
  return records.map((record) => {
    const { root, name, state, creation } = record;
    const home = homeOf(root);
    const facts = figures.get(root);
    const { moving, strictReads = "owner" } = zones.ownership(root).zone;
    const own = hasDoors(record) ? open.filter(({ store }) => store === name) : [];
    const doorFaults = hasDoors(record) ? nodes.flatMap((it) => faultAt(it, record) ?? []) : [];
    const activity = facts?.isSwitching === true ? "restoring" : moving && "moving";
    return {
      ...record,
      state: state === "serving" ? (activity ?? state) : state,
      allowAll: !isPrivate(record),
      home,
      strictReads,
      quotaBytes: creation?.quotaBytes || quotas.find(({ path }) => path === root)?.bytesMax,
      facts,
      health: hasDoors(record) ? reports.healthOf({ ...record, home }) : undefined,
      uses: uses.get(name),
      endpoints: own.map(({ address }) => address),
      hasTls: own.some(({ hasTls }) => hasTls),
      homesWithoutDoor: homesWithoutPort(context.topology(), nodes, record.port),
      faults: [...faultsOfHome(record, home, facts), ...doorFaults],
    };
  });
}

function faultsOfHome({ name }: StoreRecord, home: string, facts?: IStoreFacts): readonly string[] {
  if (facts === undefined)
    return [`${home}: not responding or without a leader; its stores may be down`];
  if (!facts.isTorn) return [];
  return [
    `${home}: store ${name} has only part of a restore: run \`meridian store restore\` again`,
  ];
}

/** The figures of stores, by root. A silent home is not asked about its other stores. */
async function measureAll(
  context: PlatformContext,
  records: readonly StoreRecord[],
  homeOf: (root: string) => string,
): Promise<ReadonlyMap<string, IStoreFacts>> {
  const figures = new Map<string, IStoreFacts>();
  const roots = records.map(({ root }) => root);
  const asked = [...new Set(roots.map(homeOf))].flatMap((home) => {
    const left = roots.filter((root) => homeOf(root) === home).values();
    return Array.from({ length: measuredMax }, async () => {
      for (const root of left) {
        const facts = await measureStore(context, home, { root, withPaths: false });
        if (facts === undefined) return;
        figures.set(root, facts);
      }
    });
  });
  await Promise.all(asked);
  return figures;
}

async function readTable<Table extends object>(
  { others, member }: PlatformContext,
  path: string,
  parse: (text: string) => Table | string,
): Promise<{ readonly table: Table; readonly version: number }> {
  const { cluster = "" } = member.tree.ownership(path);
  const node = await new RemoteTree(others, cluster).read(path);
  const table = parse(node ? utf8Text(node.data) : "[]");
  if (typeof table !== "string") return { table, version: node?.stat?.version ?? 0 };
  throw new MeridianError("UNSUPPORTED", `${table}: upgrade ${member.place.node}`);
}
