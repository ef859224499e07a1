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
  const choice = allow.length > 0 ? "; --allow-all admits every client" : "";
  return `the store ${demand} certificates, but this node has no \`tls\`${choice}`;
}

/** A node of the platform. `hasDoor` is undefined if that is not known. */
export interface DoorHost extends Readonly<Record<"cluster" | "region" | "role", string>> {
  readonly hasDoor: boolean | undefined;
}

/** The regions and groups that certainly have no door in any region of their voters. */
export function homesWithoutDoor(nodes: readonly DoorHost[]): readonly string[] {
  const served = new Set(nodes.flatMap((it) => (it.hasDoor === false ? [] : it.region)));
  const voters = nodes.filter(({ role }) => role.endsWith("voter"));
  const near = new Set(voters.flatMap((it) => (served.has(it.region) ? it.cluster : [])));
  return [...new Set(voters.map(({ cluster }) => cluster))].filter((it) => !near.has(it)).sort();
}

/** Says what it means that a home has no door for a store, or for any store, and the remedy. */
export function doorlessHome(home: string, store?: Pick<StoreRecord, "name" | "port">): string {
  const [what, ports] = store
    ? [`store ${store.name}, so every call to it`, `port ${store.port}`]
    : ["stores, so every call to a store there", "their ports"];
  return (
    `${home} has no door for ${what} crosses regions: ` +
    `allow ${ports} in \`doors.ports\` of nodes in ${home}`
  );
}
