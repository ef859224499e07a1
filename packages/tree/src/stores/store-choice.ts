import {
  type Confinement,
  prefixesBelow,
  quote,
  unmatchedPath,
  type ZoneTable,
} from "@meridian/zones";
import { type IdentityScope, unmatchedIdentity } from "../access/names.ts";
import { type Admission, isPrivate } from "../access/tenants.ts";
import type { StoreRecord } from "./store-record.ts";

// These checks are for what is new or changed. `faultOfStore` must accept every stored record.

/** The settings of a new store on who may connect. A record has no `allowAll`: it is the rest. */
export interface AdmissionChoice extends Admission {
  readonly allowAll?: boolean | undefined;
}

/** The store that some content comes from, as `StoreSource` of the admin API describes it. */
export interface ContentSource
  extends Pick<StoreRecord, "id" | "name" | "root">, Admission, Confinement {
  readonly atMs?: number | undefined;
  /** The regions that could hold its data. If absent or empty, all could. */
  readonly residency?: Residency;
}

type Residency = readonly string[] | undefined;

/** The key in the bucket `meta` of an etcd snapshot that has the `ContentSource`, as JSON. */
export const sourceMark = "meridianSource";

/** The key beside it with the hashes of passwords that etcd cannot check, as JSON by user. */
export const passwordsMark = "meridianPasswords";

/** What content carries of its store. */
export function sourceOf(store: ContentSource, atMs?: number): ContentSource {
  const { id, name, root, allow, ownTls, noClientCerts, residency } = store;
  const moment = atMs && Math.floor(atMs);
  const { isClosed, isKeptFromEdges } = store;
  const restrictions = { residency, isClosed, isKeptFromEdges };
  return { id, name, root, allow, ownTls, noClientCerts, ...restrictions, atMs: moment };
}

/** What keeps data from some regions, callers or edges. */
type Restrictions = Pick<ContentSource, "residency"> & Confinement;

/**
 * The strictest restrictions of the data at and below a root, and of `saved`, which that data had
 * earlier. The saved residency prevails if the two have no region in common.
 */
export function strictestRestrictions(
  zones: ZoneTable,
  root: string,
  saved: Restrictions = {},
): Restrictions {
  const prefixes = zones.zones.map(({ prefix }) => prefix);
  const present = [root, ...prefixesBelow(root, prefixes)].map((path) => zones.ownership(path));
  let strictest = saved.residency?.length === 0 ? undefined : saved.residency;
  for (const { residency } of present) {
    const common = residency?.filter((it) => strictest?.includes(it) ?? true) ?? [];
    if (common.length > 0) strictest = common;
  }
  const all = [saved, ...present];
  return {
    residency: strictest,
    isClosed: all.some((it) => it.isClosed),
    isKeptFromEdges: all.some((it) => it.isKeptFromEdges),
  };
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
  const faults = allow.map(
    (name) => misspeltName(name) ?? unmatchedIdentity(name.replace(/^\*\./, ""), scope),
  );
  return faults.find(Boolean) ?? (root ? unmatchedPath(root, { templates: false }) : undefined);
}

/** Describes a spelling of access rules or ACLs, which would count as a common name. */
function misspeltName(name: string): string | undefined {
  if (name === "anyone") return `"anyone" is no keyword here: use --allow-all, or allowAll`;
  if (!/^(?:CN|OU?|C|L|ST|DC|UID)\s*=/i.test(name)) return undefined;
  return `${quote(name)} matches no caller: give only the common name, such as web for CN=web`;
}
