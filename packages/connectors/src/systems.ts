import type { Backend } from "@meridian/region";

import { consulBackend } from "./backends/consul-backend.ts";
import { etcdBackend } from "./backends/etcd-backend.ts";
import { zookeeperBackend } from "./backends/zookeeper-backend.ts";
import { type ImportSource, parseSource, placeOf, type SourceOptions } from "./address.ts";
import { readConsul } from "./sources/consul-source.ts";
import type { CopiedNode, OnRead } from "./sources/copied-node.ts";
import { pathsOf, readEtcd } from "./sources/etcd-source.ts";
import { readZookeeper } from "./sources/zookeeper-source.ts";

/** Returns the prefix of the target paths that the selected part of the source maps to. */
export function startOf({ kind, part }: ImportSource, to: string): string {
  if (kind === "zookeeper") return to === "/" ? to : `${to}/`;
  return pathsOf(to, part);
}

/** Reads all source nodes to copy, with their target paths. */
export async function readSource(
  source: ImportSource,
  to: string,
  options: SourceOptions,
  onRead: OnRead,
): Promise<readonly CopiedNode[]> {
  const { kind, part } = source;
  const place = await placeOf(source, options);
  if (kind === "consul") return await readConsul({ ...place, prefix: part }, to, onRead);
  if (kind === "etcd") return await readEtcd({ ...place, prefix: part }, to, onRead);
  return await readZookeeper({ ...place, root: part || "/" }, to, onRead);
}

/** Creates a backend for an external system. `options` is called for each connection. */
export function systemAt(
  address: string,
  root: string,
  options: () => Promise<SourceOptions>,
): Backend {
  const source = parseSource(address);
  const place = async () => await placeOf(source, await options());
  const known = { name: address, root, part: source.part, place };
  const systems = { consul: consulBackend, etcd: etcdBackend, zookeeper: zookeeperBackend };
  return systems[source.kind](known);
}
