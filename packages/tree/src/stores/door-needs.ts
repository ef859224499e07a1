import type { StoreRecord } from "./store-record.ts";

/** Why a node's configuration cannot give a store its door, if it cannot. */
export function unmetDoorNeed(
  { allow = [], noClientCerts = false, ownTls = false, sasl = false }: StoreRecord,
  node: Readonly<Record<"lacksTls" | "lacksDoorCertificates", boolean>>,
): string | undefined {
  if ((ownTls || sasl) && node.lacksDoorCertificates) {
    const what = ownTls ? "its own certificate" : "SASL logins";
    return `the store has ${what}, but this node has no \`doors.certificates\``;
  }
  if (ownTls || !node.lacksTls || (allow.length === 0 && !noClientCerts)) return undefined;
  const demand = noClientCerts ? "has TLS without client" : "allows only some";
  return `the store ${demand} certificates, but this node has no \`tls\``;
}
