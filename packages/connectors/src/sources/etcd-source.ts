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
import { connectToAny, type SourcePart } from "./source-place.ts";

/** Interval between watch progress requests. */
const progressMs = 250;

/**
 * Yields a snapshot of all keys at one revision, then each later change. Yields a new snapshot if
 * the watch's revision is compacted. Keys get the paths of a door at `root`, and those with a lease
 * are marked as ephemeral. Returns when `signal` aborts.
 * @throws {Error} if no server is reachable, or one rejects a request.
 */
export async function* followEtcd(
  source: SourcePart,
  root: string,
  onRead: OnRead,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const range = rangeOf(source.part);
  using connection = await connectToAny(source, (place) => EtcdConnection.open(place, range.key));
  while (!signal.aborted) {
    const nodes: CopiedNode[] = [];
    let revision = 0;
    for await (const page of connection.pages(range)) {
      revision = page.revision;
      nodes.push(...page.kvs.map((each) => nodeOf(each, root)));
      onRead(nodes.length);
    }
    yield { kind: "whole", nodes };
    // The token may have expired while the snapshot was copied. A read renews it.
    await connection.get([range.key]);
    if (!signal.aborted) yield* watch(connection, source, root, revision, signal);
  }
  return undefined;
}

/**
 * Yields the changes after `revision`. The watch starts at `revision` itself, because etcd answers
 * no progress request while a watch starts in the future.
 */
async function* watch(
  connection: EtcdConnection,
  { part }: SourcePart,
  root: string,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const stream = connection.watches();
  const stop = (): void => stream.cancel();
  signal.addEventListener("abort", stop, { once: true });
  const asking = setInterval(() => stream.write({ progress_request: {} }), progressMs);
  stream.write({ create_request: { ...rangeOf(part), start_revision: revision, fragment: true } });
  try {
    for await (const response of stream as AsyncIterable<WatchResponse>) {
      // The revision has been compacted.
      if (numberOf(response.compact_revision) !== 0) return undefined;
      if (response.canceled === true)
        throw new Error(response.cancel_reason || "it ends the watch");
      if (response.created === true) continue;
      const { events = [] } = response;
      const later = events.filter(({ kv }) => numberOf(kv.mod_revision) > revision);
      // A response without events is a progress notification.
      if (events.length === 0) yield { kind: "current" };
      else if (later.length > 0) yield changesOf(later, root);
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

/** The final state of each changed key. */
function changesOf(events: NonNullable<WatchResponse["events"]>, root: string): SourceEvent {
  const last = new Map(events.map(({ type, kv }) => [keyOf(kv.key), { type, kv }]));
  const nodes: CopiedNode[] = [];
  const gone: string[] = [];
  for (const [key, { type, kv }] of last) {
    if (type === 0) nodes.push(nodeOf(kv as KeyValue, root));
    else gone.push(pathOf(root, key));
  }
  return { kind: "changes", nodes, gone };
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
