export { runAgent } from "./agent/agent.ts";
export { mountedStore } from "./agent/mounted-store.ts";
export { backUpOnce } from "./agent/once.ts";
export type {
  AgentOptions,
  BackupOptions,
  BackupWorld,
  FinishedBackup,
  PartResult,
} from "./agent/world.ts";
export { deleteBackup, keptVersionsInWords } from "./archive/deletion.ts";
export type { Lack, Manifest, NodeRecord, Surroundings } from "./archive/format.ts";
export {
  beginsMs,
  type Damage,
  listBackups,
  type Moment,
  replay,
  stateAt,
  storedBackups,
  verifyBackup,
} from "./archive/reader.ts";
export { BackupMoment, contentOfBackup } from "./content/backup-moment.ts";
export { type Content, type ContentOptions, withTokenKey } from "./content/content.ts";
export { alterationsOf, lossesOf } from "./content/alterations.ts";
export { type Difference, differenceOf } from "./content/difference.ts";
export { type KnownStore, presentStores, presentTable } from "./content/known-stores.ts";
export { contentOfStore } from "./content/live-store.ts";
export { createBackup, type CreateOptions } from "./create.ts";
export { completed } from "./earlier/completion.ts";
export { contentOfSnapshot, withoutLockout } from "./etcd/snapshot-content.ts";
export { exactOf, nextNumber, numbersAtOnceMax, usingNumbers } from "./numbering.ts";
export { isHomeOf, lackInWords, lacksAt, subtreeOf, uncovered } from "./lacks.ts";
export {
  alternativeTo,
  type Backup,
  type Choice,
  chooseBackup,
  planRestore,
  readBackups,
  type Share,
} from "./moments/choice.ts";
export { forkInWords, openForks, replacementInWords } from "./moments/forks.ts";
export type { Fork } from "./moments/histories.ts";
export { type Gap, gapCauses, type Moments, momentsOf } from "./moments/moments.ts";
export { lastMomentOf, type Target } from "./moments/spans.ts";
export { missedInWords, type Start, startOf, zoneStates } from "./moments/starts.ts";
export { formerStores, type SavedZone, zonesOf } from "./moments/zones.ts";
export { planPrune, prunable, type PruneRules } from "./prune.ts";
export {
  type Beginning,
  recordBeginning,
  recordEra,
  recordName,
  recordWriting,
  Restores,
} from "./restores.ts";
export {
  type RestoredNode,
  restoreNodes,
  type RestoreResult,
  type RestoringClient,
} from "./restore.ts";
export { readSurroundings, savedSurroundings, surrounds } from "./surroundings.ts";
export { ArchivedError } from "./store/archived-error.ts";
export { findLocations } from "./store/locations.ts";
export { openStore } from "./store/open-store.ts";
export { newKey, parseKey, parseKeys } from "./store/keys.ts";
export { SealedError, sealedStore } from "./store/sealed-store.ts";
export type { BackupStore, StoreOptions } from "./store/store.ts";
