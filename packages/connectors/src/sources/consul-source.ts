import { ConsulConnection } from "./consul-connection.ts";
import { type ConsulPair, consulPath, hasChanged, listKeys, valueOf } from "./consul-keys.ts";
import type { CopiedNode, OnRead } from "./copied-node.ts";
import type { SourceEvent } from "./source-change.ts";
import { connectToAny, type SourcePart } from "./source-place.ts";

/** Timeout of a blocking query. */
const quietMs = 500;
const anonymous = "Consul hides keys from callers without a token: pass one with --auth";

/**
 * Yields a snapshot of all keys, then their changes. Keys that a session holds are marked as
 * ephemeral. Returns when `signal` aborts.
 * @throws {Error} if no agent is reachable, or one rejects a request or hides keys.
 */
export async function* followConsul(
  source: SourcePart,
  root: string,
  onRead: OnRead,
  signal: AbortSignal,
): AsyncGenerator<SourceEvent, undefined> {
  const prefix = source.part.replace(/^\//, "");
  using connection = await connectToAny(source, (place) => ConsulConnection.open(place));
  const isBlind = source.auth === undefined && (await connection.hasAcls());
  let known = new Map<string, number>();
  let last = Infinity;
  while (!signal.aborted) {
    const { pairs, index } = await listKeys(connection, prefix);
    const now = new Map(pairs.map(({ Key, ModifyIndex }) => [Key, ModifyIndex]));
    // The index goes backwards when Consul is restored or wiped.
    if (index < last) {
      onRead(pairs.length);
      const nodes = pairs.map((pair) => nodeOf(root, pair));
      yield { kind: "whole", nodes, ...(isBlind && { incomplete: anonymous }) };
    } else {
      const changed = pairs.filter(({ Key, ModifyIndex }) => known.get(Key) !== ModifyIndex);
      const gone = [...known.keys()].filter((key) => !now.has(key));
      if (changed.length + gone.length > 0) {
        const nodes = changed.map((pair) => nodeOf(root, pair));
        yield { kind: "changes", nodes, gone: gone.map((key) => consulPath(root, key)) };
      }
    }
    [known, last] = [now, index];
    do yield { kind: "current" };
    while (!signal.aborted && !(await hasChanged(connection, prefix, index, quietMs)));
  }
  return undefined;
}

function nodeOf(root: string, pair: ConsulPair): CopiedNode {
  const node = { path: consulPath(root, pair.Key), data: valueOf(pair) };
  return (pair.Session ?? "") === "" ? node : { ...node, ephemeral: true };
}
