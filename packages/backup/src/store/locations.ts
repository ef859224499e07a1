import { readdir } from "node:fs/promises";
import { globalCluster, regionTemplate } from "@meridian/tree";
import { openStore } from "./open-store.ts";
import { statusOf } from "./s3-failure.ts";
import { type BackupStore, isOwnFolder, type StoreOptions } from "./store.ts";

/** Options for `findLocations`. */
interface SearchOptions extends StoreOptions {
  /** Called if the key may not list the folder above the locations. Returns clusters to try. */
  readonly onUnlisted?: (refusal: Error) => Promise<readonly string[]>;
}

/**
 * Finds the clusters for which a location with `{region}` has backups, without the platform. Where
 * the names cannot be listed, as those of buckets, it tries the global tier and the `known` ones.
 */
export async function findLocations(
  pattern: string,
  known: readonly string[],
  options: SearchOptions = {},
): Promise<readonly string[]> {
  const names = await namesIn(pattern, options).then(
    (listed) => [...listed, globalCluster],
    (error: Error) => {
      const isRefusal = error.cause instanceof Error && statusOf(error.cause) === 403;
      if (!isRefusal) throw error;
      return options.onUnlisted?.(error) ?? [globalCluster];
    },
  );
  const found: string[] = [];
  for (const name of [...new Set([...names, ...known])].sort()) {
    const store = await openStore(pattern.replaceAll(regionTemplate, name), options);
    const mayHaveBackups = await hasOwnFolder(store, known.includes(name)).catch(
      // The caller meets the error again when it reads the location, and reports it.
      (error: unknown) => !/ENOTDIR|NoSuchBucket/.test(String(error)),
    );
    if (mayHaveBackups) found.push(name);
  }
  return found;
}

/** Unless a folder is that of a known cluster, its first page decides: it may have millions. */
async function hasOwnFolder(store: BackupStore, isKnown: boolean): Promise<boolean> {
  const pages = store.folders?.() ?? [(await store.list()).map((it) => it.split("/")[0] ?? "")];
  for await (const page of pages) {
    if (page.some(isOwnFolder)) return true;
    if (!isKnown) break;
  }
  return false;
}

/** The names that stand for the first `{region}` in the entries of the folder above it. */
async function namesIn(pattern: string, options: StoreOptions): Promise<readonly string[]> {
  const at = pattern.indexOf(regionTemplate);
  const folder = pattern.slice(0, pattern.lastIndexOf("/", at) + 1);
  const [part = ""] = pattern.slice(folder.length).split("/");
  const [before = "", after = ""] = part.split(regionTemplate);
  return (await entriesOf(folder, options)).flatMap((entry) => {
    const name = entry.slice(before.length, entry.length - after.length);
    return /^[a-z0-9-]+$/.test(name) && entry === before + name + after ? name : [];
  });
}

async function entriesOf(folder: string, options: StoreOptions): Promise<readonly string[]> {
  if (folder === "s3://") return [];
  if (folder.startsWith("s3://")) {
    const store = await openStore(folder, options);
    return (await Array.fromAsync(store.folders?.() ?? [])).flat();
  }
  return await readdir(folder || ".").catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return [];
  });
}
