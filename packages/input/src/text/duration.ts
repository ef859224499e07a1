import parseDuration from "parse-duration";

import { integerOf } from "./integer.ts";

/** Example durations for error messages. */
export const durationForm = "1500 (milliseconds), 5s, 10m or 1h";

/** Formats a duration limit, rounded down to its largest unit: `24d`. */
export function limitText(ms: number): string {
  const amountOf = (unit: string): number => Math.floor(parseDuration(`${ms}ms`, unit) ?? 0);
  const unit = ["d", "h", "m", "s"].find((it) => amountOf(it) > 0) ?? "ms";
  return `${amountOf(unit)}${unit}`;
}

/**
 * Matches a duration such as `2h30m`, `5 s` or `10 minutes`. The parser guesses at anything else:
 * it reads `1,5s` as 15 seconds and `1M` as a minute, and skips unknown words.
 */
const form = /^(?:\d+(?:\.\d+)? ?(?:ms|sec(?:ond)?s?|s|min(?:ute)?s?|m|hours?|h|days?|d)\s*)+$/;

/** Parses a duration to milliseconds. Returns undefined unless the result is an integer. */
export function millisecondsOf(text: string): number | undefined {
  const time = text.trim();
  if (!form.test(time)) return integerOf(time);
  // Round off floating-point error: 1.001 * 1000 is slightly less than 1001.
  const ms = Number(parseDuration(time)?.toFixed(6));
  return Number.isSafeInteger(ms) ? ms : undefined;
}

/** Formats a duration as `340ms`, `12.3s`, `5m` or `3h`, or as "" if it is not positive. */
export function durationText(ms: number): string {
  if (ms <= 0) return "";
  if (ms < 1_000) return `${ms}ms`;
  if (ms < 90_000) return `${(ms / 1_000).toFixed(1)}s`;
  return ms < 5_400_000 ? `${Math.round(ms / 60_000)}m` : `${Math.round(ms / 3_600_000)}h`;
}
