import { writeFileSync } from "node:fs";

import { roundTripMs, type RoundTripTimes } from "@meridian/fleet/wan";
import type { DoorsConfig, Member } from "@meridian/server/config";
import {
  defaultZones,
  formatTopology,
  type Topology,
  type TopologyNode,
  usualStorePorts,
  regionalRoot,
} from "@meridian/server/topology";

import { type PlacedBackend, settingsOf } from "./backends/placement.ts";
import type { PlatformDirectory } from "./directory.ts";
import type { DoorAddresses } from "./event.ts";
import { groupZonesOf, type PlannedNode } from "./picture.ts";
import type { PlatformCertificates } from "./platform-certificates.ts";

/** The doors of a node. */
interface PlacedDoors extends DoorAddresses {
  /** Whether the doors use `strictRoots` instead of the roots of the node's region. */
  readonly isStrict: boolean;
}

/** Roots of the doors that serve the same data in all regions. */
const strictRoots = { zookeeper: "/global", etcd: "/global/etcd" } as const;

/** A node with its addresses. */
export interface PlacedNode extends PlannedNode {
  readonly process: string;
  readonly address: string;
  /** host:port of the node's metrics endpoint. */
  readonly metrics?: string;
  /** Addresses for ZooKeeper and etcd clients. */
  readonly doors?: PlacedDoors;
  /** The host at which a node with `doors` also opens those of stores. */
  readonly storeHost?: string;
  /** The backend of the node's region. Set only in the regional tier. */
  readonly backend?: PlacedBackend | undefined;
  /** host:port for callers in other regions, by region. */
  readonly addressFrom: Readonly<Record<string, string>>;
}

/** Returns the contents of a platform's topology file. */
export function topologyOf(
  nodes: readonly PlacedNode[],
  control: string,
  directory: PlatformDirectory,
  certificates?: PlatformCertificates,
): Topology {
  return {
    control,
    ...(certificates === undefined ? {} : { tls: certificates.operator }),
    nodes: ranked(nodes).map(
      ({
        name,
        region,
        tier,
        role,
        group,
        memberOf,
        process,
        address,
        addressFrom,
      }): TopologyNode => ({
        name,
        region,
        tier,
        role,
        ...(group === undefined ? {} : { group }),
        ...(memberOf === undefined ? {} : { memberOf }),
        process,
        pidFile: directory.pid(name),
        address,
        addressFrom,
      }),
    ),
  };
}

/** Optional node features. */
export interface NodeExtras {
  readonly certificates?: PlatformCertificates | undefined;
  /** Address of an OTLP receiver for the traces of all operations. */
  readonly traces?: string | undefined;
}

/** Writes the topology file and every node's configuration, overwriting earlier ones. */
export function writeLayout(
  nodes: readonly PlacedNode[],
  control: string,
  times: RoundTripTimes,
  directory: PlatformDirectory,
  { certificates, traces }: NodeExtras = {},
): void {
  const configs = new ConfigWriter(nodes, times, directory, { certificates, traces });
  for (const node of nodes) {
    directory.prepare(node.name);
    writeFileSync(directory.config(node.name), configs.textOf(node));
  }
  const comment = "Written by `meridian dev` at every start: every node of the local platform.";
  const topology = topologyOf(nodes, control, directory, certificates);
  writeFileSync(directory.topology, formatTopology(topology, comment));
}

/** Smaller limits. All nodes share one disk, which would otherwise hold the defaults 33 times. */
const limits = { reserveBytes: 0, historyBytes: 16 * 1024 * 1024 };

/** Short enough to watch the lead return after `chaos restart`. */
const failback = { dwellMs: 10_000 };

/**
 * Generates configuration files in the JSON subset of YAML, which parses ten times faster. Text
 * common to all files is cached, because generating it delays startup.
 */
export class ConfigWriter {
  readonly #nodes: readonly PlacedNode[];
  readonly #times: RoundTripTimes;
  readonly #directory: PlatformDirectory;
  readonly #certificates: PlatformCertificates | undefined;
  readonly #traces: string | undefined;
  readonly #texts = new Map<string, string>();

  constructor(
    nodes: readonly PlacedNode[],
    times: RoundTripTimes,
    directory: PlatformDirectory,
    { certificates, traces }: NodeExtras = {},
  ) {
    this.#certificates = certificates;
    this.#traces = traces;
    this.#nodes = ranked(nodes);
    this.#times = times;
    this.#directory = directory;
  }

