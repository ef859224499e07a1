import type { NodeRecord, RestoreResult } from "@meridian/backup";
import { type HomeRecord, type Meridian, MeridianError } from "@meridian/client";
import { type EntityCopy, entityCopyAt, isHomeEntry } from "@meridian/client/rules";
import { nameOf, parentOf } from "@meridian/zones";
import { forEachInFlight } from "../in-flight.ts";
import type { Unrestored } from "./table.ts";

/** The nodes of a backup, with each entity's data at its present home. */
interface Rehomed extends Unrestored {
  readonly nodes: readonly NodeRecord[];
  /** The entities whose home is not known, or about to change. */
  readonly refused: RestoreResult["refused"];
}

/**
 * Lets the entities of `homes()` keep their present homes. An older directory entry would lead to
 * the copy that a move has deleted, and hide every node that was written since.
 */
export async function atPresentHomes(
  meridian: Meridian,
  nodes: readonly NodeRecord[],
): Promise<Rehomed> {
  const copies = new Map(nodes.map((node) => [node, entityCopyAt(node.path)]));
  const entryOf = (node: NodeRecord): string => copies.get(node)?.entry ?? node.path;
  const concerned = nodes.filter((node) => copies.get(node) ?? isEntry(node));
  if (concerned.length === 0) return { nodes, refused: [], unrestored: [] };
  const present = new Map<string, HomeRecord>();
  const refused = new Map<string, string>();
  await forEachInFlight(new Set(concerned.map(entryOf)), async (path) => {
    try {
      const record = await meridian.homes(parentOf(path)).show(nameOf(path));
      if (record.movingTo === undefined) present.set(path, record);
      else refused.set(path, `it is moving to ${record.movingTo}: move it, then restore again`);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      // Without a valid entry, the backup's entry and copy return as they were.
      if (error.code !== "NO_NODE" && error.code !== "UNSUPPORTED")
        refused.set(path, error.message);
    }
  });
  const paths = new Set(concerned.map(({ path }) => path));
  const best = bestCopies(copies.values(), paths);
  const rehomed = nodes.flatMap((node) => {
    const copy = copies.get(node);
    const record = present.get(entryOf(node));
    if (refused.has(entryOf(node))) return [];
    if (record === undefined) return node;
    if (copy === undefined || best.get(copy.entry)?.root !== copy.root) return [];
    if (record.path === copy.data) return node.path === copy.filling ? [] : node;
    const isData = `${node.path}/`.startsWith(`${copy.data}/`);
    return isData ? { ...node, path: record.path + node.path.slice(copy.data.length) } : [];
  });
  const entries = new Map(concerned.filter((it) => !copies.get(it)).map((it) => [it.path, it]));
  const unrestored = [...present].flatMap(([path, { home, path: data }]) => {
    const entry = entries.get(path);
    const isSame = entry ? homeIn(entry) === home : best.get(path)?.data === data;
    return isSame ? [] : { path, reason: `kept the entity's present home, ${home}` };
  });
  return {
    nodes: rehomed,
    unrestored,
    refused: [...refused].map(([path, reason]) => ({ path, reason })),
  };
}

/** A backup from during a move has two copies: the open one counts, or else the complete one. */
function bestCopies(
  copies: Iterable<EntityCopy | undefined>,
  paths: ReadonlySet<string>,
): ReadonlyMap<string, EntityCopy> {
  const rank = (it: EntityCopy) => Number(paths.has(it.open)) - Number(paths.has(it.filling));
  const best = new Map<string, EntityCopy>();
  for (const copy of copies) {
    const known = copy && best.get(copy.entry);
    if (copy && (known === undefined || rank(copy) > rank(known))) best.set(copy.entry, copy);
  }
  return best;
}

function homeIn({ data = "" }: NodeRecord): string {
  return (JSON.parse(Buffer.from(data, "base64").toString()) as Pick<HomeRecord, "home">).home;
}

function isEntry({ data = "" }: NodeRecord): boolean {
  return data.length < 1_024 && isHomeEntry(Buffer.from(data, "base64").toString());
}
