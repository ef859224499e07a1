import { existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import {
  type Difference,
  differences,
  fleetTemplate,
  rendered,
  type Rendering,
  renderings,
  weaknesses,
} from "@meridian/fleet/deployment";
import { parseFleet, readFleet } from "@meridian/fleet/file";
import { ConfigError, counted, listOf, makeDirectory } from "@meridian/input";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { askTopology } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";

/** `meridian fleet init`: writes a starter fleet file. */
export function init(
  file: string,
  { platform, region = ["eu-west"] }: { readonly platform: string; readonly region?: string[] },
): ExitCode {
  if (existsSync(file)) throw usageError(`${file} exists already`);
  const text = fleetTemplate(platform, region.flatMap(listOf));
  try {
    parseFleet(file, text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const problems = error.problems.map(({ path, message }) => `${path}: ${message}`);
    throw usageError(`${problems.join("\n")}\n${file} is not written`);
  }
  writeFileSync(file, text);
  note(`${file} written; put your addresses in, then \`meridian fleet check ${file}\``);
  return exitCodes.ok;
}

/**
 * `meridian fleet check`: lists failures the fleet cannot survive. Exits with 2 if it is invalid.
 */
export async function check(file: string, output: Output): Promise<ExitCode> {
  const fleet = readFleet(file);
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

/** `meridian fleet render`: writes everything that machines need into a directory. */
export function render(
  file: string,
  { to, format = renderings }: { readonly to: string; readonly format?: readonly Rendering[] },
): ExitCode {
  const fleet = readFleet(file);
  const files = format.flatMap((kind) => rendered(fleet, kind));
  for (const { path, text } of files) {
    const target = join(to, path);
    makeDirectory(dirname(target));
    writeFileSync(target, text);
  }
  note(`${counted(files.length, "file")} written below ${to}`);
  return exitCodes.ok;
}

/**
 * `meridian fleet diff`: compares the running platform to the file. Exits with 1 if they differ.
 */
export async function diff(
  file: string,
  choice: PlatformChoice & { readonly output: Output },
): Promise<ExitCode> {
  const { nodes } = readFleet(file);
  const { nodes: running } = await askTopology(choice);
  const found = differences(nodes, running);
  if (choice.output === "json") await printJson({ differences: found });
  else if (found.length === 0) await print("no differences\n");
  else for (const difference of found) await print(`${inWords(difference)}\n`);
  return found.length === 0 ? exitCodes.ok : exitCodes.failure;
}

function inWords({ node, difference, file, running }: Difference): string {
  switch (difference) {
    case "missing":
      return `- ${node} is in the file and not in the platform (${file ?? ""})`;
    case "unknown":
      return `+ ${node} is in the platform and not in the file (${running ?? ""})`;
    case "address":
    case "role":
      return `~ ${node}: ${difference} is ${running ?? ""}, the file says ${file ?? ""}`;
  }
}
