/** The per-operation counters, in display order. */
export const counters = [
  "requestFrames",
  "requestBytes",
  "answerFrames",
  "answerBytes",
  "peerFrames",
  "peerBytes",
  "regionFrames",
  "regionBytes",
  "diskSyncs",
  "diskBytes",
  "turns",
  "promises",
  "calls",
  "steps",
  "heapBytes",
  "bufferBytes",
] as const;

/**
 * The size of Node's buffer pool during a count, which is the resolution of `bufferBytes`. Node 26
 * has 64 KiB, which is too coarse to show one more copy of a small command.
 */
export const poolBytes: number = 8 * 1024;

/** The name of a counter. */
export type Counter = (typeof counters)[number];

/** A value for each counter. */
export type Counts = Readonly<Record<Counter, number>>;

/** The counters that are the same on every Node. `frames.test.ts` holds their exact values. */
export const exactCounters: readonly Counter[] = [
  "requestFrames",
  "answerFrames",
  "peerFrames",
  "regionFrames",
  "diskSyncs",
];
