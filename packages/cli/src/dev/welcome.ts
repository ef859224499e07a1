import { relative, resolve } from "node:path";
import { styleText } from "node:util";

import type { DevEvent } from "@meridian/devnet";
import { parseAddress } from "@meridian/input";
import type { TierName } from "@meridian/server/topology";
import { shell } from "@meridian/zones";

import { commandCertificates } from "../connection/certificates.ts";
import { backendCommands, backendRows } from "./backend-lines.ts";

type Ready = Extract<DevEvent, { event: "ready" }>;

/**
 * Renders the banner shown once a platform is ready. With `hasView`, the live view below lists the
 * ports, and both fit on an 80x24 screen.
 */
export function welcome(ready: Ready, hasView: boolean): string {
  const { control, dashboard, topology, wan } = ready;
  const isSecure = commandCertificates() !== undefined;
  const security = isSecure ? "with TLS" : "without TLS or access control";
  const source = hasView ? "; --wan none turns it off." : `: ${wan.source}`;
  const seconds = (ready.elapsedMs / 1000).toFixed(1);
  const backends = backendRows(ready);
  return [
    `${styleText("bold", `Meridian is ready after ${seconds} s`)} on 127.0.0.1, ${security}.`,
    ...(wan.emulated
      ? [styleText("yellow", `WAN latency between regions is EMULATED${source}`)]
      : []),
    ...(hasView
      ? []
      : ["", ...endpointRows(ready), ...strictRows(ready), styleText("dim", `control ${control}`)]),
    ...(isDefault(topology) ? [styleText("dim", `topology ${topology}`)] : []),
    ...backends,
    // With both the live view and the backends shown, there is no room for this line.
    ...(hasView && backends.length > 0 ? [] : [hasView ? strictRanges(ready) : ""]),
    ...invitation(dashboard).map((line) => styleText("bold", line)),
    ...suggestions(ready),
    styleText("dim", "Ctrl-C stops everything; the data is kept for the next start."),
    ...(hasView ? [""] : []),
  ].join("\n");
}

/**
 * Returns the lines that point to the dashboard. A URL that contains a secret ends its line, so
 * that terminals link exactly the URL.
 */
function invitation(dashboard: string): readonly string[] {
  if (!dashboard.includes("?")) return [`Dashboard: ${dashboard}. Try in another terminal:`];
  return [`Dashboard: ${dashboard}`, "Try in another terminal:"];
}

function endpointRows({ endpoints, doors }: Ready): readonly string[] {
  const cell = (tier: TierName, region: string): string => ports(endpoints[tier][region] ?? []);
  const doorsOf = (region: string, door: "zookeeper" | "etcd"): readonly string[] => {
    const address = doors[region]?.[door];
    return address === undefined ? [] : [address];
  };
  const tiers = [endpoints.global, endpoints.regional, endpoints.edge];
  const regions = [...new Set(tiers.flatMap((places) => Object.keys(places)))];
  return [
    styleText("bold", row(["region", "global", "regional", "edge", "zookeeper", "etcd"])),
    ...regions.map((region) =>
      row([
        region,
        ...(["global", "regional", "edge"] as const).map((tier) => cell(tier, region)),
        ...(["zookeeper", "etcd"] as const).map((door) => ports(doorsOf(region, door))),
      ]),
    ),
  ];
}

/** Formats a table of the doors whose root is in a strict zone. */
function strictRows({ strictDoors }: Ready): readonly string[] {
  const rows = Object.entries(strictDoors).map(([region, { zookeeper, etcd }]) => {
    return row([region, ports([zookeeper]), ports([etcd])]);
  });
  if (rows.length === 0) return [];
  const title = "Doors with a strict root share the same data and survive the loss of a region:";
  return ["", title, styleText("bold", row(["region", "zookeeper", "etcd"])), ...rows, ""];
}

/**
 * Formats the strict doors as a single line that fits above the live view, in the same order as the
 * view.
 */
function strictRanges({ strictDoors }: Ready): string {
  const doors = Object.values(strictDoors);
  if (doors.length === 0) return "";
  const range = (system: "zookeeper" | "etcd"): string => ports(doors.map((one) => one[system]));
  const ranges = `ZooKeeper ${range("zookeeper")}, etcd ${range("etcd")}`;
  return `Strict doors, one per region below: ${ranges}`;
}

function row(cells: readonly string[]): string {
  return `  ${cells.map((text) => text.padEnd(13)).join(" ")}`.trimEnd();
}

/** Formats the ports of addresses, merging consecutive ones into ranges: `7401-7405`. */
export function ports(addresses: readonly string[]): string {
  const ranges: { from: number; to: number }[] = [];
  for (const address of addresses) {
    const port = parseAddress(address)?.port ?? 0;
    const last = ranges.at(-1);
    if (last !== undefined && last.to + 1 === port) last.to = port;
    else ranges.push({ from: port, to: port });
  }
  return ranges.map(({ from, to }) => (from === to ? `${from}` : `${from}-${to}`)).join(" ");
}

/** Whether the topology file is at the default path, where commands find it automatically. */
function isDefault(topology: string): boolean {
  return resolve(".meridian/topology.yaml") === topology;
}

function suggestions({
  topology,
  endpoints,
  doors,
  tls,
  backends,
  groups,
}: Ready): readonly string[] {
  // In a checkout run through an npm script, the command is available only through npm.
  const command = process.env["npm_lifecycle_event"] === undefined ? "meridian" : "npx meridian";
  const isSmall = Object.keys(endpoints.global).length === 0;
  const lines = isSmall
    ? ["put /hello world", "get /hello", "status"]
    : ["status", "set /global/flags/dark-mode on --create --region us-west"];
  const choice = isDefault(topology)
    ? []
    : [`  ${styleText("cyan", shell`export MERIDIAN_TOPOLOGY=${topology}`)}`];
  if (backends.length > 0) {
    return [
      ...choice,
      ...backendCommands(backends, command).map((line) => `  ${styleText("cyan", line)}`),
    ];
  }
  if (groups !== undefined) {
    const write = `put ${groups["europe"]}/hello world --region eu-central`;
    const steps = ["zone ls", "chaos kill eu-west", write, "chaos restart eu-west"];
    return [...choice, ...steps.map((line) => `  ${styleText("cyan", `${command} ${line}`)}`)];
  }
  const undo = styleText("dim", `(undo: ${command} chaos heal)`);
  return [
    ...choice,
    ...lines.map((line) => `  ${styleText("cyan", `${command} ${line}`)}`),
    ...(isSmall ? [] : [`  ${styleText("cyan", `${command} chaos partition apac`)}  ${undo}`]),
    ...Object.values(doors)
      .slice(0, 1)
      .flatMap(({ etcd, zookeeper }) => [
        `  ${styleText("cyan", etcdWrite(etcd, tls))}`,
        // With TLS, zkCli.sh would need Java keystores.
        ...(tls === undefined
          ? [`  ${styleText("cyan", shell`zkCli.sh -server ${zookeeper} ls /`)}`]
          : []),
      ]),
  ];
}

function etcdWrite(door: string, tls: Ready["tls"]): string {
  return shell`etcdctl --endpoints ${[door, ...shown(tls)]} put /hello world`;
}

/** Returns etcdctl's TLS flags, or none without TLS. */
function shown(tls: Ready["tls"]): readonly string[] {
  if (tls === undefined) return [];
  const files = { "--cacert": tls.authority, "--cert": tls.certificate, "--key": tls.key };
  return Object.entries(files).flatMap(([flag, path]) => [flag, relative("", path)]);
}
