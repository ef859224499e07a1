import { createInterface } from "node:readline/promises";

import type { FleetStatus } from "@meridian/admin";
import type { Meridian } from "@meridian/client";
import { parseSource, type SourceOptions } from "@meridian/connectors/address";
import type { FleetAccess } from "@meridian/fleet";
import { counted, hasCode } from "@meridian/input";
import {
  Cutover,
  cutOverBackend,
  type CutoverState,
  moveOf,
  raiseRevisions,
} from "@meridian/migrate";
import { backendOf } from "@meridian/migrate/backends";

import { accessTo } from "../connection/fleet-access.ts";
import { interruption } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { failureOf } from "../failure/report.ts";
import { lookAtFleet } from "../fleet/fleet.ts";
import { note, print, printJson } from "../output/print.ts";
import { doorsFor } from "./doors-for.ts";
import { omissionNotes } from "./omission-notes.ts";
import { StatusLine } from "./status-line.ts";
import { targetOf } from "./store-root.ts";

/** Options for `meridian migrate cutover`. */
export interface CutoverOptions extends DataOptions, SourceOptions {
  /** Overwrites changes that other clients made in the target. */
  readonly overwrite?: true;
  /** Confirms that all writers to the source have stopped. */
  readonly yes?: true;
  /** Proceeds even if leases or sessions in the source still own nodes. */
  readonly abandonSessions?: true;
  /** Proceeds even if the caller may not raise the doors' revisions above the source's. */
  readonly acceptLowerRevisions?: true;
  /** How long the source must stay unchanged, in milliseconds. */
  readonly quiet: number;
}

/** What the command prints about a finished cutover. */
interface Done {
  readonly to: string;
  readonly nodes: number;
  readonly pauseMs: number;
  readonly doors: readonly string[] | undefined;
}

/** `meridian migrate cutover`: copies the last changes, verifies, and prints the new endpoints. */
export async function cutover(
  address: string,
  given: string | undefined,
  options: CutoverOptions,
): Promise<ExitCode> {
  if (options.yes !== true && !process.stdin.isTTY) {
    throw usageError(`stop all writers to ${address} first, then confirm with --yes`);
  }
  const stop = new AbortController();
  void interruption().then(() => stop.abort());
  using line = new StatusLine(options.output === "text" && process.stderr.isTTY);
  let state: CutoverState = "not-cut-over";
  const onState = (next: CutoverState): void => void (state = next);
  const steps = { ...stepsOf(address, options, line, stop.signal), onState };
  const work = async (meridian: Meridian, path: string | undefined, access: FleetAccess) => {
    const backend = await backendOf(meridian, { address, path }, access);
    const choice = { ...options, answerMsMax: options.timeout };
    const move = moveOf(meridian, address, backend?.root ?? path, choice, line.showRead);
    const raise = async (cluster: string, above: number): Promise<void> => {
      try {
        await raiseRevisions(accessTo(options), cluster, above, options.timeout);
      } catch (error) {
        if (!options.acceptLowerRevisions || !hasCode(error, "PERMISSION_DENIED")) throw error;
      }
    };
    const done = await (backend === undefined
      ? new Cutover(meridian, move, { ...steps, raiseRevisions: raise }).run()
      : cutOverBackend(meridian, move, backend, { ...steps, access: accessTo(options) }));
    line.clear();
    if (done.abandoned > 0) {
      note(
        `abandoned ${counted(done.abandoned, "znode")} owned by leases or sessions at ${address}`,
      );
    }
    // The cutover is complete, so it must not look like a failure.
    const doors = await doorsFor(options, move).catch((error: unknown) => {
      note(`the doors could not be listed: ${failureOf(error).message}`);
      return undefined;
    });
    return { from: address, to: move.to, ...done, doors };
  };
  const result = await withTarget(address, given, options, work).catch((error: unknown) => {
    throw withState(error, state, address);
  });
  if (options.output === "json") {
    await printJson({ ...result, doors: result.doors ?? [] });
    return exitCodes.ok;
  }
  steps.onOmissions(result.omissions);
  await tellDone(address, result);
  return exitCodes.ok;
}

