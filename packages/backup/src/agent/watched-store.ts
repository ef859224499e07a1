import { durationText } from "@meridian/input";
import { ArchivedError } from "../store/archived-error.ts";
import type { BackupStore } from "../store/store.ts";
import type { Faults } from "./faults.ts";
import { locationError } from "./location-error.ts";
import type { BackupWorld } from "./world.ts";

/** An operation that takes longer is reported. */
const slowMs = 60_000;

/**
 * Wraps a store so that each of its failures is a `LocationError`, and an operation that hangs is a
 * fault. Such an operation is not given up, because it could overwrite the result of its retry.
 */
export function watchedStore(
  { runtime }: BackupWorld,
  store: BackupStore,
  faults: Faults,
): BackupStore {
  const { location } = store;
  let hanging = 0;
  const watched = async <T>(operation: () => Promise<T>): Promise<T> => {
    let isSlow = false;
    const cancel = runtime.after(slowMs, () => {
      isSlow = true;
      hanging += 1;
      faults.raise("silence", `${location} has not responded for ${durationText(slowMs)}`);
    });
    try {
      return await operation();
    } catch (error) {
      throw error instanceof ArchivedError ? error : locationError(location, error);
    } finally {
      cancel();
      if (isSlow) hanging -= 1;
      if (hanging === 0) faults.clear("silence");
    }
  };
  return {
    location,
    write: (...file) => watched(() => store.write(...file)),
    read: (name) => watched(() => store.read(name)),
    delete: (...file) => watched(() => store.delete(...file)),
    list: () => watched(() => store.list()),
  };
}
