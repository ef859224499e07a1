import { keyOf, pathOf } from "@meridian/doors/etcd-protocol";

import { ConsulConnection } from "./consul-connection.ts";
import type { CopiedNode, OnRead } from "./copied-node.ts";
import type { SourceEvent } from "./source-change.ts";
import type { SourcePlace } from "./source-place.ts";

/** Timeout of a blocking query. */
const quietMs = 500;

/** A key-value pair as Consul returns it. */
export interface ConsulPair {
  readonly Key: string;
  /** The value in base64, or null if it is empty. */
  readonly Value: string | null;
  /** An opaque number set by the writer. */
  readonly Flags: number;
  /** Index of the key's last modification. */
  readonly ModifyIndex: number;
}

/** The Consul agent and key prefix to read. */
export interface ConsulSource extends SourcePlace {
  /** Key prefix, or "" for all keys. A leading slash is ignored. */
  readonly prefix: string;
}

/** Keys of a Consul agent. */
export interface ConsulListing {
  readonly pairs: readonly ConsulPair[];
  /** Index of the last change of any of them. */
  readonly index: number;
}

/**
 * Lists all keys with a prefix. With `index`, blocks for up to about `waitMs` until there is a
 * later change.
 */
export async function listConsul(
  connection: ConsulConnection,
  prefix: string,
  index = 0,
  waitMs = 0,
): Promise<ConsulListing> {
  const wait = index === 0 ? "" : `&index=${index}&wait=${waitMs}ms`;
  const path = `/v1/kv/${escapedKey(prefix)}?recurse&consistent${wait}`;
  const answer = await connection.ask(path, { waitMs });
  const pairs = answer.status === 404 ? [] : (JSON.parse(answer.body.toString()) as ConsulPair[]);
  return { pairs, index: answer.index };
}

/** A key as a part of a URL. */
export function escapedKey(key: string): string {
  return key.split("/").map(encodeURIComponent).join("/");
}

/** Decodes the value of a pair. */
export function valueOf({ Value }: Pick<ConsulPair, "Value">): Buffer {
  return Buffer.from(Value ?? "", "base64");
}

/** Maps a Consul key to a path: `app/config` becomes `ROOT/app/config`. */
export function consulPath(root: string, key: string): string {
  return pathOf(root, keyOf(Buffer.from(`/${key}`)));
}

/**
 * Reads all keys of a Consul agent.
 * @throws {Error} when the agent cannot be reached or refuses.
 */
export async function readConsul(
  source: ConsulSource,
  root: string,
  onRead: OnRead,
): Promise<readonly CopiedNode[]> {
  using connection = new ConsulConnection(source);
  const { pairs } = await listConsul(connection, prefixOf(source));
  onRead(pairs.length);
  return pairs.map((pair) => nodeOf(root, pair));
}

/**
 * Yields a snapshot of all keys, then their changes. Returns when `signal` aborts.
 * @throws {Error} if the agent is unreachable or rejects a request.
 */
export async function* followConsul(
  source: ConsulSource,
  root: string,
  onRead: OnRead,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  using connection = new ConsulConnection(source);
  const prefix = prefixOf(source);
  let known = new Map<string, number>();
  let last = 0;
  while (!signal.aborted) {
    const { pairs, index } = await listConsul(connection, prefix, last, quietMs);
    const now = new Map(pairs.map(({ Key, ModifyIndex }) => [Key, ModifyIndex]));
    if (last === 0) {
      onRead(pairs.length);
      yield { kind: "whole", nodes: pairs.map((pair) => nodeOf(root, pair)) };
    } else {
      const changed = pairs.filter(({ Key, ModifyIndex }) => known.get(Key) !== ModifyIndex);
      const gone = [...known.keys()].filter((key) => !now.has(key));
      if (changed.length + gone.length > 0) {
        const nodes = changed.map((pair) => nodeOf(root, pair));
        yield { kind: "changes", nodes, gone: gone.map((key) => consulPath(root, key)) };
      }
    }
    yield { kind: "current" };
    known = now;
    // The index can go backwards after a restore. Reset it if so.
    last = index < last ? 0 : index;
  }
  return undefined;
}

function prefixOf({ prefix }: ConsulSource): string {
  return prefix.replace(/^\//, "");
}

function nodeOf(root: string, pair: ConsulPair): CopiedNode {
  return { path: consulPath(root, pair.Key), data: valueOf(pair) };
}
