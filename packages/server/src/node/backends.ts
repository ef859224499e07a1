import { type OwnBackend, ownStore } from "@meridian/backends";
import { parseSource, usualTarget } from "@meridian/connectors/address";
import { readInput } from "@meridian/input";

import type { NodeConfig } from "../config/node-config.ts";
import type { BackendConfig } from "../config/settings.ts";

/** The backends of a node's region. */
export async function backendsOf({
  backend = [],
  region,
}: Pick<NodeConfig, "backend" | "region">): Promise<readonly OwnBackend[]> {
  return await Promise.all(backend.map((one) => backendOf(one, region)));
}

async function backendOf(
  { address, root, auth, tls, acks, acceptOpen = false, overwrite = false }: BackendConfig,
  region: string,
): Promise<OwnBackend> {
  if (address === ownStore) return { system: ownStore, root };
  const source = parseSource(address);
  const place = root ?? usualTarget(source, region);
  // Load the clients lazily to save memory: most nodes have no backend.
  const { systemAt } = await import("@meridian/connectors");
  const system = systemAt(address, place, async () => {
    const proof = auth === undefined ? undefined : (await readInput(auth)).trim();
    return { auth: proof, cacert: tls?.authority, cert: tls?.certificate, key: tls?.key };
  });
  // ZooKeeper's logins only serve its ACLs, and the znodes keep those.
  const hasLogin = auth !== undefined && source.kind !== "zookeeper";
  const isProtected = hasLogin || tls?.certificate !== undefined;
  const guards = { needsClosedRoot: isProtected && !acceptOpen, keepsData: !overwrite };
  return { system, isOptional: acks === "async", guards };
}
