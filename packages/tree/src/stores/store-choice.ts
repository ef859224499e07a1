import { unmatchedPath } from "@meridian/zones";
import { type IdentityScope, unmatchedIdentity } from "../access/names.ts";
import { type Admission, isPrivate } from "../access/tenants.ts";
import type { StoreRecord } from "./store-record.ts";

// These checks are for what is new or changed. `faultOfStore` must accept every stored record.

/** The settings of a new store on who may connect. A record has no `allowAll`: it is the rest. */
export interface AdmissionChoice extends Admission {
  readonly allowAll?: boolean | undefined;
}

/** The store that some content comes from, as `StoreSource` of the admin API describes it. */
export interface ContentSource extends Pick<StoreRecord, "id" | "name" | "root">, Admission {
  readonly atMs?: number | undefined;
}

/** The key in the bucket `meta` of an etcd snapshot that has the `ContentSource`, as JSON. */
export const sourceMark = "meridianSource";

/** What content carries of its store. */
export function sourceOf(store: StoreRecord, atMs?: number): ContentSource {
  const { id, name, root, allow, ownTls, noClientCerts } = store;
  return { id, name, root, allow, ownTls, noClientCerts, atMs: atMs && Math.floor(atMs) };
}

/** Whether the settings of a new store say who may connect. With TLS, they must. */
export function hasChosenClients(store: AdmissionChoice): boolean {
  return isPrivate(store) || [store.allowAll, store.noClientCerts, store.plainText].includes(true);
}

/** Describes why `allow` or `root` names something that cannot exist, or returns undefined. */
export function unmatchedInStore(
  { allow = [], allowAll, ownTls, root }: AdmissionChoice & { readonly root?: string | undefined },
  platform: Pick<IdentityScope, "platform" | "regions">,
): string | undefined {
  if (allowAll === true && allow.length > 0)
    return "a store cannot allow both all certificates and only some";
  // A store's own CA may sign any identity.
  const scope = {
    kinds: ["meridian", "name"],
    wildcards: false,
    ...(!ownTls && platform),
  } as const;
  // The common name of a wildcard certificate begins so.
  const faults = allow.map((name) => unmatchedIdentity(name.replace(/^\*\./, ""), scope));
  return faults.find(Boolean) ?? (root ? unmatchedPath(root, { templates: false }) : undefined);
}
