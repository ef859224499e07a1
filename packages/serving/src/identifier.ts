import { createHash } from "node:crypto";

/** Derives a stable, nonzero 64-bit id from a name, like etcd's member and cluster ids. */
export function identifierOf(name: string): bigint {
  return createHash("sha256").update(name).digest().readBigUInt64BE() | 1n;
}