/** Finds the target, and connects. All steps share one status, which waits for each silent node. */
async function withTarget<T>(
  address: string,
  given: string | undefined,
  options: CutoverOptions,
  work: (meridian: Meridian, path: string | undefined, access: FleetAccess) => Promise<T>,
): Promise<T> {
  let fleet: Promise<FleetStatus> | undefined;
  const look = () => (fleet ??= lookAtFleet(options));
  const path = await targetOf(address, given, options, look);
  const access = { ...accessTo(options), look };
  return await withMeridian(options, (meridian) => work(meridian, path, access));
}

/** Says what was copied, and where the clients go. */
async function tellDone(address: string, { to, nodes, pauseMs, doors }: Done): Promise<void> {
  const { kind } = parseSource(address);
  const system = { consul: "Consul", etcd: "etcd", zookeeper: "ZooKeeper" }[kind];
  await print(
    `${to} has all ${nodes} znodes; ` +
      `the cutover finished ${(pauseMs / 1000).toFixed(1)} s after the last write\n`,
  );
  if (kind === "consul")
    await print("Consul applications must use the Meridian client from now on\n");
  else if (doors === undefined)
    await print("an administrator can list the new addresses with `meridian doors`\n");
  else if (doors.length === 0)
    await print(`no door serves ${to}; configure one for ${system} clients\n`);
  else await print(`point ${system} clients to ${doors.join(",")}\n`);
}

/** Adds to a failure what it leaves, since the operator must know where to start the clients. */
function withState(error: unknown, state: CutoverState, address: string): unknown {
  const { exitCode, code, message, retryable } = failureOf(error);
  // Another command may have cut over, and then the refusal says so.
  const isRefusal = exitCode === exitCodes.usage || exitCode === exitCodes.conflict;
  if (code === "INTERNAL" || (isRefusal && state === "not-cut-over")) return error;
  const stays = `this command has not cut over, so clients stay with ${address}`;
  const left = {
    "not-cut-over": stays,
    "acls-set": `${stays}; the copy may have some of its ACLs`,
    unknown: "the cutover may be complete: see `meridian migrate status` before you start clients",
  }[state];
  const options = { cause: error, retryable, details: { state } };
  return new CommandError(exitCode, code, `${message}; ${left}`, options);
}

/** Returns the operator prompts and progress callbacks of a cutover. */
function stepsOf(address: string, options: CutoverOptions, line: StatusLine, signal: AbortSignal) {
  let isWaitTold = false;
  return {
    quietMs: options.quiet,
    abandonsSessions: options.abandonSessions === true,
    signal,
    writersStopped: options.yes === true ? undefined : () => askToStop(address),
    onOmissions: omissionNotes((text) => line.note(text)),
    onStrays: (text: string) => line.note(text),
    onCopied: () => line.clear(),
    onHolders(text: string, leftMs: number): void {
      const waiting = `waiting up to ${Math.ceil(leftMs / 1_000)} s`;
      if (isWaitTold) line.show(`${waiting}: ${text}`);
      else line.note(`${address} is still in use, ${waiting}: ${text}`);
      isWaitTold = true;
    },
    onWaiting: (reason: string) => line.show(reason),
    onComparing: (nodes: number) => line.show(`comparing ${nodes} znodes`),
    onLateWrite: (at: string | undefined) => line.note(`${address} is still changing: ${at}`),
    onAway: (reason: string) => line.note(`${reason}; retrying`),
  };
}

async function askToStop(address: string): Promise<void> {
  const input = createInterface({ input: process.stdin, output: process.stderr });
  await input.question(`Stop all writers to ${address}, then press Enter: `);
  input.close();
}
