import { existsSync } from "node:fs";

import { defaultAddress, listens } from "@meridian/input";
import type { Command } from "commander";

import { localTopology, namesPlatform } from "./whereabouts.ts";

/** Probe timeout. A loopback connection normally takes less than a millisecond. */
const probeMsMax = 300;

/**
 * Falls back to the default address if the command names no platform, no local platform exists and
 * that address accepts connections. Call it before the command runs.
 */
export async function takeDefaultNode(command: Command): Promise<void> {
  const takesEndpoints = command.options.some(({ long }) => long === "--endpoints");
  if (!takesEndpoints || namesPlatform(command.optsWithGlobals()) || existsSync(localTopology))
    return;
  if (await listens(defaultAddress, probeMsMax)) {
    command.setOptionValue("endpoints", defaultAddress);
  }
}
