import { addWatchRequest, errorCode, nothing, opcode } from "@meridian/doors/zookeeper-protocol";

import type { OnRead } from "./copied-node.ts";
import type { SourceEvent } from "./source-change.ts";
import { connectToAny, type SourcePart } from "./source-place.ts";
import { ZookeeperConnection, ZookeeperError } from "./zookeeper-connection.ts";
import { ZookeeperReader } from "./zookeeper-reader.ts";

/** ZooKeeper's `AddWatchMode` for a node and all below it. */
const recursive = 1;
/** Poll interval while no watch events arrive. */
const lookMs = 250;
/**
 * Minimum pause between full scans of a server before 3.6, which has no recursive watches. The
 * pause is also at least four times as long as the last scan.
 */
const walkMsMin = 1_000;
/** Interval between full reloads, since ACLs and sequence counters trigger no watch events. */
const renewMs = 3_600_000;

/**
 * Yields a snapshot of a ZooKeeper subtree, with its root mapped to `to`, then its changes. Nodes
 * created or deleted during the scan may be missing from the snapshot. ZooKeeper does not expose
 * container or TTL modes to clients. Returns when `signal` aborts.
 * @throws {Error} if read access to a node is denied or the connection is lost.
 */
export async function* followZookeeper(
  source: SourcePart,
  to: string,
  onRead: OnRead,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const root = source.part || "/";
  const connect = () => connectToAny(source, (place) => ZookeeperConnection.open(place));
  const changed = new ChangedPaths();
  using first = await connect();
  const isWatched = await watch(first, root, changed);
  // An old server closes the connection after an unknown opcode.
  using second = isWatched ? undefined : await connect();
  const reader = new ZookeeperReader(second ?? first, root, to);
  let walkMs = walkMsMin;
  while (!signal.aborted) {
    yield { kind: "whole", nodes: await reader.readAll(onRead) };
    const renewAtMs = performance.now() + renewMs;
    while (!signal.aborted && performance.now() < renewAtMs) {
      const paths = await changed.next(isWatched ? lookMs : walkMs, signal);
      const beganMs = performance.now();
      const found = isWatched ? await reader.read(paths) : await reader.readChanged();
      if (!isWatched) walkMs = Math.max(walkMsMin, 4 * (performance.now() - beganMs));
      if (found.nodes.length + found.gone.length > 0) yield { kind: "changes", ...found };
      await reader.sync();
      if (changed.isEmpty) yield { kind: "current" };
    }
  }
  return undefined;
}

/** Sets a recursive watch. Returns false if the server is older than 3.6. */
async function watch(
  connection: ZookeeperConnection,
  path: string,
  changed: ChangedPaths,
): Promise<boolean> {
  connection.onEvent = (each) => changed.add(each);
  try {
    await connection.ask(opcode.addWatch, [addWatchRequest, { path, mode: recursive }], nothing);
    return true;
  } catch (error) {
    if (error instanceof ZookeeperError && error.error === errorCode.unimplemented) return false;
    throw error;
  }
}

/** The paths of watch events that have not been processed yet. */
class ChangedPaths {
  readonly #paths = new Set<string>();
  #wake: () => void = () => undefined;

  get isEmpty(): boolean {
    return this.#paths.size === 0;
  }

  add(path: string): void {
    this.#paths.add(path);
    this.#wake();
  }

  /** Drains the pending paths, waiting up to `withinMs` if there are none. */
  async next(withinMs: number, signal: AbortSignal): Promise<readonly string[]> {
    if (this.isEmpty && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, withinMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
        signal.addEventListener("abort", this.#wake, { once: true });
      });
      signal.removeEventListener("abort", this.#wake);
    }
    const paths = [...this.#paths];
    this.#paths.clear();
    return paths;
  }
}