  /** Returns the text of a node's configuration file. */
  textOf({
    name,
    region,
    role,
    group,
    memberOf,
    tier,
    address,
    metrics,
    doors,
    storeHost: host,
    backend,
  }: PlacedNode): string {
    const stores = host && { ports: usualStorePorts, host, certificates: this.#directory.stores };
    const tokens = { secrets: this.#directory.tokens, issuingKey: this.#directory.issuingKey };
    const own = {
      node: name,
      region,
      role,
      ...(group === undefined ? {} : { group }),
      ...(memberOf === undefined ? {} : { memberOf, failback }),
      listen: address,
      advertise: address,
      ...(metrics === undefined ? {} : { metrics: { listen: metrics } }),
      ...(this.#traces === undefined ? {} : { traces: { endpoint: this.#traces, sample: 1 } }),
      ...(doors === undefined ? {} : { doors: { ...doorsOf(doors, region), ...stores } }),
      ...(backend === undefined ? {} : settingsOf(backend)),
      ...(this.#certificates === undefined
        ? {}
        : { tls: this.#certificates.filesOf(name), tokens }),
      ...(tier === "edge" ? {} : { data: this.#directory.data(name), limits }),
    };
    const parts = [
      inner(own),
      tier === "global"
        ? this.#shared(`group ${memberOf}`, () => ({ cluster: this.#group(memberOf) }))
        : "",
      tier === "regional"
        ? this.#shared(`cluster ${region}`, () => ({ cluster: this.#members(region) }))
        : "",
      this.#shared("global", () => ({ global: this.#group(), ...this.#groups() })),
      this.#shared(`regions ${region}`, () => ({ regions: this.#regionsFrom(region) })),
      this.#shared("edges", () => ({ edges: this.#edges() })),
    ];
    const head = "# Written by `meridian dev` at every start; changes are lost.";
    return `${head}\n{\n${parts.filter((part) => part !== "").join(",\n")}\n}\n`;
  }

  #shared(key: string, make: () => object): string {
    const known = this.#texts.get(key);
    if (known !== undefined) return known;
    const text = inner(make());
    this.#texts.set(key, text);
    return text;
  }

  /** Returns the members of a group, or else of the global tier. */
  #group(name?: string): readonly Member[] {
    return this.#nodes.filter((it) => it.tier === "global" && it.memberOf === name).map(entryOf);
  }

  /** Returns the keys that declare further groups and their zones, if there are any. */
  #groups(): object {
    const zones = Object.entries(groupZonesOf(this.#nodes)).map(([home, prefix]) => {
      return { prefix, consistency: "strict", home };
    });
    const groups = Object.fromEntries(zones.map(({ home }) => [home, this.#group(home)]));
    return zones.length === 0 ? {} : { groups, zones: [...defaultZones, ...zones] };
  }

  #members(region: string): readonly Member[] {
    return this.#nodes
      .filter((other) => other.tier === "regional" && other.region === region)
      .map(entryOf);
  }

  #edges(): readonly Member[] {
    return this.#nodes.filter(({ tier }) => tier === "edge").map(entryOf);
  }

  /** Returns the members of every regional cluster, nearest region first. */
  #regionsFrom(region: string): Readonly<Record<string, readonly Member[]>> {
    const distance = (to: string): number => roundTripMs(this.#times, region, to) ?? 0;
    const regional = this.#nodes.filter(({ tier }) => tier === "regional");
    const regions = [...new Set(regional.map((node) => node.region))];
    const byDistance = regions.toSorted((a, b) => distance(a) - distance(b));
    return Object.fromEntries(byDistance.map((each) => [each, this.#members(each)]));
  }
}

/** Voter groups campaign in list order. Without groups, the sites are in that order already. */
function ranked(nodes: readonly PlacedNode[]): readonly PlacedNode[] {
  if (nodes.every(({ memberOf }) => memberOf === undefined)) return nodes;
  const rankOf = ({ group = "" }: PlacedNode) => ["primary", "secondary", "witness"].indexOf(group);
  return nodes.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function doorsOf(doors: PlacedDoors, region: string): DoorsConfig {
  const doorOf = (system: keyof DoorAddresses) => {
    const root = doors.isStrict ? strictRoots[system] : regionalRoot(system, region);
    return { listen: doors[system], root };
  };
  return { zookeeper: doorOf("zookeeper"), etcd: doorOf("etcd") };
}

/** Serializes an object as JSON without the enclosing braces. */
function inner(value: object): string {
  return JSON.stringify(value, undefined, 2).slice(2, -2);
}

function entryOf({ name, region, role, group, address, addressFrom }: PlacedNode): Member {
  return {
    node: name,
    region,
    role,
    ...(group === undefined ? {} : { group }),
    address,
    addressFrom,
  };
}
