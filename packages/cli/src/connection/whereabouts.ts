import { existsSync } from "node:fs";
import { resolve } from "node:path";

import { nearest, parseAddress, withoutScheme, wrongAddress } from "@meridian/input";
import {
  addressOf,
  readTopology,
  regionsOf,
  type TierName,
  type Topology,
  type TopologyNode,
} from "@meridian/server/topology";

import { usageError } from "../failure/command-error.ts";
import { nonEmptyVariable, variable } from "../text/empty-values.ts";
import { commandCertificates, type Credentials } from "./certificates.ts";

/** Options for every command that talks to a platform. */
export interface PlatformChoice {
  readonly topology?: string | undefined;
  /** Comma-separated list of host:port addresses. */
  readonly endpoints?: string | undefined;
  readonly region?: string | undefined;
  /** The command's `--timeout` in milliseconds. */
  readonly timeout?: number | undefined;
  /** The credentials of a dashboard user. Defaults to the command's own credentials. */
  readonly credentials?: Credentials | undefined;
}

/** The caller's region and the platform's endpoints. */
export interface Whereabouts {
  readonly region: string;
  /** The region that the caller named. If undefined, `region` is a guess. */
  readonly asked: string | undefined;
  /** Addresses (host:port) of the seed nodes, in order of preference. */
  readonly endpoints: readonly string[];
  /** The topology, or undefined if only endpoints were given. */
  readonly topology: Topology | undefined;
}

/** Default topology file of a local platform, relative to the working directory. */
export const localTopology = ".meridian/topology.yaml";

/** The static token file of a secure local platform, relative to the working directory. */
export const localTokens = ".meridian/tokens.json";

/**
 * Finds the platform from the options, or else the environment (MERIDIAN_ENDPOINTS,
 * MERIDIAN_TOPOLOGY), or else a local platform in the current directory.
 * @throws {CommandError} a usage error if no platform is found. The message lists the ways to
 * specify one.
 */
export function findPlatform(
  choice: PlatformChoice,
  environment: NodeJS.ProcessEnv = process.env,
): Whereabouts {
  const region = choice.region ?? variable("MERIDIAN_REGION", environment);
  const fromOptions = choice.endpoints !== undefined || choice.topology !== undefined;
  const endpoints = fromOptions
    ? choice.endpoints
    : nonEmptyVariable("MERIDIAN_ENDPOINTS", environment);
  if (endpoints !== undefined) return atEndpoints(endpoints, region);
  return inTopology(topologyFile(choice, environment), region);
}

/** Whether an option or an environment variable gives the platform's addresses. */
export function namesPlatform({ endpoints, topology }: PlatformChoice): boolean {
  const named = endpoints ?? topology ?? nonEmptyVariable("MERIDIAN_ENDPOINTS");
  return (named ?? nonEmptyVariable("MERIDIAN_TOPOLOGY")) !== undefined;
}

/**
 * Lists seed addresses for a caller in a region: its regional cluster and edge, then all other
 * nodes. Without a region, uses each node's default address.
 */
export function entryPoints(topology: Topology, region: string | undefined): readonly string[] {
  const order = ({ region: at, tier }: TopologyNode): number =>
    (at === region ? 0 : 10) + tierOrder[tier];
  const serving = topology.nodes.filter(({ role }) => role !== "witness");
  const sorted = serving.toSorted((a, b) => order(a) - order(b));
  return sorted.map((node) => addressOf(node, region));
}

function topologyFile({ topology }: PlatformChoice, environment: NodeJS.ProcessEnv): string {
  const file = topology ?? nonEmptyVariable("MERIDIAN_TOPOLOGY", environment);
  if (file !== undefined) return file;
  if (existsSync(localTopology)) return resolve(localTopology);
  throw usageError(
    "no platform found. Start a node with `meridian server` or a local platform " +
      "with `meridian dev`, or pass --topology FILE or --endpoints HOST:PORT,... " +
      "(or set MERIDIAN_TOPOLOGY or MERIDIAN_ENDPOINTS)",
  );
}

function atEndpoints(list: string, region: string | undefined): Whereabouts {
  return { region: region ?? "", asked: region, endpoints: endpointsOf(list), topology: undefined };
}

/**
 * Parses a comma-separated list of addresses or URLs.
 * @throws {CommandError} a usage error if an entry is invalid or the list is empty.
 */
export function endpointsOf(list: string): readonly string[] {
  const endpoints = list
    .split(",")
    .map((text) => hostAndPort(text.trim()))
    .filter((text) => text !== "");
  // Port 0 is for listeners only.
  const wrong = endpoints.find((text) => (parseAddress(text)?.port ?? 0) === 0);
  if (wrong !== undefined)
    throw usageError(`an endpoint must be ${wrongAddress(wrong, "127.0.0.1")}`);
  if (endpoints.length === 0) throw usageError("--endpoints requires at least one host:port");
  return endpoints;
}

/**
 * Extracts host:port from a URL such as http://127.0.0.1:7400/. Other text passes through.
 * @throws {CommandError} a usage error for an https URL without certificates, which would fall back
 * to plaintext.
 */
function hostAndPort(text: string): string {
  if (/^https:/i.test(text) && commandCertificates() === undefined) {
    throw usageError(
      `${text} requires certificates: configure them with \`meridian context add\`, ` +
        "or use host:port for plain text",
    );
  }
  return withoutScheme(text);
}

function inTopology(file: string, asked: string | undefined): Whereabouts {
  const topology = readTopology(file);
  const known = [...new Set(topology.nodes.map(({ region }) => region))];
  const region = asked ?? regionsOf(topology)[0] ?? known[0];
  if (region === undefined) throw usageError(`${file} lists no nodes`);
  if (!known.includes(region)) {
    const guess = nearest(region, known);
    const tail =
      guess === undefined ? `available regions: ${known.join(", ")}` : `did you mean ${guess}?`;
    throw usageError(`${file} has no region ${region}; ${tail}`);
  }
  return { region, asked, endpoints: entryPoints(topology, region), topology };
}

/**
 * Seed preference by tier. Regional clusters come first, because they are nearby and know the full
 * topology.
 */
const tierOrder: Readonly<Record<TierName, number>> = { regional: 0, edge: 1, global: 2 };
