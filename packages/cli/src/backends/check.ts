import { fleetHealth, isGroup } from "@meridian/admin";
import { surveySystem, systemAt } from "@meridian/connectors";
import type { SourceOptions } from "@meridian/connectors/address";
import { counted } from "@meridian/input";
import { backendsOf, type RegionBackend } from "@meridian/migrate/backends";
import { flagsOf } from "@meridian/migrate/omissions";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { fittingTable, terminalWidth, type Column } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";

const columns: readonly Column<RegionBackend>[] = [
  { head: "REGION", cell: ({ region }) => region },
  { head: "BACKEND", cell: ({ name }) => name },
  { head: "ROOT", cell: ({ root }) => root, expendable: 1 },
  { head: "ROLE", cell: ({ name, authority }) => (name === authority ? "authority" : "standby") },
  { head: "STATE", cell: ({ state }) => state },
  { head: "HOLDERS", cell: ({ holders }) => holders, expendable: 2 },
  { head: "WAITING", cell: ({ waiting }) => waiting, expendable: 3 },
  { head: "DIFFERENT", cell: ({ kept }) => kept.length, expendable: 4 },
];

/**
 * `meridian backends check`: shows the state of each backend. Exits with code 8 (partial) if any
 * backend is unreachable or has diverged, or if a region cannot be asked.
 */
export async function checkBackends(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const fleet = await lookAtFleet(choice);
  const rows = backendsOf(fleet);
  // Only a leader reports its region's backends.
  const unknown = fleetHealth(fleet).clusters.flatMap(({ name, leader }) => {
    return !isGroup(fleet.clusters[name]) && leader === "" ? name : [];
  });
  const isSound = rows.every(({ state, kept }) => state !== "away" && kept.length === 0);
  const exitCode = isSound && unknown.length === 0 ? exitCodes.ok : exitCodes.partial;
  if (output === "json") {
    await printJson({ backends: rows.map((row) => ({ ...row, address: undefined })), unknown });
    return exitCode;
  }
  if (rows.length > 0) await print(fittingTable(columns, rows, terminalWidth()));
  else if (unknown.length === 0)
    await print("no region has a backend; see `backend` in the configuration\n");
  for (const region of unknown) note(`not known: the backends of ${region}: no leader responds`);
  for (const text of new Set(rows.flatMap(notesOf))) note(text);
  return exitCode;
}

function notesOf(row: RegionBackend): readonly string[] {
  const { name, root, reason, authority, successor, obstacle, held, lost, kept } = row;
  const waits = obstacle === "" ? "" : `, blocked: ${obstacle}`;
  return [
    reason && `${name}: ${reason}`,
    authority === "meridian" && `${authority} is the primary backend for ${root}`,
    successor && `${root} is switching to ${successor}${waits}`,
    held && `failover of ${root} is suspended until \`meridian backends release\``,
    lost > 0 && `${counted(lost, "value")} overwritten in ${name}; see \`meridian journal ls\``,
    ...flagsOf(row).map(({ message }) => message),
    ...kept.map(({ path, reason: why }) => `${path} ${why}`),
  ].filter((text) => typeof text === "string" && text !== "") as string[];
}

/**
 * `meridian backends check ADDRESS`: checks whether a system can serve as a backend.
 * @throws {CommandError} with exit code 3 (unavailable) when the system cannot be reached or used.
 */
export async function checkBackend(
  address: string,
  options: SourceOptions,
  output: Output,
): Promise<ExitCode> {
  const system = systemAt(address, "/", () => Promise.resolve(options));
  const found = await surveySystem(system).catch((cause: unknown) => {
    const message = `${address}: ${(cause as Error).message}`;
    throw new CommandError(exitCodes.unavailable, "IO", message, { cause });
  });
  if (output === "json") {
    await printJson({ address, ...found });
    return exitCodes.ok;
  }
  const { answerMs, nodes, region, capabilities } = found;
  const rows = [
    ["response time", `${answerMs} ms`],
    ["has", counted(nodes, "znode")],
    ["used by", region ?? "no region"],
    ...Object.entries(capabilities),
  ];
  await print(rows.map(([name = "", text]) => `${name.padEnd(18)}${text}\n`).join(""));
  return exitCodes.ok;
}
