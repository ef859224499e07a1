import type { StoreRecord } from "../stores/store-record.ts";
import { isAdministrator } from "./access-rules.ts";
import type { AccessTable } from "./access-table.ts";

/** The identity of a client at a door that belongs to no store, if it has proved no role. */
export const noRole = "role:none";

/** The identities that the protocols of etcd and ZooKeeper give a client. */
const ofDoor = /^(?:(?:ip|x509|digest|sasl|etcd|door):|super:zookeeper$)/;

/** The identity of a client whose etcd door has checked it against the users of a root. */
export function passedDoorOf(root: string): string {
  return `door:${root}`;
}

/** The identities that the platform has issued to a caller. */
export function issuedIn(identities: readonly string[]): readonly string[] {
  return identities.filter((identity) => !ofDoor.test(identity));
}

/**
 * Whether a caller is known to be neither an admin nor a node. One without an issued identity has
 * either passed the door of its own store, or reached a port at which it could pose as a node.
 */
export function isTenant(identities: readonly string[]): boolean {
  const issued = issuedIn(identities);
  return issued.length > 0 && !isAdministrator(issued);
}

/** Whether a store admits only some of the platform's callers. */
export function isPrivate({ allow = [], ownTls }: Pick<StoreRecord, "allow" | "ownTls">): boolean {
  return allow.length > 0 || ownTls === true;
}

/** The settings that say who may connect to a store. */
export type Admission = Pick<StoreRecord, "allow" | "ownTls" | "noClientCerts" | "plainText">;

/** Whether a store's doors admit every client that the platform, or the network, lets through. */
export function admitsAll(store: Admission): boolean {
  return !isPrivate(store) || store.noClientCerts === true;
}

/** Whether a caller is one of a private store's own clients. */
export function isClientOf(store: StoreRecord, identities: readonly string[]): boolean {
  const { name, allow = [], ownTls } = store;
  return identities.some((identity) => {
    const isUri = identity.startsWith("meridian://");
    // There, `allow` names certificates of another CA.
    if (ownTls === true) return isUri && identity.endsWith(`/any/client/store-${name}`);
    const names = isUri
      ? [identity, identity.slice(identity.lastIndexOf("/") + 1)]
      : commonNamesIn(identity);
    return names.some((it) => allow.includes(it));
  });
}

/** The common names in an identity such as `x509:CN=Doe\, Ann,O=Shop`; see RFC 4514. */
function commonNamesIn(identity: string): readonly string[] {
  if (!identity.startsWith("x509:")) return [];
  const parts = identity.slice("x509:".length).match(/(?:\\.|[^,+])+/g) ?? [];
  return parts.flatMap((part) => /^CN=(.*)/.exec(part.trim())?.[1]?.replace(/\\(.)/g, "$1") ?? []);
}

/** The rules that name their callers: those for `anyone`, or with `*` in a name, are left out. */
export function namingPartOf(table: AccessTable): AccessTable {
  const named = (list: readonly string[]): readonly string[] =>
    list.filter((it) => it !== "anyone" && !/\*[^/]*$/.test(it));
  const groups = Object.entries(table.groups ?? {}).map(([name, to]) => [name, named(to)] as const);
  const bindings = table.bindings.map(({ role, to }) => ({ role, to: named(to) }));
  return { ...table, groups: Object.fromEntries(groups), bindings };
}
