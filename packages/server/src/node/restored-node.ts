import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

import {
  type BackupStore,
  type Beginning,
  type Choice,
  recordBeginning,
  recordEra,
  recordName,
} from "@meridian/backup";
import { diagnose, durationText, OperatorError } from "@meridian/input";
import { eraOf } from "@meridian/wire";
import { shell } from "@meridian/zones";

import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import {
  hasData,
  readRestoration,
  restoreData,
  type RestoreSource,
} from "../data/restored-data.ts";
import type { Log } from "../observability/log.ts";
import { statusOfOthers } from "./other-members.ts";
import type { RunningNode } from "./start-node.ts";
import { placeOf } from "./tier-options.ts";

/**
 * Callbacks that locate the backup for a node without data. Neither is called if the node has data.
 */
export interface RestoreRequest {
  /** Opens the store that holds a cluster's backups. */
  openStore(cluster: string): Promise<BackupStore>;
  /** Selects a cluster's backup from its store. `warn` gets what the choice may miss. */
  choose(
    store: BackupStore,
    cluster: string,
    warn: (text: string) => void,
  ): Promise<RestoreSource & Choice>;
}

/**
 * The file that holds the restored incarnation until the backup store records that it has begun.
 */
const unrecordedFile = "restore-unrecorded";
const leaderPollMs = 20;
const retryMs = 10_000;

/**
 * Starts a node, restoring it from a backup if it has no data and its cluster is not running.
 * `start` receives the incarnation of the running cluster that the node must join.
 */
export async function startRestoring(
  config: NodeConfig,
  request: RestoreRequest,
  log: Log,
  start: (incarnation?: number) => Promise<RunningNode>,
): Promise<RunningNode> {
  const { data } = config;
  if (data === undefined) return await start();
  const isKept = await hasData(config, data, log);
  if (isKept) {
    const remedy = "to restore, move it aside on every member; otherwise remove --restore";
    log.warn({ data }, `skipping the restore: the node already has data; ${remedy}`);
  }
  const running = isKept ? undefined : await restore(config, request, log);
  if (running !== undefined)
    log.warn({ data }, "skipping the restore: the cluster is already running");
  const node = await start(running);
  if (!existsSync(join(data, unrecordedFile))) return node;
  const closing = new AbortController();
  void recordOnceBegun(config, { node, request, log, signal: closing.signal });
  return {
    ...node,
    close() {
      closing.abort();
      return node.close();
    },
  };
}

/** Restores the node's data, or returns the incarnation in which its cluster is running. */
async function restore(
  config: NodeConfig,
  request: RestoreRequest,
  log: Log,
): Promise<number | undefined> {
  const before = await runningIncarnation(config, log);
  if (before !== undefined) return before;
  const startedMs = performance.now();
  const { node, data = "" } = config;
  const place = placeOf(config);
  const { cluster } = place;
  const warn = (text: string): void => log.warn({ cluster }, text);
  const source = await request.choose(await request.openStore(cluster), cluster, warn);
  const backup = source.manifest.id;
  const at = new Date(source.atMs).toISOString();
  const ageText = durationText(Math.max(1, Date.now() - source.atMs));
  const age = source.mayBeOlder ? `${ageText} or more` : ageText;
  log.warn({ backup, at, age }, "reading a backup; writes after its moment are lost");
  const [read] = await Promise.allSettled([readRestoration(config, source, log)]);
  // The other members may have started in the meantime. Their record in the store, or a mirror of
  // their writes, would then have made this node refuse.
  const since = await runningIncarnation(config, log);
  if (since !== undefined) return since;
  if (read.status === "rejected") throw read.reason;
  const restoration = read.value;
  const { incarnation } = restoration;
  const stage = config.cluster.length === 1 ? "begun" : "preparing";
  const isWritable = await announce(source, { cluster, node, incarnation }, stage, log);
  if (isWritable) writeFileSync(join(data, unrecordedFile), String(incarnation), { flush: true });
  await restoreData(config, place, restoration, log);
  const ms = Math.round(performance.now() - startedMs);
  log.warn({ backup, at, incarnation, ms }, "restored from a backup");
  return undefined;
}

/** The incarnation in which the other members have a leader and a tree, if any. */
async function runningIncarnation(config: NodeConfig, log: Log): Promise<number | undefined> {
  const others = await statusOfOthers(config, log);
  return others.find(({ leader, znodes }) => leader !== "" && znodes > 1)?.incarnation;
}

/**
 * Records the restore in the store. Returns false if that fails but the operator specified the
 * incarnation.
 * @throws {OperatorError} on any other failure, because the next restore would reuse the same
 * numbers.
 */
async function announce(
  { store, incarnation: chosen }: RestoreSource,
  beginning: Beginning,
  stage: "preparing" | "begun",
  log: Log,
): Promise<boolean> {
  try {
    await recordBeginning(store, beginning, stage);
    return true;
  } catch (cause) {
    const what = `the restore cannot be recorded in ${store.location}: ${diagnose(cause).message}`;
    if (chosen === undefined) {
      const flag = shell`--incarnation ${beginning.incarnation}`;
      const advice =
        "Grant write access to it, or start all nodes with " +
        `${flag} and use a higher value next time`;
      throw new OperatorError("IO", `${what}. ${advice}`, { cause });
    }
    log.warn({ error: what }, "the next restore requires a higher --incarnation");
    log.warn(
      { file: recordName(beginning, "begun") },
      "create this empty file in the backup location, or new backups there count as a rehearsal's",
    );
    return false;
  }
}

interface Started {
  readonly node: RunningNode;
  readonly request: RestoreRequest;
  readonly log: Log;
  /** Aborted when the node closes. */
  readonly signal: AbortSignal;
}

/**
 * Records the incarnation as used, and its era, once the cluster has a leader. Until then, members
 * that have yet to be restored must see it as unused.
 */
async function recordOnceBegun(config: NodeConfig, started: Started): Promise<void> {
  const { node, request, log, signal } = started;
  const cluster = clusterOf(config);
  const file = join(config.data ?? "", unrecordedFile);
  const rest = (forMs: number) => pause(forMs, undefined, { ref: false });
  while (!signal.aborted) {
    const term = node.leaderTerm();
    if (term === undefined) {
      await rest(leaderPollMs);
      continue;
    }
    try {
      const incarnation = Number(readFileSync(file, "utf8"));
      const beginning = { cluster, node: config.node, incarnation };
      const store = await request.openStore(cluster);
      await recordBeginning(store, beginning, "begun");
      await recordEra(store, beginning, eraOf(term));
      return rmSync(file, { force: true });
    } catch (error) {
      log.warn(
        { error: diagnose(error).message },
        "the restore has not been recorded in the backup location yet",
      );
      await rest(retryMs);
    }
  }
}
