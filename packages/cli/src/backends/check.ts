import { systemAt } from "@meridian/connectors";
import type { SourceOptions } from "@meridian/connectors/address";
import { counted } from "@meridian/input";
import type { Backend, BackendConnection } from "@meridian/region";
import type { IBackendStatus } from "@meridian/wire";

import type { Output } from "../command/options.ts";
import type { PlatformChoice } from "../connection/whereabouts.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { fittingTable, terminalWidth, type Column } from "../output/fitting-table.ts";
import { note, print, printJson } from "../output/print.ts";

interface Row extends IBackendStatus {
  readonly region: string;
}

const columns: readonly Column<Row>[] = [
  { head: "REGION", cell: ({ region }) => region },
  { head: "BACKEND", cell: ({ name }) => name },
  { head: "ROOT", cell: ({ root }) => root, expendable: 1 },
  { head: "STATE", cell: ({ state }) => state },
  { head: "WAITING", cell: ({ waiting }) => waiting, expendable: 2 },
  { head: "DIFFERENT", cell: ({ kept }) => kept.length, expendable: 3 },
];
const pings = 5;

/**
 * `meridian backends check`: shows the state of each backend. Exits with 8 (partial) if one is
 * unreachable or has diverged.
 */
export async function checkBackends(choice: PlatformChoice, output: Output): Promise<ExitCode> {
  const { nodes } = await lookAtFleet(choice);
  const rows = nodes.flatMap(({ region, status }): Row[] => {
    return status?.backends.map((backend) => ({ region, ...backend })) ?? [];
  });
  const isSound = rows.every(({ state, kept }) => state !== "away" && kept.length === 0);
  const exitCode = isSound ? exitCodes.ok : exitCodes.partial;
  if (output === "json") {
    await printJson({ backends: rows });
    return exitCode;
  }
  if (rows.length === 0) await print("no region has one: see `backend` in the configuration\n");
  else await print(fittingTable(columns, rows, terminalWidth()));
  for (const { name, reason, kept } of rows) {
    if (reason !== "") note(`${name}: ${reason}`);
    for (const { path, reason: why } of kept) note(`${path} ${why}`);
  }
  return exitCode;
}

/**
 * `meridian backends check ADDRESS`: checks whether a system can serve as a backend.
 * @throws {CommandError} unavailable when it cannot be reached or used.
 */
export async function checkBackend(
  address: string,
  options: SourceOptions,
  output: Output,
): Promise<ExitCode> {
  const system = systemAt(address, "/", () => Promise.resolve(options));
  const found = await survey(system).catch((cause: unknown) => {
    const message = `${address}: ${(cause as Error).message}`;
    throw new CommandError(exitCodes.unavailable, "IO", message, { cause });
  });
  if (output === "json") {
    await printJson({ address, ...found });
    return exitCodes.ok;
  }
  const { answerMs, nodes, region, nodesMax, dataBytesMax } = found;
  const rows = [
    ["answers in", `${answerMs} ms`],
    ["has", counted(nodes, "node")],
    ["used by", region ?? "no region"],
    ["one write", `up to ${nodesMax} nodes; larger transactions arrive in parts`],
    ["one value", `up to ${dataBytesMax} bytes`],
  ];
  await print(rows.map(([name = "", text]) => `${name.padEnd(12)}${text}\n`).join(""));
  return exitCodes.ok;
}

async function survey(system: Backend) {
  let lose: (error: Error) => void = () => undefined;
  const lost = new Promise<never>((_, reject) => (lose = reject));
  lost.catch(() => undefined);
  const onLost = (error: Error): void => lose(error);
  const connection = await system.connect({ onChanged: () => undefined, onLost });
  try {
    const found = await Promise.race([lost, look(connection)]);
    const { nodesMax, dataBytesMax } = system;
    return { ...found, nodesMax, dataBytesMax };
  } finally {
    connection.close();
  }
}

async function look(connection: BackendConnection) {
  const times: number[] = [];
  let region: string | undefined;
  for (let time = 0; time < pings; time += 1) {
    const sinceMs = performance.now();
    region = (await connection.readNote())?.note.cluster;
    times.push(performance.now() - sinceMs);
  }
  let nodes = 0;
  for await (const portion of connection.readAll()) nodes += portion.length;
  return { answerMs: Number(Math.min(...times).toFixed(1)), nodes, region };
}
