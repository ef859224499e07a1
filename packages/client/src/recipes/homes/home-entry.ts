import { parseJson } from "@meridian/merge";
import { blocked } from "@meridian/wire";

/** An entity's location, stored in its node in the directory. */
export interface HomeEntry {
  readonly home: string;
  /** Identifies the authoritative copy, because a move leaves the old one behind for a while. */
  readonly key: string;
  /** The destination of the move that is in progress, if any. */
  readonly next?: { readonly home: string; readonly key: string } | undefined;
  /** Obsolete copies that may still exist. The next move deletes them. */
  readonly former?: readonly Place[] | undefined;
}

/**
 * Where to look up an entity: in this process's cache, which may be stale; in the mirror of the
 * caller's region; or in the directory itself.
 */
export type Lookup = "remembered" | "near" | "strict";

/** A location for an entity's data. */
export interface Place {
  readonly home: string;
  readonly key: string;
}

/** Parses a directory entry. */
export function parseEntry(path: string, text: string): HomeEntry {
  const entry = entryIn(text);
  if (entry !== undefined) return entry;
  const message = `${path} has no home entry: it was not created by homes()`;
  throw blocked(message, "UNSUPPORTED");
}

/** The entry in the text of a directory's child. Undefined if that znode is no entity. */
export function entryIn(text: string): HomeEntry | undefined {
  const entry = parseJson(text) as Partial<HomeEntry> | null | undefined;
  const isEntry = typeof entry?.home === "string" && typeof entry.key === "string";
  return isEntry ? (entry as HomeEntry) : undefined;
}

/** The paths of one copy of an entity's data. */
export interface Whereabouts {
  /** Root of all nodes of this copy. */
  readonly root: string;
  /** Path of the entity's own nodes. */
  readonly data: string;
  /**
   * Path of a marker that exists while the entity may be written here. Every write depends on it.
   */
  readonly open: string;
  /** Path of a marker that exists while a move populates this copy. */
  readonly filling: string;
}

/** Returns the paths of an entity's data, which is stored in the per-region zone. */
export function whereabouts(directory: string, id: string, { home, key }: Place): Whereabouts {
  const root = `/regions/${home}/homes${directory}/${id}/${key}`;
  return { root, data: `${root}/data`, open: `${root}/open`, filling: `${root}/filling` };
}

/** One copy of an entity's data, and the path of its entry in the directory. */
export type EntityCopy = Whereabouts & { readonly entry: string };

const copyPattern =
  /^\/regions\/([^/]+)\/homes(\/.+?)\/([^/]+)\/([0-9a-f]{12})(\/data(\/.+)?|\/open|\/filling)?$/s;

/** The copy to which a path belongs, if any. This is the inverse of `whereabouts`. */
export function entityCopyAt(path: string): EntityCopy | undefined {
  const [, home = "", directory = "", id, key = ""] = copyPattern.exec(path) ?? [];
  if (id === undefined) return undefined;
  return { entry: `${directory}/${id}`, ...whereabouts(directory, id, { home, key }) };
}

/** Whether a text has the form in which `Homes` writes its entries. */
export function isHomeEntry(text: string): boolean {
  return /^\{"home":"[^"]+","key":"[0-9a-f]{12}"[,}]/.test(text);
}
