import type { Backend, OwnBackend } from "@meridian/region";

import type { NodeConfig } from "../config/node-config.ts";
import type { BackendConfig } from "../config/settings.ts";
import { parseSource, placeOf, type SourceOptions, usualTarget } from "../import/source.ts";
import { readInput } from "../data/input.ts";

/** The backends of a node's region. */
export async function backendsOf({
  backend = [],
  region,
}: Pick<NodeConfig, "backend" | "region">): Promise<readonly OwnBackend[]> {
  return await Promise.all(backend.map((one) => backendOf(one, region)));
}

async function backendOf(
  { address, root, auth, tls, acks }: BackendConfig,
  region: string,
): Promise<OwnBackend> {
  const place = root ?? usualTarget(parseSource(address), region);
  const system = await systemAt(address, place, async () => {
    const proof = auth === undefined ? undefined : (await readInput(auth)).trim();
    return { auth: proof, cacert: tls?.authority, cert: tls?.certificate, key: tls?.key };
  });
  return { system, isAwaited: acks !== "async" };
}

/** Creates a backend for an external system. `options` is called for each connection. */
export async function systemAt(
  address: string,
  root: string,
  options: () => Promise<SourceOptions>,
): Promise<Backend> {
  const source = parseSource(address);
  const { consulBackend, etcdBackend, zookeeperBackend } = await import("@meridian/doors");
  const place = async () => await placeOf(source, await options());
  const known = { name: address, root, part: source.part, place };
  const systems = { consul: consulBackend, etcd: etcdBackend, zookeeper: zookeeperBackend };
  return systems[source.kind](known);
}
