import { parseAddress } from "@meridian/input";
import {
  faultOfStore,
  globalCluster,
  isWithin,
  parseZones,
  storesPath,
  unmatchedInStore,
  type ZoneTable,
} from "@meridian/tree";

import { defaultZones, hasGlobalTier, zonesOwnedBy } from "./default-zones.ts";
import { doorSystems, regionalRoot } from "./door-roots.ts";
import type { NodeConfig } from "./node-config.ts";
import { allowsPort } from "./port-range.ts";
import { clusterOf } from "./role.ts";
import { type DesiredStore, desiredStores } from "./desired-store.ts";

/** Why a store in a node's configuration cannot be created. */
export interface StoreFault {
  readonly node: string;
  readonly store: string;
  readonly message: string;
}

/**
 * Finds the stores that a platform of these nodes cannot create, each with its first cause. That is
 * no rule of the schema: a node starts without such a store, and logs the cause.
 */
export function storeFaults(nodes: readonly NodeConfig[]): readonly StoreFault[] {
  const faults = new Map<string, StoreFault>();
  const regions = [...new Set(nodes.flatMap((it) => [it.region, ...Object.keys(it.regions)]))];
  const distinct = new Map(nodes.toReversed().map((it) => [JSON.stringify(it.stores), it]));
  for (const config of distinct.values()) {
    const specs = desiredStores(config.stores);
    const zones = zonesOf(config);
    for (const [at, spec] of specs.entries()) {
      const { home: _home, quotaBytes: _quota, strictReads: _reads, ...rest } = spec;
      const { allowAll: _all, ...given } = rest;
      const isOff = Object.keys(spec.autoCompaction ?? {}).length === 0;
      const record = isOff ? { ...given, autoCompaction: undefined } : given;
      const message =
        faultOfStore(record, specs.slice(0, at)) ??
        unmatchedInStore(spec, { platform: config.platformName, regions }) ??
        faultOfHome(spec, config) ??
        faultOfRoot(spec, nodes, zones) ??
        faultOfNodes(spec, nodes, zones);
      if (message) faults.set(spec.name, { node: config.node, store: spec.name, message });
    }
  }
  return [...faults.values()];
}

/** The first home of a store in a node's file. Undefined if its root is in an eventual zone. */
export function homeOfStore({ home, root }: DesiredStore, config: NodeConfig): string | undefined {
  return home ?? zonesOf(config).ownership(root).cluster;
}

function zonesOf(config: NodeConfig): ZoneTable {
  const { zones = hasGlobalTier(config) ? defaultZones : zonesOwnedBy(config.region) } = config;
  const table = parseZones(JSON.stringify(zones));
  if (typeof table === "string") throw new Error(`the schema has accepted wrong zones: ${table}`);
  return table;
}

function faultOfHome(spec: DesiredStore, config: NodeConfig): string | undefined {
  const { root, strictReads } = spec;
  const home = homeOfStore(spec, config);
  if (home === undefined)
    return `${root} is in an eventual zone, which has no home: name a home or another root`;
  const regions = Object.keys(config.regions);
  const groups = hasGlobalTier(config) ? [globalCluster, ...Object.keys(config.groups ?? {})] : [];
  const homes = [...groups, ...regions];
  if (!homes.includes(home))
    return `its home ${home} is no regional cluster or group: choose from ${homes.join(", ")}`;
  if (strictReads !== "local" || !regions.includes(home)) return undefined;
  return "local strict reads require a home that is a group or `global`";
}

function faultOfRoot(
  { root, protocol }: DesiredStore,
  nodes: readonly NodeConfig[],
  { zones }: ZoneTable,
): string | undefined {
  for (const { node, region, doors } of nodes) {
    const inner = zones
      .map(({ prefix }) => prefix.replace("{region}", region))
      .find((prefix) => prefix !== root && isWithin(prefix, root));
    if (inner !== undefined) return `${root} contains the zone ${inner}: choose another root`;
    for (const system of doorSystems.filter((it) => doors[it])) {
      const other = doors[system]?.root ?? regionalRoot(system, region);
      if (other === root && system === protocol) continue;
      if (isWithin(root, other) || isWithin(other, root))
        return `${root} overlaps ${other}, the root of the ${system} door of ${node}`;
    }
  }
  return undefined;
}

function faultOfNodes(
  spec: DesiredStore,
  nodes: readonly NodeConfig[],
  zones: ZoneTable,
): string | undefined {
  const { cluster } = zones.ownership(storesPath);
  const creators = nodes.filter((it) => it.role.endsWith("voter") && clusterOf(it) === cluster);
  if (!creators.some(({ stores = {} }) => Object.hasOwn(stores, spec.name)))
    return `only the voters of ${cluster} create stores: move it to the top of the file`;
  const hosts = nodes.filter(({ doors }) => allowsPort(doors, spec.port));
  if (hosts.length > 0) return hosts.map((host) => faultOfDoor(spec, host)).find(Boolean);
  const ranges = [...new Set(nodes.flatMap(({ doors }) => doors.ports ?? []))].join(", ");
  if (ranges === "") return "no node allows ports for stores: set `doors.ports`";
  return `no node allows port ${spec.port}; \`doors.ports\` allows ${ranges}`;
}

function faultOfDoor(spec: DesiredStore, config: NodeConfig): string | undefined {
  const { node, tls, doors, metrics, listen } = config;
  const { port, allow, ownTls, sasl } = spec;
  if ((ownTls || sasl) && doors.certificates === undefined)
    return `\`${ownTls ? "ownTls" : "sasl"}\` needs \`doors.certificates\`, which ${node} lacks`;
  if (allow && !ownTls && typeof tls !== "object")
    return `\`allow\` needs TLS, which ${node} lacks: give it certificates, or set \`ownTls\``;
  const own = doors.host ?? parseAddress(listen)?.host;
  const taken = [config, metrics, doors.etcd, doors.zookeeper].find((other) => {
    const { host, port: used } = parseAddress(other?.listen ?? "") ?? {};
    const isShared = host === own || [host, own].some((it) => it === "0.0.0.0" || it === "::");
    return used === port && isShared;
  });
  return taken && `${node} listens on ${taken.listen} already: choose another port`;
}
