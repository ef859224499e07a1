import type { EventJournal } from "@meridian/metrics";

import type { Log } from "./log.ts";

/** Minimum interval between events for the same warning. */
const quietMs = 60_000;
/**
 * Warnings that raise no alarm, because they have their own events or result from an operator
 * action.
 */
const exempt: ReadonlySet<string> = new Set(["partition state changed", "membership change"]);

/**
 * Wraps a log to also record warnings and errors as alarms. Their fields appear only in the log.
 */
export function alarmingLog(log: Log, journal: EventJournal): Log {
  const raisedAtMs = new Map<string, number>();
  const note = (level: "warning" | "bad", fields: object, message: string): void => {
    const nowMs = performance.now();
    const lastMs = raisedAtMs.get(message);
    // Disk and memory alarms are recorded separately, as events with a start and an end.
    if ("alarm" in fields) return;
    if (exempt.has(message) || (lastMs !== undefined && nowMs - lastMs < quietMs)) return;
    raisedAtMs.set(message, nowMs);
    const { error } = fields as { readonly error?: unknown };
    const cause = typeof error === "string" ? error : "";
    // The shared key merges the same alarm from many nodes into one event.
    journal.add({ key: `alarm/${message}`, kind: "alarm", level, text: message, cause });
  };
  return {
    get level() {
      return log.level;
    },
    set level(level) {
      log.level = level;
    },
    debug: (fields, message) => log.debug(fields, message),
    info: (fields, message) => log.info(fields, message),
    warn(fields, message) {
      log.warn(fields, message);
      note("warning", fields, message);
    },
    error(fields, message) {
      log.error(fields, message);
      note("bad", fields, message);
    },
  };
}
