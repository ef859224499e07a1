import type { NodeConfig } from "../config/node-config.ts";
import { type Log, openLog } from "../observability/log.ts";
import type { RestoreRequest } from "./restored-node.ts";
import { startReturning } from "./returning-node.ts";
import { startFailure } from "./start-failure.ts";
import { type RunningNode, startNode } from "./start-node.ts";

/** Like `startConfigured`, but a node without data is first restored from a backup. */
export async function startRestored(
  config: NodeConfig,
  request: RestoreRequest,
): Promise<RunningNode> {
  const { startRestoring } = await import("./restored-node.ts");
  const log = openLog(config.log.level, { node: config.node });
  return await startRestoring(config, request, log, (joined) => startLogged(config, log, joined));
}

/**
 * Starts a node that logs to `logFile`, or to stderr by default. Startup and runtime failures
 * include advice for the operator.
 */
export async function startConfigured(config: NodeConfig, logFile?: string): Promise<RunningNode> {
  return await startLogged(config, openLog(config.log.level, { node: config.node }, logFile));
}

async function startLogged(
  config: NodeConfig,
  log: Log,
  incarnation?: number,
): Promise<RunningNode> {
  const { role, dataLoss } = config;
  const start = dataLoss === "rejoin" ? startReturning : startNode;
  for (const { path, message } of config.mistakes ?? [])
    log.warn({ error: `${path}: ${message}` }, "check the configuration");
  try {
    const running = await start(config, { log, incarnation });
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
