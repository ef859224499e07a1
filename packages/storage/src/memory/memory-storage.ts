import { MemoryDisk } from "./disk.ts";
import type { Medium } from "../medium.ts";
import { openStorage } from "../open-storage.ts";
import type { StorageOptions } from "../options.ts";
import { rebuildStorage } from "../recovery/rebuilding.ts";
import { type Refounding, refoundStorage } from "../member/refounding.ts";
import { retireStorage } from "../member/retirement.ts";
import { sealedMedium } from "../sealing/sealed-medium.ts";
import type { Storage } from "../storage.ts";

/** Options for a storage on an in-memory disk. */
export interface MemoryStorageOptions extends StorageOptions {
  /** The disk to use, which outlives the storage. By default, the storage has its own disk. */
  readonly disk?: MemoryDisk;
}

/**
 * Opens an in-memory storage, for tests and the simulator. It uses the same code and layout as
 * `openLevelStorage`.
 * @throws {StorageError} IN_USE, WRONG_IDENTITY, MISSING, CORRUPT, FULL, IO.
 */
export async function openMemoryStorage(options: MemoryStorageOptions): Promise<Storage> {
  return await openStorage(mediumOf(options), options);
}

/** Rebuilds a storage in memory as `rebuildLevelStorage` does, with the same errors. */
export async function rebuildMemoryStorage(options: MemoryStorageOptions): Promise<Storage> {
  return await rebuildStorage(mediumOf(options), options);
}

/** Refounds a storage in memory as `refoundLevelStorage` does, with the same errors. */
export async function refoundMemoryStorage(
  options: MemoryStorageOptions & Refounding,
): Promise<Storage> {
  return await refoundStorage(mediumOf(options), options);
}

/** Retires a storage in memory as `retireLevelStorage` does, with the same errors. */
export async function retireMemoryStorage(options: MemoryStorageOptions): Promise<void> {
  await retireStorage(mediumOf(options), options);
}

function mediumOf(options: MemoryStorageOptions): Medium {
  const { disk = new MemoryDisk(), pageBytesMax, cipher } = options;
  return sealedMedium(disk.medium(pageBytesMax), cipher);
}
