// The pure rules that the SDK and the servers' router share. Nothing here opens a connection.
import type { PolicyResidency } from "@meridian/routing";
import { isInGroup as namesGroup, mayHold, type ZonePolicy } from "@meridian/zones";

export { type Position, PositionMap } from "./causality/position.ts";
export { Marks } from "./causality/marks.ts";
export { coverPending, type PendingInquiry } from "./causality/pending-writes.ts";
export {
  decodeToken,
  encodePartialToken,
  encodeToken,
  encodeWatchToken,
  mergeTokens,
} from "./causality/token.ts";
export { unreadable } from "./operations/child-list.ts";
export { textOf } from "./operations/text.ts";
export { isPlaceholder, rootDeadlineMs, withZoneRoots } from "./operations/zone-roots.ts";
export { CounterState } from "./recipes/counters/counter-state.ts";
export { type EntityCopy, entityCopyAt, isHomeEntry } from "./recipes/homes/home-entry.ts";
export { outdatedTable } from "./routing/missed-move.ts";
export { readQuorum } from "./routing/quorum-query.ts";
export type { Outcome } from "./routing/quorum-read.ts";
export {
  Directory,
  needsRegion,
  originsOf,
  ownerOf,
  quorumOf,
  type ReadConsistency,
  localSteps,
  readSteps,
  settlingMsMax,
  type Step,
  watchSteps,
  withChildOrigins,
  writeClusters,
} from "@meridian/routing";
export { passedOn, worse } from "./routing/route-errors.ts";
export { holdsValue, isPart, isUnset, partsSampled } from "@meridian/zones";
export { misplaced } from "./recipes/shared-values/stored-layout.ts";
export { kazooMark, LockQueue, zoneOf, type ZonePolicy } from "@meridian/zones";
export { Repeats } from "./watch/repeats.ts";
export { tokenOf } from "@meridian/wire";

/** Whether a zone's data may be stored in a region. */
export const mayBeIn: (policy: PolicyResidency, region: string) => boolean = mayHold;

/** Whether a zone is strict and names its group. */
export const isInGroup: (policy: ZonePolicy) => boolean = namesGroup;
