export type {
  Acquaintance,
  FreshSnapshot,
  Identity,
  MemberRecord,
  OpenSnapshot,
  SnapshotRecords,
  Space,
  Storage,
  Write,
} from "./storage.ts";
export { reasonOf, StorageError } from "./storage-error.ts";
export { Cipher, isSealed, keyIdOf, type SealingKey } from "./sealing/cipher.ts";
export { FreeSpace } from "./space/free-space.ts";
export { PackedRecords } from "./log/packed-records.ts";
export { levelIdentity } from "./level/identity.ts";
export {
  type LevelStorageOptions,
  openLevelStorage,
  rebuildLevelStorage,
  refoundLevelStorage,
  retireLevelStorage,
} from "./level/level-storage.ts";
export { isSetAside } from "./member/retirement.ts";
export type { Refounding } from "./member/refounding.ts";
export { pageBytesDefault, type StorageNotice, type StorageOptions } from "./options.ts";
export type { CrashOutcome, DiskPart } from "./memory/damage.ts";
export type { DiskOperation } from "./memory/medium.ts";
export { MemoryDisk } from "./memory/disk.ts";
export {
  openMemoryStorage,
  rebuildMemoryStorage,
  refoundMemoryStorage,
  retireMemoryStorage,
} from "./memory/memory-storage.ts";
export type { StoredValue, ValueList, ValueRun, Values } from "./values/values.ts";
