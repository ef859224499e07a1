import { readdir } from "node:fs/promises";
import { globalCluster, regionTemplate } from "@meridian/tree";
import { openStore } from "./open-store.ts";
import { isOwnFolder, type StoreOptions } from "./store.ts";

/**
 * Finds the clusters for which a location with `{region}` has backups, without the platform. Where
 * the names cannot be listed, as those of buckets, it tries the global tier and the `known` ones.
 */
export async function findLocations(
  pattern: string,
  known: readonly string[],
  options: StoreOptions = {},
): Promise<readonly string[]> {
  const names = new Set([...(await namesIn(pattern, options)), globalCluster, ...known]);
  const found: string[] = [];
  for (const name of [...names].sort()) {
    const store = await openStore(pattern.replaceAll(regionTemplate, name), options);
    const mayHaveBackups = await store.list().then(
      (files) => files.some((file) => isOwnFolder(file.split("/")[0] ?? "")),
      // The caller meets the error again when it reads the location, and reports it.
      (error: unknown) => !/ENOTDIR|NoSuchBucket/.test(String(error)),
    );
    if (mayHaveBackups) found.push(name);
  }
  return found;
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
    const files = await (await openStore(folder, options)).list();
    return files.map((file) => file.split("/")[0] ?? "");
  }
  return await readdir(folder || ".").catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return [];
  });
}
