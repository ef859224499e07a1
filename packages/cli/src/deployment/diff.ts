import { type Comparison, compareFleet, type Difference } from "@meridian/fleet/deployment";
import { readFleet } from "@meridian/fleet/file";
import type { IStoresResponse } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import { findPlatform, type PlatformChoice } from "../connection/whereabouts.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { searchMs, withChannel } from "../fleet/fleet.ts";
import { askShownTopology } from "../fleet/old-tables.ts";
import { callStores } from "../fleet/stores.ts";
import { note, print, printJson } from "../output/print.ts";

/**
 * `meridian fleet diff`: compares the running platform to the file. Exits with code 1 if their
 * names or nodes differ, or else with 8 if a part did not answer. Other differences are only
 * reported, since commands and unfinished rollouts cause them on purpose.
 */
export async function diff(
  file: string,
  choice: PlatformChoice & { readonly output: Output },
): Promise<ExitCode> {
  const fleet = readFleet(file);
  const { region } = findPlatform(choice);
  const { notes, ...found } = await compareFleet(fleet, {
    ...(await askShownTopology(choice)),
    settingsOf: ({ address, addressFrom }) =>
      withChannel(addressFrom[region] ?? address, (channel) => {
        return channel.doors({ deadlineMs: searchMs(choice) });
      }).catch((error: unknown) => failureOf(error).message),
    stores: () =>
      callStores("stores", { withRemoved: true }, choice).then(
        (answer) => (answer as IStoresResponse).stores,
        (error: unknown) => failureOf(error).message,
      ),
  });
  for (const text of notes) note(text);
  if (choice.output === "json") await printJson(found);
  else await print(`${linesOf(found).join("\n") || "no differences"}\n`);
  if (found.differences.length > 0) return exitCodes.failure;
  return found.uncompared.length > 0 ? exitCodes.partial : exitCodes.ok;
}

function linesOf(found: Omit<Comparison, "notes">): readonly string[] {
  const { differences, settings, unapplied, undeclared, uncompared } = found;
  return [
    ...new Set(differences.map(inWords)),
    ...[...settings, ...unapplied, ...undeclared].map((text) => `! ${text}`),
    ...uncompared.map((text) => `? ${text}`),
  ];
}

function inWords({ node, difference, file = "", running = "" }: Difference): string {
  switch (difference) {
    case "missing":
      return `- ${node} is in the file but not in the platform (${file})`;
    case "unknown":
      return `+ ${node} is in the platform but not in the file (${running})`;
    case "platform":
      return `~ the platform is ${running}, but the file describes ${file}`;
    case "address":
    case "role":
      return `~ ${node}: ${difference} is ${running}, but the file specifies ${file}`;
  }
}
