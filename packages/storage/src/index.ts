export type {
  Acquaintance,
  ForcedConfiguration,
  FreshSnapshot,
  Identity,
  MemberRecord,
  SnapshotRecords,
  Space,
  Storage,
  StorageErrorCode,
  Write,
} from "./storage.ts";
export { reasonOf, StorageError } from "./storage.ts";
export { Cipher, type SealingKey } from "./sealing/cipher.ts";
export { FreeSpace } from "./space/free-space.ts";
export { PackedRecords } from "./log/packed-records.ts";
export { levelIdentity } from "./level/identity.ts";
export type { LevelStorageOptions } from "./level/level-storage.ts";
export {
  openLevelStorage,
  rebuildLevelStorage,
  refoundLevelStorage,
  retireLevelStorage,
} from "./level/level-storage.ts";
export { isSetAside } from "./member/retirement.ts";
export type { Refounding } from "./member/refounding.ts";
export type { OpenProgress, StorageNotice, StorageOptions } from "./options.ts";
export type { ConfigurationCodec } from "./snapshot/snapshot-description.ts";
export type { Crash, CrashOutcome, DiskPart } from "./memory/damage.ts";
export type { DiskOperation } from "./memory/medium.ts";
export type { DiskSchedule } from "./memory/disk.ts";
export { MemoryDisk } from "./memory/disk.ts";
export type { MemoryStorageOptions } from "./memory/memory-storage.ts";
export {
  openMemoryStorage,
  rebuildMemoryStorage,
  refoundMemoryStorage,
  retireMemoryStorage,
} from "./memory/memory-storage.ts";
export { pageBytesDefault } from "./options.ts";
