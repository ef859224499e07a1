export { lineageOf, signed } from "./authors.ts";
export { canonicalJson, parseJson } from "./canonical-json.ts";
export {
  adoptValue,
  choosesValue,
  concurrentValues,
  conflictPolicies,
  type ConflictPolicy,
  type ConflictRule,
  isConflictPolicy,
  isDeleted,
  keepsSiblings,
  lostValues,
  shownValue,
  typedPolicies,
  unfitData,
  unfitWrite,
  writeValue,
} from "./conflict-policy.ts";
export { parseCounter } from "./counter-text.ts";
export { deleteValue, type Dot } from "./edit.ts";
export { excerptOf, withExcerpt } from "./excerpt.ts";
export { driftMaxMs, hybridStart, observe, tick } from "./hybrid-clock.ts";
export { dataOf, nullData } from "./null-data.ts";
export {
  includes,
  mergeValues,
  type ReplicatedValue,
  type Tally,
  type Version,
} from "./replicated-value.ts";
export { compareStamps, compareTimes, type HybridTime, type Stamp } from "./stamp.ts";
export { mergeLate } from "./three-way.ts";
export { partsOf, wholeNumber } from "./typed-data.ts";
export { isSameBytes, latin1Text, utf8Bytes, utf8Text } from "./utf8.ts";
export { compareVectors, mergeVectors, type VersionVector } from "./version-vector.ts";
