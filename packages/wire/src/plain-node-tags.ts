/**
 * Tags of the fields of a plain node in `SnapshotRecord`, `SnapshotNode` and `Change`: the field's
 * number and encoding.
 */
export const nodeTags = {
  node: 18,
  value: 72,
  change: 10,
  nextSequence: 16,
  kind: 8,
  path: 18,
  data: 26,
  stat: 34,
  mode: 48,
} as const;

/** Tags of the fields of a plain node's `Stat`. */
export const statTags = {
  czxid: 8,
  mzxid: 16,
  pzxid: 24,
  ctimeMs: 32,
  mtimeMs: 40,
  version: 48,
  cversion: 56,
  aversion: 64,
  dataLength: 80,
  numChildren: 88,
} as const;
