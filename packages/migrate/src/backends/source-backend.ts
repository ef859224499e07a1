import type { Meridian } from "@meridian/client";
import { type ImportSource, parseRecordedSource, parseSource } from "@meridian/connectors/address";
import { hasCode, InputError } from "@meridian/input";
import { areNested } from "@meridian/tree";
import { backendsOf, type NodesAccess, type RegionBackend } from "./authority.ts";

/** The store name that denotes a region's own log. */
export const ownStore = "meridian";

/** A source and its target, as given on the command line. */
export interface AskedMove {
  readonly address: string;
  /** The target path. Defaults to the standard path in the caller's region. */
  readonly path: string | undefined;
}

/**
 * Returns the matching backend if a region already mounts the source at the target. In that case,
 * data copied through the client would be written back to the source.
 * @throws {InputError} if the migration does not cover exactly the whole backend.
 */
export async function backendOf(
  meridian: Pick<Meridian, "region">,
  asked: AskedMove,
  access: NodesAccess,
): Promise<RegionBackend | undefined> {
  const met = await backendsMet(meridian, asked, access);
  const same = met.find((backend) => isSame(backend, asked));
  const [first] = met;
  if (same !== undefined || first === undefined) return same;
  const { name, region, root } = first;
  throw new InputError(
    `${region} mounts its backend ${name} at ${root}; specify that address and path`,
  );
}

/** Like `backendOf`, but for read-only commands, which may cover just part of a backend. */
export async function wholeBackendOf(
  meridian: Pick<Meridian, "region">,
  asked: AskedMove,
  access: NodesAccess,
): Promise<RegionBackend | undefined> {
  return (await backendsMet(meridian, asked, access)).find((backend) => isSame(backend, asked));
}

/**
 * Lists the backends visible to the caller. The list is empty if the caller can reach only the
 * client port or has only the client role.
 */
export async function visibleBackends(access: NodesAccess): Promise<readonly RegionBackend[]> {
  try {
    return backendsOf(await access.look());
  } catch (error) {
    if (["PERMISSION_DENIED", "REGION_UNAVAILABLE"].some((code) => hasCode(error, code))) return [];
    throw error;
  }
}

/** Returns the current state of a backend, or undefined if its region has no leader. */
export async function stateNow(
  { name, region, root }: RegionBackend,
  access: NodesAccess,
): Promise<RegionBackend | undefined> {
  const all = await visibleBackends(access);
  return all.find((row) => row.name === name && row.region === region && row.root === root);
}

/** Returns the backends that overlap both a source and its target. */
async function backendsMet(
  { region }: Pick<Meridian, "region">,
  { address, path }: AskedMove,
  access: NodesAccess,
): Promise<readonly RegionBackend[]> {
  const source = parseSource(address);
  return (await visibleBackends(access)).filter(({ name, root, region: home }) => {
    const isThere = path === undefined ? home === region : areNested(path, root);
    return isThere && sharesData(source, parseRecordedSource(name));
  });
}

function isSame({ name, root }: RegionBackend, { address, path = root }: AskedMove): boolean {
  return path === root && parseRecordedSource(name).part === parseSource(address).part;
}

function sharesData(one: ImportSource, other: ImportSource): boolean {
  const servers = new Set(one.servers.map(nameOf));
  if (one.kind !== other.kind || !other.servers.some((it) => servers.has(nameOf(it)))) return false;
  if (one.kind === "zookeeper") return areNested(one.part || "/", other.part || "/");
  return one.part.startsWith(other.part) || other.part.startsWith(one.part);
}

function nameOf({ host, port }: ImportSource["servers"][number]): string {
  return `${host.toLowerCase().replace(/^localhost$/, "127.0.0.1")}:${port}`;
}
