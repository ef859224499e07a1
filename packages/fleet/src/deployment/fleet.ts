import {
  ConfigError,
  InputError,
  nearest,
  parseAddress,
  parseYaml,
  plainValue,
  readText,
  type Remark,
} from "@meridian/input";
import { errorIn, readDocument } from "@meridian/input/document";
import {
  defaultZones,
  mayBeEmpty,
  type NodeConfig,
  parseNodeConfig,
  type PlatformNames,
  startFaults,
  storeFaults,
} from "@meridian/server/config";
import { clusterOf } from "@meridian/server/topology";

import { backupFaults } from "./backup/rules.ts";
import { doorWarnings } from "./door-warnings.ts";
import { type FleetDocument, fleetSchema, hasKnownNames, namesForm } from "./fleet-schema.ts";
import { filesOf } from "./footprint.ts";
import { type Fleet, type FleetNode, type Seat, seatsOf } from "./layout.ts";
import { nodeDocument } from "./node-document.ts";
import { misspeltPlaceholders, substituted, unknownPlaceholders } from "./placeholders.ts";
import { filled, isMap, originOf, settingsOf } from "./settings.ts";

export type { Fleet, FleetNode } from "./layout.ts";

/** Kubernetes cannot label the pods of a StatefulSet with a longer name. */
const setLengthMax = 52;

/**
 * Reads a fleet file.
 * @throws {ConfigError} listing every problem with its line.
 */
export function readFleet(file: string): Fleet {
  return parseFleet(file, readFleetText(file));
}

/**
 * Reads the text of a fleet file.
 * @throws {ConfigError} if it cannot be read.
 */
export function readFleetText(file: string): string {
  return readText(file, "; create one with `meridian fleet init`");
}

/** Like `readFleet`, but from text. */
export function parseFleet(file: string, text: string): Fleet {
  const fleet = parseNodes(file, text);
  const configs = fleet.nodes.map(({ name }) => nodeConfig(fleet, name));
  const faults = [...backupFaults(fleet, configs)];
  if (faults.length > 0) throw errorAt(fleet, faults);
  return fleet;
}

/** Like `parseFleet`, but without the rules of `backup`. */
export function parseNodes(file: string, text: string): Fleet {
  const misspelt = misspeltPlaceholders(plainValue(text) ?? parseYaml(file, text).value);
  if (misspelt.length > 0) throw errorAt({ file, text }, misspelt);
  const document = readDocument(file, text, fleetSchema, { substituted, mayBeEmpty });
  const nodes = seatsOf(document).map((seat) => nodeAt(document, seat));
  const fleet = { file, text, document, nodes };
  checkSets(fleet);
  checkNames(fleet);
  checkMirrors(fleet);
  const readsByCluster = new Map<string, string>();
  for (const node of nodes) {
    const config = nodeConfig(fleet, node.name);
    const odd = filesOf(config).find(({ path }) => !hasKnownNames(path));
    if (odd !== undefined) {
      throw refusal(fleet, node, odd.key, `expected ${namesForm}, found "${odd.path}"`);
    }
    checkBackends(fleet, node, config);
    if (node.role === "edge") continue;
    const { reads = "quorum" } = config;
    const cluster = clusterOf(node);
    if ((readsByCluster.get(cluster) ?? reads) !== reads) {
      const culprit = nodes.find((each) => each.name === config.cluster[0]?.node) ?? node;
      const message = `all members of cluster ${cluster} must have the same value`;
      throw refusal(fleet, config.reads === undefined ? culprit : node, "reads", message);
    }
    readsByCluster.set(cluster, reads);
  }
  return fleet;
}

/**
 * Refuses a backend at a strict root, which its region could never write. The zone at `/` does not
 * count: zones that were created later, such as those of stores, are not in the file.
 */
function checkBackends(fleet: Fleet, node: FleetNode, config: NodeConfig): void {
  const { backend = [], zones = defaultZones } = config;
  if (fleet.document.global === undefined) return;
  for (const { root = "" } of backend) {
    const around = zones.filter(({ prefix }) => `${root}/`.startsWith(`${prefix}/`));
    const [zone] = around.toSorted((a, b) => b.prefix.length - a.prefix.length);
    if (zone?.consistency !== "strict") continue;
    const message =
      `a backend needs a regional root, but ${root} is strict: give it the root of a store ` +
      `whose home is ${node.region}, and run \`meridian store move\` after the switch`;
    throw refusal(fleet, node, "backend", message);
  }
}

