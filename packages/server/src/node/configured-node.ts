import type { NodeConfig } from "../config/node-config.ts";
import type { RestoreSource } from "../data/restored-data.ts";
import { openLog } from "../observability/log.ts";
import { startReturning } from "./returning-node.ts";
import { startFailure } from "./start-failure.ts";
import { type RunningNode, startNode } from "./start-node.ts";
import { placeOf } from "./tier-options.ts";

/** Fills the directory of a node without data from a backup: see `restoreData`. */
export async function restoreConfigured(config: NodeConfig, source: RestoreSource): Promise<void> {
  const { restoreData } = await import("../data/restored-data.ts");
  const log = openLog(config.log.level, { node: config.node });
  await restoreData(config, placeOf(config), source, log);
}

/**
 * Starts a node that logs to `logFile`, or to stderr by default. Startup and runtime failures
 * include advice for the operator.
 */
export async function startConfigured(config: NodeConfig, logFile?: string): Promise<RunningNode> {
  const { node, role, dataLoss } = config;
  const start = dataLoss === "rejoin" ? startReturning : startNode;
  const log = openLog(config.log.level, { node }, logFile);
  try {
    const running = await start(config, { log });
    log.info({ role, listen: config.listen, advertise: config.advertise }, "started");
    const failed = running.failed.catch((error: unknown) => {
      throw startFailure(config, error);
    });
    failed.catch(() => {});
    return { ...running, failed };
  } catch (error) {
    throw startFailure(config, error);
  }
}
