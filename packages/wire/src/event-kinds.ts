/** Kinds of events that nodes record. */
export const eventKinds: readonly string[] = [
  "alarm",
  "election",
  "failover",
  "membership",
  "node",
  "note",
  "operator",
  "partition",
  "session",
  "store",
  "violation",
  "zones",
];
