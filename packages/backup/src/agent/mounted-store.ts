import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { hasCode } from "@meridian/input";
import type { BackupStore } from "../store/store.ts";
import { LocationError } from "./location-error.ts";

/** Returns the device of a path's file system, or undefined if the path does not exist. */
type DeviceOf = (path: string) => Promise<number | undefined>;

/**
 * Wraps a directory's store so that it fails while its file system is unmounted. Otherwise the
 * backup would go on in the bare mount point, fill the disk below it, and vanish at the next mount.
 */
export function mountedStore(store: BackupStore, deviceOf: DeviceOf = deviceOnDisk): BackupStore {
  /** The deepest mount point on which the directory has been seen. */
  let known = "";
  const check = async (): Promise<void> => {
    const found = await mountPointOf(store.location, deviceOf);
    if (found.length < known.length) throw new LocationError(`${known} is not mounted`);
    known = found;
  };
  const checked = async <T>(operation: () => Promise<T>): Promise<T> => {
    await check();
    const result = await operation();
    await check();
    return result;
  };
  return {
    location: store.location,
    write: (...file) => checked(() => store.write(...file)),
    read: (name) => checked(() => store.read(name)),
    delete: (...file) => checked(() => store.delete(...file)),
    list: () => checked(() => store.list()),
  };
}

/** The nearest of a path and its parents that is on another device than its own parent. */
async function mountPointOf(path: string, deviceOf: DeviceOf): Promise<string> {
  let device = await deviceOf(path);
  for (let place = path; ; place = dirname(place)) {
    if (dirname(place) === place) return place;
    const above = await deviceOf(dirname(place));
    if (device !== undefined && device !== above) return place;
    device = above;
  }
}

async function deviceOnDisk(path: string): Promise<number | undefined> {
  try {
    return (await stat(path)).dev;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return undefined;
    throw error;
  }
}
