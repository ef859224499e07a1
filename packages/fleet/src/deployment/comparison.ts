import {
  type NodeConfig,
  settingDigests,
  desiredStores,
  unappliedStores,
  unappliedZones,
} from "@meridian/server/config";
import { baseName } from "@meridian/server/topology";
import type { IDoorsResponse, IStore, ITopologyResponse } from "@meridian/wire";
import { shell } from "@meridian/zones";

import { type Difference, differences } from "./differences.ts";
import { type Fleet, nodeConfig } from "./fleet.ts";

type RunningNode = ITopologyResponse["nodes"][number];
type NodeReport = Pick<IDoorsResponse, "platformName" | "settingDigests">;

/** A running platform. A question that fails yields its cause. */
export interface RunningPlatform extends Pick<ITopologyResponse, "nodes" | "zones"> {
  settingsOf(node: RunningNode): Promise<NodeReport | string>;
  /** All stores, also removed ones that keep their data. */
  stores(): Promise<readonly IStore[] | string>;
}

/** Where a platform differs from its fleet file. All but `differences` are sentences. */
export interface Comparison {
  readonly differences: Difference[];
  /** Voter groups, zones and stores of the file that are not in force. */
  readonly unapplied: string[];
  /** Settings of nodes that a restart would change. */
  readonly settings: string[];
  /** Zones and stores that the file lacks, if it lists any of their kind. */
  readonly undeclared: string[];
  /** The parts that did not answer. */
  readonly uncompared: string[];
  /** What the nodes cannot tell, although they answer. */
  readonly notes: string[];
}

/** Compares a running platform with a fleet file. */
export async function compareFleet(fleet: Fleet, running: RunningPlatform): Promise<Comparison> {
  const found: Comparison = {
    differences: [...differences(fleet.nodes, running.nodes)],
    unapplied: [],
    settings: [],
    undeclared: [],
    uncompared: [],
    notes: [],
  };
  const configs = fleet.nodes.map(({ name }) => nodeConfig(fleet, name));
  await compareNodes(fleet, running, found);
  const hasTables = configs.some((it) => it.stores ?? it.zones);
  const stores = hasTables ? await running.stores() : [];
  compareZones(configs, running, stores, found);
  if (typeof stores === "string") found.uncompared.push(`stores were not compared: ${stores}`);
  else if (configs.some((it) => it.stores)) compareStores(configs, stores, found);
  return { ...found, unapplied: [...new Set(found.unapplied)], notes: [...new Set(found.notes)] };
}

async function compareNodes(fleet: Fleet, running: RunningPlatform, found: Comparison) {
  const asked = fleet.nodes.flatMap((node) => {
    const there = running.nodes.find((it) => baseName(it.node) === node.name);
    return there ? running.settingsOf(there).then((report) => ({ node, there, report })) : [];
  });
  for (const { node, there, report } of await Promise.all(asked)) {
    const { name, group = "", addressFrom = {} } = node;
    if (group !== "" && there.group !== "" && there.group !== group) {
      const text = `its site is ${there.group}, but the file specifies ${group}`;
      found.unapplied.push(`${name}: ${text}`);
    }
    for (const region of changedKeys(addressFrom, there.addressFrom)) {
      const now = there.addressFrom[region] ?? "not set";
      const wanted = addressFrom[region] ?? "none";
      const text = `its address from ${region} is ${now}, but the file specifies ${wanted}`;
      found.settings.push(`${name}: ${text}`);
    }
    if (typeof report !== "string") compareReport(fleet, name, report, found);
    else found.uncompared.push(`the settings of ${name} were not compared: ${report}`);
  }
}

function compareReport(fleet: Fleet, node: string, report: NodeReport, found: Comparison): void {
  const { platform: file } = fleet.document;
  const { platformName: running } = report;
  if (running === "")
    found.notes.push("nodes with neither --fleet nor a certificate do not know their platform");
  else if (running !== file)
    found.differences.push({ node, difference: "platform", file, running });
  const keys = changedKeys(settingDigests(nodeConfig(fleet, node)), report.settingDigests);
  if (keys.length === 0) return;
  const remedy = "roll the file out with `meridian fleet upgrade`";
  found.settings.push(`${node}: it runs with other values of ${keys.join(", ")}; ${remedy}`);
}

function compareZones(
  configs: readonly NodeConfig[],
  { zones }: RunningPlatform,
  stores: readonly IStore[] | string,
  found: Comparison,
): void {
  const declared = configs.find((it) => it.zones)?.zones;
  if (declared === undefined) return;
  if (zones.length === 0) {
    found.uncompared.push("zones were not compared: the node that answered has none; ask a voter");
    return;
  }
  found.unapplied.push(...unappliedZones({ zones: declared }, zones));
  if (typeof stores === "string") return;
  const known = new Set(["/", ...declared.map((it) => it.prefix), ...stores.map((it) => it.root)]);
  for (const { prefix } of zones) {
    if (!known.has(prefix)) found.undeclared.push(`zone ${prefix}: it is not in the file`);
  }
}

function compareStores(
  configs: readonly NodeConfig[],
  stores: readonly IStore[],
  found: Comparison,
): void {
  const names = new Set(configs.flatMap((it) => desiredStores(it.stores).map(({ name }) => name)));
  for (const name of names) {
    if (stores.some((it) => it.name === name)) continue;
    found.unapplied.push(`store ${name}: it is not in the platform; see \`meridian events\``);
  }
  found.unapplied.push(...configs.flatMap((config) => unappliedStores(config, stores)));
  for (const { name, state } of stores) {
    if (names.has(name) || state === "removed" || state === "deleting") continue;
    const remedy = shell`add it, or run \`meridian store rm ${name}\``;
    found.undeclared.push(`store ${name}: it is not in the file; ${remedy}`);
  }
}

function changedKeys<Map extends Readonly<Record<string, string>>>(one: Map, other: Map): string[] {
  return Object.keys({ ...one, ...other }).filter((key) => one[key] !== other[key]);
}
