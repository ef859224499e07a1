/** The levels of a node's log, from the most verbose. */
export const logLevels = ["trace", "debug", "info", "warn", "error", "silent"] as const;
