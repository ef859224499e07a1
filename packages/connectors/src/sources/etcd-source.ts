import {
  bigintOf,
  bytesOf,
  keyAfter,
  keyOf,
  type KeyValue,
  numberOf,
  pathOf,
  type WatchResponse,
} from "@meridian/doors/etcd-protocol";

import type { CopiedNode, OnRead } from "./copied-node.ts";
import { EtcdConnection, refusalOf } from "./etcd-connection.ts";
import type { SourceEvent } from "./source-change.ts";
import type { SourcePlace } from "./source-place.ts";

/** Maximum keys per range response. */
const pageMax = 500;
/** Interval between watch progress requests. */
const progressMs = 250;

/** The etcd server and key prefix to read. */
export interface EtcdSource extends SourcePlace {
  /** Key prefix, or "" for all keys. */
  readonly prefix: string;
}

/**
 * Reads the keys of an etcd cluster at one revision, and maps them to paths as a door at `root`
 * does. Keys with a lease are marked as ephemeral.
 * @throws {Error} if the server is unreachable or rejects a request.
 */
export async function readEtcd(
  source: EtcdSource,
  root: string,
  onRead: OnRead,
): Promise<readonly CopiedNode[]> {
  using connection = await EtcdConnection.open(source);
  return (await readAll(connection, source, root, onRead)).nodes;
}

/**
 * Yields a snapshot of all keys at one revision, then each later change. Yields a new snapshot if
 * the watch's revision is compacted. Returns when `signal` aborts.
 * @throws {Error} if the server is unreachable or rejects a request.
 */
export async function* followEtcd(
  source: EtcdSource,
  root: string,
  onRead: OnRead,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  using connection = await EtcdConnection.open(source);
  while (!signal.aborted) {
    const { nodes, revision } = await readAll(connection, source, root, onRead);
    yield { kind: "whole", nodes };
    yield* watch(connection, source, root, revision + 1, signal);
  }
  return undefined;
}

async function* watch(
  connection: EtcdConnection,
  { prefix }: EtcdSource,
  root: string,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const stream = connection.watches();
  const stop = (): void => stream.cancel();
  signal.addEventListener("abort", stop, { once: true });
  const asking = setInterval(() => stream.write({ progress_request: {} }), progressMs);
  stream.write({ create_request: { ...rangeOf(prefix), start_revision: revision } });
  try {
    for await (const response of stream as AsyncIterable<WatchResponse>) {
      // The revision has been compacted.
      if (numberOf(response.compact_revision) !== 0) return undefined;
      if (response.canceled === true)
        throw new Error(response.cancel_reason || "it ends the watch");
      if (response.created !== true) yield eventOf(response, root);
    }
    if (!signal.aborted) throw new Error("the server ended the watch");
    return undefined;
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error instanceof Error && "details" in error ? refusalOf(error) : error;
  } finally {
    clearInterval(asking);
    signal.removeEventListener("abort", stop);
    stream.on("error", () => undefined);
    stream.cancel();
  }
}

/** The final state of each changed key. A response without events is a progress notification. */
function eventOf({ events = [] }: WatchResponse, root: string): SourceEvent {
  if (events.length === 0) return { kind: "current" };
  const last = new Map(events.map(({ type, kv }) => [keyOf(kv.key), { type, kv }]));
  const nodes: CopiedNode[] = [];
  const gone: string[] = [];
  for (const [key, { type, kv }] of last) {
    if (type === 0) nodes.push(nodeOf(kv as KeyValue, root));
    else gone.push(pathOf(root, key));
  }
  return { kind: "changes", nodes, gone };
}

async function readAll(
  connection: EtcdConnection,
  { prefix }: EtcdSource,
  root: string,
  onRead: OnRead,
): Promise<{ readonly nodes: readonly CopiedNode[]; readonly revision: number }> {
  const nodes: CopiedNode[] = [];
  const { key: first, range_end } = rangeOf(prefix);
  let key = first;
  let revision = 0;
  for (;;) {
    const answer = await connection.range({ key, range_end, limit: pageMax, revision });
    revision ||= numberOf(answer.header.revision);
    nodes.push(...answer.kvs.map((each) => nodeOf(each, root)));
    onRead(nodes.length);
    const last = answer.kvs.at(-1);
    if (!answer.more || last === undefined) return { nodes, revision };
    key = Buffer.concat([last.key, Buffer.alloc(1)]);
  }
}

/** The etcd range for a prefix. A zero byte at either end means unbounded. */
export function rangeOf(prefix: string): { key: Buffer; range_end: Buffer } {
  const key = prefix === "" ? Buffer.alloc(1) : Buffer.from(prefix);
  return { key, range_end: bytesOf(keyAfter(keyOf(Buffer.from(prefix))) ?? "\0") };
}

function nodeOf({ key, value, lease }: KeyValue, root: string): CopiedNode {
  const node = { path: pathOf(root, keyOf(key)), data: value };
  return bigintOf(lease) !== 0n ? { ...node, ephemeral: true } : node;
}

/** The path prefix that corresponds to a key prefix. */
export function pathsOf(root: string, prefix: string): string {
  const base = root === "/" ? "" : root;
  if (prefix === "") return `${base}/`;
  if (!prefix.endsWith("/")) return pathOf(root, keyOf(Buffer.from(prefix)));
  return `${prefix === "/" ? base : pathOf(root, keyOf(Buffer.from(prefix.slice(0, -1))))}/`;
}
