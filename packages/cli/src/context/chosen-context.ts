import { existsSync } from "node:fs";
import { resolve } from "node:path";

import { parseAddress, plainValue, readText, withoutScheme } from "@meridian/input";
import type { TlsFiles } from "@meridian/security";
import { readTopology } from "@meridian/server/topology";
import { isLoopback } from "@meridian/transport/address";
import { shell } from "@meridian/zones";
import type { Command } from "commander";

import { callerRegionFlag } from "../command/options.ts";
import { chooseCertificates, chooseToken, type CallerFiles } from "../connection/certificates.ts";
import { localTopology, namesPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { nonEmptyVariable, variable } from "../text/empty-values.ts";
import { findContext, readContexts, type Context } from "./contexts.ts";

/**
 * Fills in the platform, region and certificates from a context where the command line omits them.
 * Precedence, highest first: options, the environment, a context named by `--context` or
 * `$MERIDIAN_CONTEXT`, a local platform in this directory or the current context. Call it before
 * the command runs.
 * @throws {CommandError} a usage error if the last two both exist, and nothing says which is meant.
 */
export function takeContext(command: Command): void {
  if (!command.options.some(({ long }) => long === "--context")) return;
  const options = command.optsWithGlobals<Record<string, string | undefined>>();
  const asked = options["context"] ?? nonEmptyVariable("MERIDIAN_CONTEXT") ?? "";
  const isNamed = namesPlatform(options);
  const context = contextFor(command, asked, isNamed);
  const tokenFile = tokenFileOf(command, context);
  chooseToken(tokenFile);
  if (context === undefined) {
    chooseCertificates(certificatesWithout(options, tokenFile));
    return;
  }
  const fill = (key: "endpoints" | "topology" | "region", isOpen: boolean): void => {
    const value = context[key];
    if (isOpen && value !== undefined) command.setOptionValue(key, value);
  };
  const isPlatformOpen = !isNamed && !plansFleet(command);
  fill("endpoints", isPlatformOpen);
  fill("topology", isPlatformOpen);
  // In other commands `--region` names a member's or voter group's region, and must be explicit.
  const hasRegion = command.options.some(({ description }) => description === callerRegionFlag[1]);
  const isOpen = (options["region"] ?? variable("MERIDIAN_REGION")) === undefined;
  fill("region", hasRegion && isOpen);
  chooseCertificates(
    context.tls ??
      (context.topology === undefined ? undefined : certificatesIn(context.topology, tokenFile)),
  );
}

/** Whether the command is `plan --fleet`, whose target platform need not be running. */
function plansFleet(command: Command): boolean {
  return command.parent?.name() === "plan" && command.getOptionValue("fleet") !== undefined;
}

function tokenFileOf(command: Command, context?: Context): string | undefined {
  // A local platform's control port does not accept tokens.
  if (command.parent?.name() === "chaos") return undefined;
  const { tokenFile: asked } = command.opts<{ readonly tokenFile?: string }>();
  return asked ?? variable("MERIDIAN_TOKEN_FILE") ?? context?.tokenFile;
}

/** Selects certificates when no context is named, for explicit endpoints or a local platform. */
function certificatesWithout(
  { endpoints: named, topology }: PlatformChoice,
  tokenFile: string | undefined,
): CallerFiles | undefined {
  if (named !== undefined) return certificatesFor(named, tokenFile);
  const file = topology ?? nonEmptyVariable("MERIDIAN_TOPOLOGY") ?? localTopology;
  if (existsSync(file)) return certificatesIn(file, tokenFile);
  const endpoints = nonEmptyVariable("MERIDIAN_ENDPOINTS");
  return endpoints === undefined ? undefined : certificatesFor(endpoints, tokenFile);
}

/**
 * Returns the current context's certificates if the endpoints appear to belong to that context's
 * platform, meaning that at least one is listed in the context or is remote. Another platform, such
 * as a local one, might not use TLS.
 */
function certificatesFor(endpoints: string, tokenFile?: string): CallerFiles | undefined {
  const contexts = readContexts();
  const { current } = contexts;
  const { tls, topology, endpoints: known = "" } = contexts.contexts[current ?? ""] ?? {};
  const named = addressesOf(endpoints);
  const own = topology === undefined ? addressesOf(known) : addressesIn(topology);
  const isKnown = named.some((address) => own.includes(address));
  if (topology !== undefined) return isKnown ? certificatesIn(topology, tokenFile) : undefined;
  // An https URL requests TLS even on a loopback address, for example through a tunnel.
  const asksForTls = /(?:^|,)\s*https:/i.test(endpoints);
  const isFar = (address: string) => parseAddress(address) === undefined || !isLoopback(address);
  return isKnown || asksForTls || named.some(isFar) ? tls : undefined;
}

/** Splits a list of endpoints. Unlike `endpointsOf`, it works before certificates are chosen. */
function addressesOf(list: string): readonly string[] {
  return list
    .split(",")
    .map((text) => withoutScheme(text.trim()))
    .filter((text) => text !== "");
}

/** Every address in a topology file. */
function addressesIn(file: string): readonly string[] {
  try {
    const { control, nodes } = readTopology(file);
    const addresses = nodes.flatMap((node) => [node.address, ...Object.values(node.addressFrom)]);
    return control === undefined ? addresses : [control, ...addresses];
  } catch {
    return []; // A missing or damaged file must not stop a command that names its own endpoints.
  }
}

function contextFor(command: Command, asked: string, isNamed: boolean): Context | undefined {
  if (asked !== "") return findContext(readContexts(), asked);
  if (isNamed) return undefined;
  // An empty variable must not select the default platform.
  for (const name of ["ENDPOINTS", "TOPOLOGY", "CONTEXT"]) variable(`MERIDIAN_${name}`);
  const contexts = readContexts();
  const { current } = contexts;
  if (current === undefined) return undefined;
  const context = findContext(contexts, current);
  if (!existsSync(localTopology) || context.topology === resolve(localTopology)) return context;
  // Only a local platform takes faults, and only a topology file can name one.
  const isLocalOnly = command.parent?.name() === "chaos" && context.topology === undefined;
  if (isLocalOnly || plansFleet(command)) return undefined;
  throw usageError(
    `the current context is ${current}, but this directory has a local platform. ` +
      shell`Say which you mean, with --context ${current} or --topology ${localTopology} ` +
      "(or set MERIDIAN_CONTEXT or MERIDIAN_TOPOLOGY)",
  );
}

/**
 * Returns the operator certificates from a secure local platform's topology file. These grant full
 * access, so a caller with a token gets only the CA certificate and is limited to the token's
 * permissions.
 */
function certificatesIn(file: string, tokenFile?: string): CallerFiles | undefined {
  const topology = plainValue(readText(file)) as { readonly tls?: TlsFiles } | undefined;
  const tls = topology?.tls;
  return tls === undefined || tokenFile === undefined ? tls : { authority: tls.authority };
}