/** An error that names each store of the file that cannot be created, if there is one. */
export function impossibleStores(fleet: Fleet): ConfigError | undefined {
  const platformName = fleet.document.platform;
  const configs = fleet.nodes.map(({ name }) => ({ ...nodeConfig(fleet, name), platformName }));
  const faults = storeFaults(configs);
  const remarks = fleet.nodes.flatMap((node) =>
    faults
      .filter((fault) => fault.node === node.name)
      .map(({ store, message }) => ({ path: sourceOf(fleet, node, `stores.${store}`), message })),
  );
  return remarks.length === 0 ? undefined : errorAt(fleet, remarks);
}

/** Returns a line for each likely mistake in a valid fleet file, with its position. */
export function warningsOf(fleet: Fleet): readonly string[] {
  const configs = fleet.nodes.map(({ name }) => nodeConfig(fleet, name));
  const remarks = [...unknownPlaceholders(fleet.document), ...doorWarnings(configs)];
  const { groups, zones } = fleet.document;
  // A list without `/` was probably meant to add the zones of groups to the defaults.
  if (groups !== undefined && zones?.some(({ prefix }) => prefix === "/") === false) {
    const message =
      "replaces the default zones, such as /regions/{region} and /shared: list those that you " +
      "need, and { prefix: /, consistency: strict } for all other paths";
    remarks.push({ path: "zones", message });
  }
  return remarks.map((remark) => errorAt(fleet, [remark]).message);
}

/**
 * Returns one node's configuration, as `meridian server` runs it. Relative paths resolve against
 * `file`.
 * @throws {InputError} if the fleet has no such node.
 */
export function nodeConfig(fleet: Fleet, name: string, file: string = fleet.file): NodeConfig {
  const node = nodeNamed(fleet, name);
  try {
    return parseNodeConfig(file, JSON.stringify(nodeDocument(fleet, node)), namesOf(fleet));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw errorAt(fleet, remarksAt(fleet, node, error.problems));
  }
}

/**
 * Like `nodeConfig`, for a node that is to start on this machine.
 * @throws {ConfigError} at the line of each of its `startFaults`.
 */
export function startingConfig(fleet: Fleet, name: string): NodeConfig {
  const config = nodeConfig(fleet, name);
  const faults = remarksAt(fleet, nodeNamed(fleet, name), startFaults(config, "{region}"));
  if (faults.length > 0) throw errorAt(fleet, faults);
  return { ...config, platformName: fleet.document.platform };
}

/** The names of a fleet's platform and of its regions. */
export function namesOf({ document, nodes }: Fleet): PlatformNames {
  return { platform: document.platform, regions: [...new Set(nodes.map(({ region }) => region))] };
}

function nodeNamed({ file, nodes }: Fleet, name: string): FleetNode {
  const names = nodes.map((each) => each.name);
  const node = nodes[names.indexOf(name)];
  if (node === undefined) throw new InputError(`${file}: ${noSuch("node", name, names)}`);
  return node;
}

/** Moves remarks about a node's configuration to the keys of the fleet file that define it. */
export function remarksAt(
  fleet: Fleet,
  node: FleetNode,
  remarks: readonly Remark[],
): readonly Remark[] {
  return remarks.map(({ path, message }) => ({ path: sourceOf(fleet, node, path), message }));
}

/** Returns the hosts at which callers reach a node. Its certificate must list them. */
export function hostsOf(fleet: Fleet, node: FleetNode): readonly string[] {
  const { etcd, advertise } = nodeConfig(fleet, node.name).doors;
  const doors = [etcd?.advertise ?? "", advertise === undefined ? "" : `${advertise}:1`];
  const addresses = [node.address, ...Object.values(node.addressFrom ?? {}), ...doors];
  return [...new Set(addresses.flatMap((address) => parseAddress(address)?.host ?? []))];
}

