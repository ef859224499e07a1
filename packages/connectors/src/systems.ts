import type { Backend } from "@meridian/region";

import { consulBackend } from "./backends/consul-backend.ts";
import { etcdBackend } from "./backends/etcd-backend.ts";
import { zookeeperBackend } from "./backends/zookeeper-backend.ts";
import { type ImportSource, parseSource, placeOf, type SourceOptions } from "./address.ts";
import { followConsul } from "./sources/consul-source.ts";
import type { OnRead } from "./sources/copied-node.ts";
import { followEtcd, pathsOf } from "./sources/etcd-source.ts";
import type { Snapshot, SourceEvent } from "./sources/source-change.ts";
import { followZookeeper } from "./sources/zookeeper-source.ts";

/** Returns the prefix of the target paths that the selected part of the source maps to. */
export function startOf({ kind, part }: ImportSource, to: string): string {
  if (kind === "zookeeper") return to === "/" ? to : `${to}/`;
  return pathsOf(to, part);
}

/**
 * Yields a snapshot of a source, then its changes, with the paths that they have below `to`.
 * Returns when `signal` aborts.
 * @throws {Error} if no server is reachable, or the source refuses.
 */
export async function* followSystem(
  source: ImportSource,
  to: string,
  options: SourceOptions & { readonly onRead: OnRead },
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const { kind, part } = source;
  const follow = { consul: followConsul, etcd: followEtcd, zookeeper: followZookeeper }[kind];
  return yield* follow({ ...placeOf(source, options), part }, to, options.onRead, signal);
}

/** Reads a source once: the snapshot that its events begin with. */
export async function snapshotOf(
  events: (signal: AbortSignal) => AsyncIterable<SourceEvent>,
): Promise<Snapshot> {
  for await (const event of events(new AbortController().signal)) {
    if (event.kind === "whole") return event;
  }
  throw new Error("the source ended before its snapshot");
}

/** Creates a backend for an external system. `options` is called for each connection. */
export function systemAt(
  address: string,
  root: string,
  options: () => Promise<SourceOptions>,
): Backend {
  const source = parseSource(address);
  const place = async () => placeOf(source, await options());
  const known = { name: address, root, part: source.part, place };
  const systems = { consul: consulBackend, etcd: etcdBackend, zookeeper: zookeeperBackend };
  return systems[source.kind](known);
}
