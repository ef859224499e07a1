import type { IncarnationChange } from "@meridian/global";
import type { Storage } from "@meridian/storage";

import type { NodeConfig } from "../config/node-config.ts";
import { moveData, retireData, storedIncarnation } from "../data/member-data.ts";
import { withMachineWildcards } from "../listeners/wildcards.ts";
import { logCrashes } from "../observability/crash-log.ts";
import type { Log } from "../observability/log.ts";
import { loopDelay } from "../observability/loop-delay.ts";
import { openDependencies } from "./dependencies.ts";
import { release } from "./disposal.ts";
import { incarnationOfOthers, laterIncarnation } from "./other-members.ts";
import { startServer } from "./server.ts";

/** A running node, which serves until it is closed. */
export interface RunningNode {
  /** Rejects when the node must stop, with a reason for its operator. */
  readonly failed: Promise<never>;
  /** Whether the node's cluster has a known leader. */
  hasLeader(): boolean;
  /** The Raft term of the known leader, if there is one. */
  leaderTerm(): number | undefined;
  /** What `/readyz` answers: whether the node serves clients, and the next one may be stopped. */
  isReady(): Promise<boolean>;
  /**
   * Redirects new clients and transfers leadership, so that shutdown does not interrupt clients.
   * `leaving` lists the nodes that are shutting down at the same time.
   */
  retire(leaving: readonly string[]): Promise<void>;
  close(): Promise<void>;
}

/** Options for starting a node. */
export interface StartOptions {
  readonly log: Log;
  /**
   * The incarnation that a node without data joins. Defaults to the one that the other members
   * report.
   */
  readonly incarnation?: number | undefined;
}

/**
 * Starts one node. When its cluster enters a new incarnation, the node migrates its data and
 * restarts its server. It does the same to rebuild data that has diverged. If startup fails, all
 * resources are released.
 * @throws {StorageError | ListenError | InputError}
 */
export async function startNode(config: NodeConfig, options: StartOptions): Promise<RunningNode> {
  const disposers = new AsyncDisposableStack();
  try {
    return await start(withMachineWildcards(config), options, disposers);
  } catch (error) {
    // The operator needs the cause of the failed start, not a cleanup error.
    await disposers.disposeAsync().catch(() => {});
    throw error;
  }
}

async function start(
  config: NodeConfig,
  options: StartOptions,
  disposers: AsyncDisposableStack,
): Promise<RunningNode> {
  loopDelay(); // The first call starts the measurement.
  disposers.defer(logCrashes(options.log));
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  failed.catch(() => {});
  let isClosed = false;
  let restarts = Promise.resolve();
  const restartSoon = (...how: Parameters<typeof restart>): void => {
    restarts = restarts.then(() => restart(...how)).catch(fail);
  };
  const onIncarnation = (change: IncarnationChange): void =>
    restartSoon(change.incarnation, (storage) => moveData(config, storage, change, options.log));
  // The data is marked, so opening it again rebuilds it.
  const onDiverged = (incarnation: number) => restartSoon(incarnation, (it) => it.close());

  const dependencies = await openDependencies(config, options.log, disposers);
  const { promise: superseded, resolve: onSuperseded } = Promise.withResolvers<void>();
  const context = { ...dependencies, fail, onIncarnation, onDiverged, onSuperseded };
  const joined = async () =>
    options.incarnation ?? (await incarnationOfOthers(config, options.log));
  const first = config.data === undefined ? 0 : await storedIncarnation(config, joined);
  let opened = disposers.use(new AsyncDisposableStack());
  let server = await startServer(config, first, context, opened);

  async function restart(
    incarnation: number,
    move: (storage: Storage) => Promise<void>,
  ): Promise<void> {
    if (isClosed || server.storage === undefined) return;
    await server.stop();
    await move(server.storage);
    await release(opened);
    opened = disposers.use(new AsyncDisposableStack());
    if (!isClosed) server = await startServer(config, incarnation, context, opened);
  }

  const isBlank = (): boolean =>
    !isClosed &&
    server.storage?.identity.incarnation === first &&
    !server.storage.member.admitted &&
    server.storage.log.lastIndex() === 0;
  const retire = (storage: Storage) => retireData(config, storage, options.log);
  superseded
    .then(() => laterIncarnation(config, first, isBlank, options.log))
    .then((later) => later === undefined || restartSoon(later, retire), fail);

  return {
    failed,
    hasLeader: () => server.leaderTerm() !== undefined,
    leaderTerm: () => server.leaderTerm(),
    isReady: () => restarts.then(() => server.isReady()),
    retire: (leaving) => restarts.then(() => server.retire(leaving)),
    async close() {
      isClosed = true;
      await restarts;
      await release(disposers);
    },
  };
}
