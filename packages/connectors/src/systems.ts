import type { Backend } from "@meridian/backends";
import { type ImportSource, parseSource, placeOf, type SourceOptions } from "./address.ts";
import { consulBackend } from "./consul/backend.ts";
import { etcdBackend } from "./etcd/backend.ts";
import { pathsOf } from "./etcd/keys.ts";
import {
  type ReadOptions,
  type Snapshot,
  type SourceEvent,
  sourceEventsOf,
} from "./source-events.ts";
import { zookeeperBackend } from "./zookeeper/backend.ts";

const connectors = { consul: consulBackend, etcd: etcdBackend, zookeeper: zookeeperBackend };

/** Returns the prefix of the target paths that the selected part of the source maps to. */
export function startOf({ kind, part }: ImportSource, to: string): string {
  if (kind === "zookeeper") return to === "/" ? to : `${to}/`;
  return pathsOf(to, part);
}

/**
 * Yields a snapshot of a source, then its changes, with paths mapped below `to`. Returns when
 * `signal` aborts.
 * @throws {Error} if no server is reachable, or the source rejects a request.
 */
export function followSystem(
  source: ImportSource,
  to: string,
  options: SourceOptions & ReadOptions,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const { kind, part } = source;
  const place = () => Promise.resolve(placeOf(source, options));
  return sourceEventsOf(
    connectors[kind]({ name: kind, root: to, part, servers: source.servers.length, place }),
    options,
    signal,
  );
}

/** Reads a source once, returning the initial snapshot of its event stream. */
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
  const known = { name: address, root, part: source.part, servers: source.servers.length, place };
  return connectors[source.kind](known);
}
