import { existsSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";

import { fleetTemplate } from "@meridian/fleet/deployment";
import { type Fleet, parseFleet } from "@meridian/fleet/file";
import { ConfigError, counted, listOf } from "@meridian/input";
import { shell } from "@meridian/zones";

import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note } from "../output/print.ts";

/** Options for `fleet init`. */
export interface InitChoice {
  readonly platform: string;
  readonly region?: readonly string[];
  readonly layout: Parameters<typeof fleetTemplate>[2];
  /** The nodes' DNS names or IP addresses, with commas between them. */
  readonly hosts?: string;
  /** Puts all nodes on this machine, each at a loopback address of its own. */
  readonly trial?: true;
}

/** `meridian fleet init`: writes a starter fleet file. */
export function init(file: string, choice: InitChoice): ExitCode {
  const { platform, region = ["eu-west"], layout } = choice;
  const regions = region.flatMap(listOf);
  if (layout === "small" && (regions.length !== 3 || new Set(regions).size !== 3)) {
    throw usageError("the small layout has three regions: name each with --region");
  }
  if (existsSync(file)) throw usageError(`${file} already exists`);
  const starter = checked(file, fleetTemplate(platform, regions, layout));
  const hosts = hostsByNode(starter, choice);
  if (hosts === undefined) {
    writeFileSync(file, starter.text);
    const check = shell`meridian fleet check ${file.replace(/^-/, "./-")}`;
    note(`${file} written; fill in your addresses, then run \`${check}\``);
    return exitCodes.ok;
  }
  const placement = { hosts, isTrial: choice.trial === true };
  const { text, nodes } = checked(file, fleetTemplate(platform, regions, layout, placement));
  writeFileSync(file, text);
  note(`${file} written, with ${counted(nodes.length, "node")}`);
  for (const { name, address } of nodes) note(`${name} is at ${address}`);
  return exitCodes.ok;
}

/** Gives each node a host, or returns undefined if the flags leave that to the user. */
function hostsByNode(
  { nodes }: Fleet,
  choice: InitChoice,
): ReadonlyMap<string, string> | undefined {
  const names = nodes.map(({ name }) => name);
  if (choice.trial) return new Map(names.map((name, at) => [name, `127.0.0.${at + 1}`]));
  if (choice.hosts === undefined) return undefined;
  const hosts = listOf(choice.hosts);
  const odd = hosts.find((host) => isIP(host) === 0 && !/^[\w.-]+$/.test(host));
  if (odd !== undefined) {
    throw usageError(
      `--hosts: expected a DNS name or an IP address without a port, found "${odd}"`,
    );
  }
  if (hosts.length !== names.length || new Set(hosts).size !== hosts.length) {
    throw usageError(`--hosts needs a different host for each of ${names.join(", ")}`);
  }
  return new Map(names.map((name, at) => [name, hosts[at] ?? ""]));
}

/** @throws {CommandError} a usage error if the flags have made an invalid file. */
function checked(file: string, text: string): Fleet {
  try {
    return parseFleet(file, text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const problems = error.problems.map(({ path, message }) => `${path}: ${message}`);
    throw usageError(`${problems.join("\n")}\n${file} was not written`);
  }
}
