import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import {
  fleetTemplate,
  pendingStep,
  rendered,
  renderedMark,
  type Rendering,
  renderings,
  scrapePlanOf,
  statusAs,
  weaknesses,
} from "@meridian/fleet/deployment";
import {
  type Fleet,
  impossibleStores,
  parseFleet,
  readFleet,
  warningsOf,
} from "@meridian/fleet/file";
import { ConfigError, counted, listOf, makeDirectory } from "@meridian/input";
import { version } from "@meridian/server/version";

import type { Output } from "../command/options.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `fleet init`. */
export interface InitChoice {
  readonly platform: string;
  readonly region?: readonly string[];
  readonly layout: Parameters<typeof fleetTemplate>[2];
}

/** `meridian fleet init`: writes a starter fleet file. */
export function init(file: string, choice: InitChoice): ExitCode {
  const { platform, region = ["eu-west"], layout } = choice;
  const regions = region.flatMap(listOf);
  if (layout === "small" && (regions.length !== 3 || new Set(regions).size !== 3)) {
    throw usageError("the small layout has three regions: name each with --region");
  }
  if (existsSync(file)) throw usageError(`${file} already exists`);
  const text = fleetTemplate(platform, regions, layout);
  try {
    parseFleet(file, text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const problems = error.problems.map(({ path, message }) => `${path}: ${message}`);
    throw usageError(`${problems.join("\n")}\n${file} was not written`);
  }
  writeFileSync(file, text);
  note(`${file} written; fill in your addresses, then run \`meridian fleet check ${file}\``);
  return exitCodes.ok;
}

/**
 * `meridian fleet check`: lists failures the fleet cannot survive. Exits with code 2 if the file is
 * invalid, or has a store that cannot be created.
 */
export async function check(file: string, output: Output): Promise<ExitCode> {
  const fleet = readFleet(file);
  for (const warning of warningsOf(fleet)) note(`warning: ${warning}`);
  const refusal = impossibleStores(fleet);
  if (refusal !== undefined) throw refusal;
  const found = weaknesses(fleet);
  const { nodes, document } = fleet;
  if (output === "json") {
    await printJson({ platform: document.platform, nodes, weaknesses: found });
    return exitCodes.ok;
  }
  const regions = new Set(nodes.map(({ region }) => region)).size;
  await print(
    `${document.platform}: ${counted(nodes.length, "node")} in ${counted(regions, "region")}\n`,
  );
  for (const weakness of found) await print(`warning: ${weakness}\n`);
  return exitCodes.ok;
}

/** Options for `fleet render`. */
export interface RenderChoice {
  readonly to: string;
  /** Formats to render. Defaults to every format that supports the fleet. */
  readonly format?: readonly Rendering[];
  /** Container image. Defaults to `meridian:VERSION`. */
  readonly image?: string;
  /** URL of the folder `docs`, for the links from alerts to their runbooks. */
  readonly manual?: string;
}

/** `meridian fleet render`: writes the deployment files to a directory. */
export function render(file: string, choice: RenderChoice): ExitCode {
  const { to, format, manual, image = `meridian:${version()}` } = choice;
  if (!/^[a-z0-9][\w.:/@-]*$/i.test(image)) {
    throw usageError(`--image: expected a name such as meridian:${version()}, found "${image}"`);
  }
  const fleet = readFleet(file);
  for (const warning of warningsOf(fleet)) note(`warning: ${warning}`);
  const refusal = impossibleStores(fleet);
  if (refusal !== undefined) note(`warning: ${refusal.message}`);
  if ((format ?? renderings).includes("monitoring")) checkScrapes(fleet, format !== undefined);
  const files = (format ?? renderings).flatMap((kind) => {
    try {
      return rendered(fleet, kind, image, manual);
    } catch (error) {
      // Skip container formats that the fleet does not support, unless explicitly requested.
      if (format !== undefined || !(error instanceof ConfigError)) throw error;
      note(`warning: skipping ${kind}: ${error.message}`);
      return [];
    }
  });
  for (const { path, text } of files) {
    const target = join(to, path);
    makeDirectory(dirname(target));
    writeFileSync(target, text);
  }
  note(`${counted(files.length, "file")} written to ${to}`);
  const written = new Set(files.map(({ path }) => join(to, path)));
  for (const path of (format ?? renderings).flatMap((kind) => renderedIn(join(to, kind)))) {
    if (!written.has(path)) note(`warning: ${path} is left over from an earlier render; delete it`);
  }
  return exitCodes.ok;
}

/** Warns of nodes that Prometheus cannot reach. With `isRequired`, it must reach at least one. */
function checkScrapes(fleet: Fleet, isRequired: boolean): void {
  const { jobs, gaps } = scrapePlanOf(fleet);
  if (jobs.length === 0 && isRequired) throw usageError(gaps.join("\n"));
  for (const gap of gaps)
    note(`warning: ${jobs.length === 0 ? "skipping monitoring: " : ""}${gap}`);
}

/** Lists the configuration files under a directory that were generated by `fleet render`. */
function renderedIn(directory: string): readonly string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .map((name) => join(directory, name))
    .filter((path) => /\.(?:yaml|conf|service)$/.test(path) && statSync(path).isFile())
    .filter((path) => readFileSync(path, "utf8").startsWith(renderedMark));
}

/**
 * `meridian fleet ready`: checks a node's readiness. Exits with code 1 if the node responds but has
 * not caught up yet.
 */
export async function ready(file: string, name: string): Promise<ExitCode> {
  const fleet = readFleet(file);
  const step = await pendingStep(fleet, name, statusAs(fleet, name));
  await print(
    step === undefined ? `${name} is ready\n` : `${name} is not ready: waiting for it ${step}\n`,
  );
  return step === undefined ? exitCodes.ok : exitCodes.failure;
}
