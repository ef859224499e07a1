import { existsSync, rmdirSync } from "node:fs";

import { setTimeout as sleep } from "node:timers/promises";
import { readFleet, startingConfig } from "@meridian/fleet/file";
import { defaultAddress, makeDirectory } from "@meridian/input";
import { type RunningNode, startConfigured, startRestored } from "@meridian/server";
import {
  type NodeConfig,
  readNodeConfig,
  singleNode,
  type SingleNodeOptions,
} from "@meridian/server/config";
import type { ServerReport } from "@meridian/server/process";
import { shell } from "@meridian/zones";

import { type RestoreOptions, restoreRequest } from "../backup/restore-request.ts";
import { usageError } from "../failure/command-error.ts";
import type { ExitCode } from "../failure/exit-code.ts";
import { failureOf, reportFailure } from "../failure/report.ts";
import { ServiceNotices } from "./service-notices.ts";

/**
 * Grace period for closing nodes. Storage is crash-safe, so exiting when the period ends loses no
 * data.
 */
const closeMsMax = 1_500;

/** Runs the nodes of the given configuration files. See `runNodes`. */
export function runServer(files: readonly string[], restore?: RestoreOptions): Promise<number> {
  return runNodes(
    files.map((file) => readNodeConfig(file)),
    { restore },
  );
}

/**
 * Runs one node of a fleet file, or all its nodes in a region. See `runNodes`.
 * @throws {CommandError} a usage error when the file has no such node or region.
 */
export function runFleet(
  file: string,
  { node, region }: Pick<SingleNodeOptions, "node" | "region">,
  restore?: RestoreOptions,
): Promise<number> {
  const fleet = readFleet(file);
  if (node !== undefined) return runNodes([startingConfig(fleet, node)], { restore });
  const nodes = fleet.nodes.filter((each) => each.region === region);
  if (nodes.length === 0) {
    const regions = [...new Set(fleet.nodes.map((each) => each.region))].join(", ");
    throw usageError(`${file} has no nodes in region ${region}; its regions are ${regions}`);
  }
  return runNodes(
    nodes.map(({ name }) => startingConfig(fleet, name)),
    { restore },
  );
}

/** Runs a single-node platform, which needs no configuration. See `runNodes`. */
export function runSingleNode(
  options: SingleNodeOptions,
  restore?: RestoreOptions,
): Promise<number> {
  const config = singleNode(options);
  const onStarted = (): void => {
    if (!process.stderr.isTTY) return;
    const at = config.advertise === defaultAddress ? [] : ["--endpoints", config.advertise];
    process.stderr.write(
      `Meridian is serving on ${config.advertise}; its data is in ${config.data}.\nTry: ` +
        shell`meridian put /hello ${["world", ...at]}; meridian get ${["/hello", ...at]}\n`,
    );
  };
  return runNodes([config], { restore, onStarted });
}

interface RunOptions {
  /** The backup from which nodes without data are restored. */
  readonly restore?: RestoreOptions | undefined;
  readonly onStarted?: () => void;
}

/**
 * Runs nodes in this process until it receives SIGTERM or SIGINT, or until the local platform that
 * started it exits. Resolves with the exit code.
 */
async function runNodes(
  configs: readonly NodeConfig[],
  { restore, onStarted = () => {} }: RunOptions,
): Promise<number> {
  refuseDoubles(configs);
  const notices = new ServiceNotices();
  const impatience = new AbortController();
  const request = restore && restoreRequest(restore, impatience.signal);
  const directories = configs.flatMap(({ data }) => data ?? []);
  const missing = directories.filter((each) => !existsSync(each));
  for (const each of directories) makeDirectory(each);
  // A node that is restored may be waiting for another cluster.
  const stopped = stopRequest().then(() => impatience.abort());
  const starting = configs.map((config) =>
    request === undefined ? startConfigured(config) : startRestored(config, request),
  );
  try {
    await Promise.all(starting);
  } catch (error) {
    const exitCode = told(error);
    impatience.abort();
    await close(await settled(starting));
    for (const each of missing) removeEmpty(each);
    return exitCode;
  }
  const nodes = await Promise.all(starting);
  tell({ kind: "started" });
  void notices.readyWhen(async () => {
    const answers = await Promise.all(nodes.map((node) => node.isReady()));
    return answers.every(Boolean);
  });
  onStarted();
  const failures = nodes.map(({ failed }) => failed);
  try {
    await Promise.race([stopped, ...failures]);
    notices.stopping();
    // Skip this under a local platform, which stops all its processes at once.
    if (!process.connected) await retire(configs, nodes);
    return 0;
  } catch (error) {
    notices.stopping();
    return told(error);
  } finally {
    await close(nodes);
  }
}

/** Removes a directory if it is empty, to clean up after a failed start. */
function removeEmpty(directory: string): void {
  try {
    rmdirSync(directory);
  } catch {
    // The directory is not empty, or another process has removed it.
  }
}

/** Reports a fatal error and returns its exit code. */
function told(error: unknown): ExitCode {
  const failure = failureOf(error);
  tell({ kind: "failed", code: failure.code, message: failure.message });
  reportFailure(failure, "text");
  return failure.exitCode;
}

function refuseDoubles(configs: readonly NodeConfig[]): void {
  for (const key of ["node", "listen", "data"] as const) {
    const values = configs.map((config) => config[key]).filter((value) => value !== undefined);
    const double = values.find((value, index) => values.indexOf(value) !== index);
    if (double !== undefined && !double.endsWith(":0")) {
      throw usageError(`two configurations have the same ${key}: ${double}`);
    }
  }
}

/** Resolves on the first request to stop. */
function stopRequest(): Promise<void> {
  return new Promise((resolve) => {
    process.once("SIGTERM", () => resolve());
    // Ctrl-C in a terminal reaches every process, so ignore it and let the local platform stop this
    // one.
    if (process.connected) process.on("SIGINT", () => {});
    else process.once("SIGINT", () => resolve());
    process.once("disconnect", () => resolve());
  });
}

function tell(report: ServerReport): void {
  if (process.connected) process.send?.(report);
}

async function settled(starting: readonly Promise<RunningNode>[]): Promise<readonly RunningNode[]> {
  const results = await Promise.allSettled(starting);
  return results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
}

async function retire(
  configs: readonly NodeConfig[],
  nodes: readonly RunningNode[],
): Promise<void> {
  const leaving = configs.map(({ node }) => node);
  await Promise.allSettled(nodes.map((node) => node.retire(leaving)));
}

async function close(nodes: readonly RunningNode[]): Promise<void> {
  const closing = Promise.allSettled(nodes.map((node) => node.close()));
  await Promise.race([closing, sleep(closeMsMax, undefined, { ref: false })]);
}