/** Builds an error for a node's setting at `key`, located at its line in the fleet file. */
export function refusal(fleet: Fleet, node: FleetNode, key: string, message: string): ConfigError {
  return errorAt(fleet, [{ path: sourceOf(fleet, node, key), message }]);
}

/** Returns the dotted path in the fleet file that defines a value of a node's configuration. */
function sourceOf({ document }: Fleet, node: FleetNode, path: string): string {
  const settings = settingsOf(document, node);
  const [key = "", inner = ""] = path.split(/[.[]/);
  const { tls, listen, backend } = settings;
  const isAddress = key === "advertise" || (key === "listen" && listen === undefined);
  if (isAddress) return originOf(document, node, "address");
  const isDerived = key === "tls" && inner !== "" && !(isMap(tls) && inner in tls);
  if (isDerived && settings.certificates !== "off") return originOf(document, node, "certificates");
  const [member] =
    /^(?:cluster|global|edges|(?:regions|groups)\.[^[]+)\[\d+\]\.(?=address)/.exec(path) ?? [];
  if (member !== undefined) return originOf(document, node, path.slice(member.length));
  // The node's schema converts a single store to a list.
  return originOf(document, node, isMap(backend) ? path.replace(/^backend\[0\]/, "backend") : path);
}

/** Builds an error that names each remark once, at its line in the fleet file. */
export function errorAt(
  { file, text }: Pick<Fleet, "file" | "text">,
  remarks: readonly Remark[],
): ConfigError {
  return errorIn(file, text, remarks);
}

/** Refuses a group whose nodes would be named like others, as those of a group `edge` would. */
function checkSets(fleet: Fleet): void {
  for (const { set, memberOf } of fleet.nodes) {
    if (memberOf === undefined) continue;
    const isTaken = fleet.nodes.some((it) => it.set === set && it.memberOf !== memberOf);
    if (!isTaken && set.length <= setLengthMax) continue;
    const fault = isTaken ? "is taken" : `has more than ${setLengthMax} characters`;
    const message = `the name of its set ${set} ${fault}: rename the group`;
    throw errorAt(fleet, [{ path: `groups.${memberOf}`, message }]);
  }
}

function checkNames(fleet: Fleet): void {
  const { document, nodes } = fleet;
  const known = { node: nodes.map(({ name }) => name), set: nodes.map(({ set }) => set) };
  for (const kind of ["node", "set"] as const) {
    const unknown = Object.keys(document[`${kind}s`]).find((name) => !known[kind].includes(name));
    if (unknown === undefined) continue;
    const message = noSuch(kind, unknown, [...new Set(known[kind])]);
    throw errorAt(fleet, [{ path: `${kind}s.${unknown}`, message }]);
  }
}

/** Checks `limits.mirrorBytes`. Only edges inherit it, so it would be ignored without any edge. */
function checkMirrors(fleet: Fleet): void {
  const { document, nodes } = fleet;
  const places = [
    { prefix: "", limits: document["limits"], hasEdge: nodes.some(({ role }) => role === "edge") },
    ...Object.entries(document.regions).map(([region, plan]) => {
      return { prefix: `regions.${region}.`, limits: plan["limits"], hasEdge: plan.edges > 0 };
    }),
  ];
  for (const { prefix, limits, hasEdge } of places) {
    if (hasEdge || !isMap(limits) || !("mirrorBytes" in limits)) continue;
    const message = "applies only to edges, and none is defined here";
    throw errorAt(fleet, [{ path: `${prefix}limits.mirrorBytes`, message }]);
  }
}

function nodeAt(document: FleetDocument, seat: Seat): FleetNode {
  const { address = "", addressFrom, metrics } = filled(settingsOf(document, seat), seat);
  const listen = isMap(metrics) ? metrics["listen"] : undefined;
  return {
    ...seat,
    address,
    ...(addressFrom === undefined ? {} : { addressFrom }),
    ...(typeof listen === "string" ? { metrics: listen } : {}),
  };
}

function noSuch(kind: string, name: string, names: readonly string[]): string {
  const guess = nearest(name, names);
  const tail =
    guess === undefined ? `expected one of ${names.join(", ")}` : `did you mean ${guess}?`;
  return `unknown ${kind} ${name}; ${tail}`;
}
