import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian } from "@meridian/client";
import type { IUnconfirmedRegion } from "@meridian/wire";

import { channelOpener } from "../connection/certificates.ts";
import type { DataOptions } from "../data/options.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { knownNodes } from "../fleet/fleet.ts";
import { note } from "../output/print.ts";

/** Waits for all nodes to have a table that the command has changed through the SDK. */
export async function awaitWithdrawal(
  meridian: Meridian,
  path: string,
  options: DataOptions,
): Promise<readonly IUnconfirmedRegion[]> {
  const [{ confirmationMs, unconfirmedRegions }, { nodes = [] }, openChannel] = await Promise.all([
    import("@meridian/admin"),
    knownNodes(options),
    channelOpener(),
  ]);
  const waiting = { waitMs: confirmationMs, nowMs: () => performance.now(), sleep };
  const asking = { nodes, openChannel, region: meridian.region };
  return await unconfirmedRegions(meridian, path, { ...asking, ...waiting });
}

/** Names the regions that may still grant what was withdrawn. Any of them makes the exit code 8. */
export function tellUnconfirmed(unconfirmed: readonly IUnconfirmedRegion[]): ExitCode {
  if (unconfirmed.length === 0) return exitCodes.ok;
  for (const { region, nodes } of unconfirmed)
    note(`${region} may still grant the access: not confirmed by ${nodes.join(", ")}`);
  note("the change is stored, and takes effect at each node once it is connected");
  return exitCodes.partial;
}

/** The key with which a command's JSON names those regions, if there are any. */
export function unconfirmedJson(unconfirmed: readonly IUnconfirmedRegion[]): object {
  return unconfirmed.length === 0 ? {} : { unconfirmed };
}
