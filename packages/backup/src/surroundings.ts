import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import {
  accessPath,
  accountsName,
  ancestorsOf,
  type Authentication,
  authenticationIn,
  isAccountsPath,
  isWithin,
  joinPath,
  parentOf,
  parseZones,
  type Zone,
  zonesPath,
} from "@meridian/tree";
import { MeridianError } from "@meridian/wire";
import type { Ancestor, Manifest, NodeRecord, Surroundings } from "./archive/format.ts";
import { type KnownStore, presentStores } from "./content/known-stores.ts";

/** How long a backup waits for a znode outside its subtree, whose home may be unreachable. */
const waitMsMax = 5_000;
const reading = { consistency: "eventual", deadlineMs: waitMsMax } as const;

/**
 * Reads the surroundings of a subtree from a running platform. The ACLs of `earlier` ones stay,
 * because each takes a snapshot to read.
 * @throws {MeridianError} if the zone table cannot be read.
 */
export async function readSurroundings(
  meridian: Meridian,
  path: string,
  earlier?: Surroundings,
): Promise<Surroundings> {
  const above = ancestorsOf(path);
  const [zones, hasRules, store, roots, ancestors] = await Promise.all([
    zonesAround(meridian, path),
    hasAccessRules(meridian),
    storeAround(meridian, path),
    Promise.all(["/", ...above].map((root) => authenticationAt(meridian, root, earlier))),
    earlier?.ancestors ?? Promise.all(above.map((it) => ancestorAt(meridian, it))),
  ]);
  const authentication = Object.fromEntries(roots.flat());
  return { path, zones, hasRules, store, authentication, ancestors: ancestors.flat() };
}

/** Whether a znode of a backup may protect a subtree that it is not in. */
export function surrounds(znode: string, path: string): boolean {
  return znode === accessPath || isWithin(path, isAccountsPath(znode) ? parentOf(znode) : znode);
}

/**
 * What protected a subtree of a backup from `atMs` on. `nodes` are those of the backup that are in
 * the subtree, or that surround it.
 */
export function savedSurroundings(
  { path: saved, surroundings = [] }: Pick<Manifest, "path" | "surroundings">,
  path: string,
  { nodes, atMs }: { readonly nodes: ReadonlyMap<string, NodeRecord>; readonly atMs: number },
): readonly Surroundings[] {
  const authentication: Record<string, Authentication> = {};
  for (const { path: znode, data = "" } of nodes.values()) {
    const found = isAccountsPath(znode) ? authenticationIn(Buffer.from(data, "base64")) : "off";
    if (found !== "off") authentication[parentOf(znode)] = found;
  }
  const ancestors = ancestorsOf(path).flatMap((it) => guardedAmong(nodes.get(it)));
  const outer = surroundings.filter(({ untilMs = Infinity }) => untilMs > atMs);
  const own = { path, zones: [], hasRules: nodes.has(accessPath), authentication, ancestors };
  return [{ ...own, isUnknown: saved !== "/" && surroundings.length === 0 }, ...outer];
}

async function zonesAround(meridian: Meridian, path: string): Promise<readonly Zone[]> {
  const table = parseZones((await meridian.get(zonesPath, reading)).text);
  if (typeof table === "string") throw new MeridianError("UNSUPPORTED", `${zonesPath}: ${table}`);
  const zones = table.zones.filter(({ prefix }) => {
    return prefix.includes("{") || isWithin(prefix, path) || isWithin(path, prefix);
  });
  return zones.some(({ residency, edge }) => residency !== undefined || edge === "none")
    ? zones
    : [];
}

async function hasAccessRules(meridian: Meridian): Promise<boolean> {
  try {
    return (await meridian.exists(accessPath, reading)).exists;
  } catch (error) {
    // Only a rule can keep a caller from asking.
    if (!hasCode(error, "PERMISSION_DENIED")) throw error;
    return true;
  }
}

async function storeAround(meridian: Meridian, path: string): Promise<KnownStore | undefined> {
  try {
    const stores = await presentStores({ get: (it) => meridian.get(it, reading) });
    const store = stores.find(({ root }) => root !== path && isWithin(path, root));
    if (store === undefined) return undefined;
    // The backup of a few keys must not hold the secret that opens all of them.
    const { superDigest: _, ...others } = store;
    return others;
  } catch (error) {
    if (!hasCode(error, "PERMISSION_DENIED")) throw error;
    return undefined;
  }
}

/** A root whose users the caller cannot read or reach stays as it was, or else counts as open. */
async function authenticationAt(
  meridian: Meridian,
  root: string,
  earlier: Surroundings | undefined,
): Promise<readonly (readonly [string, Authentication])[]> {
  try {
    const found = authenticationIn(
      (await meridian.get(joinPath(root, accountsName), reading)).data,
    );
    return found === "off" ? [] : [[root, found]];
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
    const known = error.code === "NO_NODE" ? undefined : earlier?.authentication[root];
    return known === undefined ? [] : [[root, known]];
  }
}

/** Only a complete change stream shows an admin an ACL that excludes it. */
async function ancestorAt(meridian: Meridian, path: string): Promise<readonly Ancestor[]> {
  await using changes = meridian.changes({
    prefix: path,
    from: "start",
    complete: true,
    onSilence: (silentMs) => {
      if (silentMs >= waitMsMax) changes.close();
    },
  });
  try {
    for await (const event of changes) {
      if (event.kind === "snapshot-end") break;
      // A snapshot is in tree order, so the rest of it is not needed.
      const first = event.changes.find((it) => isWithin(it.path, path));
      if (first?.path === path) return guardedAmong(first);
      if (first !== undefined) break;
    }
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
  }
  return [{ path }];
}

function guardedAmong(
  node: { readonly path: string; readonly access?: Ancestor["access"] | undefined } | undefined,
): readonly Ancestor[] {
  return node?.access === undefined ? [] : [{ path: node.path, access: node.access }];
}
