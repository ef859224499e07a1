import { createInterface } from "node:readline/promises";

import type { Meridian } from "@meridian/client";
import type { SourceEvent } from "@meridian/connectors";
import { parseSource, type SourceOptions } from "@meridian/connectors/address";

import { interruption } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { doorsFor } from "./doors-for.ts";
import type { Mirror } from "./mirror.ts";
import { moveOf } from "./move-options.ts";
import { followSource, type Move, sourceEvents } from "./move.ts";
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

/** Maximum sequence numbers consumed between checks of the source. */
const numbersAtOnce = 50_000;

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
    const move = moveOf(meridian, address, path, options, line);
    const done = await new Cutover(meridian, move, options, line, stop.signal).run();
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

/** Drives one cutover: copies the source, waits for its writers to stop, then compares. */
class Cutover {
  readonly #meridian: Meridian;
  readonly #move: Move;
  readonly #options: CutoverOptions;
  readonly #line: StatusLine;
  readonly #signal: AbortSignal;
  #hasStopped: boolean;
  #writtenAtMs = Date.now();
  #stage: "copying" | "waiting" | "compared" = "copying";

  constructor(
    meridian: Meridian,
    move: Move,
    options: CutoverOptions,
    line: StatusLine,
    signal: AbortSignal,
  ) {
    this.#meridian = meridian;
    this.#move = move;
    this.#options = options;
    this.#line = line;
    this.#signal = signal;
    this.#hasStopped = options.yes === true;
  }

  /** @throws {CommandError} when nodes differ, or the command is interrupted. */
  async run(): Promise<{ readonly nodes: number; readonly pauseMs: number }> {
    let nodes: number | undefined;
    const listener = {
      onApplied: async (event: SourceEvent, mirror: Mirror, written: number) => {
        refuseDifferences(mirror);
        if (!(await this.#isDone(event, mirror, written))) return false;
        await mirror.setAccess();
        await mirror.touch({ cutOverMs: Date.now() });
        nodes = mirror.wanted.size;
        return true;
      },
      onKept: () => undefined,
      onAway: (reason: string) => this.#line.note(`${reason}; trying again`),
    };
    await followSource(this.#meridian, this.#move, listener, this.#signal);
    if (nodes !== undefined) return { nodes, pauseMs: Date.now() - this.#writtenAtMs };
    throw new CommandError(exitCodes.failure, "INTERRUPTED", "interrupted: nothing was cut over");
  }

  /** Whether the target has everything, and the source is not written to any more. */
  async #isDone(event: SourceEvent, mirror: Mirror, written: number): Promise<boolean> {
    if (event.kind !== "current") {
      if (this.#stage === "compared") this.#stage = "waiting";
      if (event.kind === "changes" && written > 0) this.#noteWrite(event);
      return false;
    }
    // Advance the sequence counters before the writers stop, leaving little for the downtime.
    if (!(await mirror.raiseNumbers(numbersAtOnce))) return false;
    if (this.#stage === "copying") {
      this.#stage = "waiting";
      this.#line.clear();
      if (!this.#hasStopped) void this.#ask();
    }
    const isQuiet = Date.now() - this.#writtenAtMs >= this.#options.quiet;
    if (!this.#hasStopped || !isQuiet) return false;
    if (this.#stage === "compared") return true;
    this.#line.show(`comparing ${mirror.wanted.size} nodes`);
    const differences = await this.#compare(mirror);
    if (differences === 0) this.#stage = "compared";
    return false;
  }

  /** Rereads the whole source and returns the number of nodes that had to be written. */
  async #compare(mirror: Mirror): Promise<number> {
    const stop = new AbortController();
    for await (const event of sourceEvents(this.#move, stop.signal)) {
      stop.abort();
      return await mirror.apply(event);
    }
    return 0;
  }

  async #ask(): Promise<void> {
    const input = createInterface({ input: process.stdin, output: process.stderr });
    const { address } = this.#move;
    await input.question(`Stop everything that writes to ${address}, then press Enter: `);
    input.close();
    this.#hasStopped = true;
    this.#writtenAtMs = Math.max(this.#writtenAtMs, Date.now() - this.#options.quiet);
  }

  #noteWrite({ nodes, gone }: Extract<SourceEvent, { kind: "changes" }>): void {
    this.#writtenAtMs = Date.now();
    const path = nodes.find(({ ephemeral }) => ephemeral !== true)?.path ?? gone[0];
    if (this.#hasStopped) this.#line.note(`${this.#move.address} still changes: ${path}`);
  }
}

function refuseDifferences({ kept }: Mirror): void {
  const [first] = kept;
  if (first === undefined) return;
  const [path, reason] = first;
  const more = kept.size === 1 ? "" : `; \`migrate verify\` names ${kept.size - 1} more`;
  const message = `${path} ${reason}${more}`;
  throw new CommandError(exitCodes.conflict, "CONFLICT", message);
}
