import { createInterface } from "node:readline/promises";

import { parseSource, type SourceOptions } from "@meridian/connectors/address";
import { Cutover, moveOf } from "@meridian/migrate";

import { interruption } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { doorsFor } from "./doors-for.ts";
import { StatusLine } from "./status-line.ts";

/** Options of `meridian migrate cutover`. */
export interface CutoverOptions extends DataOptions, SourceOptions {
  /** Overwrites changes that other clients made in the target. */
  readonly overwrite?: true;
  /** Confirms that all writers to the source have stopped. */
  readonly yes?: true;
  /** How long the source must stay unchanged, in milliseconds. */
  readonly quiet: number;
}

/** `meridian migrate cutover`: copies the last changes, verifies, and prints the new endpoints. */
export async function cutover(
  address: string,
  path: string | undefined,
  options: CutoverOptions,
): Promise<ExitCode> {
  if (options.yes !== true && !process.stdin.isTTY) {
    throw usageError(`stop what writes to ${address} first; to say that it has stopped, add --yes`);
  }
  const stop = new AbortController();
  void interruption().then(() => stop.abort());
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  const result = await withMeridian(options, async (meridian) => {
    const move = moveOf(meridian, address, path, options, line.showRead);
    const done = await new Cutover(meridian, move, {
      quietMs: options.quiet,
      signal: stop.signal,
      writersStopped: options.yes === true ? undefined : () => askToStop(address),
      onCopied: () => line.clear(),
      onComparing: (nodes) => line.show(`comparing ${nodes} nodes`),
      onLateWrite: (at) => line.note(`${address} still changes: ${at}`),
      onAway: (reason) => line.note(`${reason}; trying again`),
    }).run();
    return { from: address, to: move.to, ...done, doors: await doorsFor(options, move) };
  });
  line.clear();
  if (options.output === "json") {
    await printJson(result);
    return exitCodes.ok;
  }
  const { to, nodes, pauseMs, doors } = result;
  const { kind } = parseSource(address);
  const system = { consul: "Consul", etcd: "etcd", zookeeper: "ZooKeeper" }[kind];
  await print(
    `${to} has all ${nodes} nodes, ${(pauseMs / 1000).toFixed(1)} s after the last write\n`,
  );
  if (kind === "consul") await print("programs of Consul need Meridian's client from now on\n");
  else if (doors.length === 0)
    await print(`no door shows ${to}: open one for clients of ${system}\n`);
  else await print(`clients of ${system} connect to ${doors.join(",")}\n`);
  return exitCodes.ok;
}

async function askToStop(address: string): Promise<void> {
  const input = createInterface({ input: process.stdin, output: process.stderr });
  await input.question(`Stop everything that writes to ${address}, then press Enter: `);
  input.close();
}
