import { ConfigError, readText } from "@meridian/input";
import { readDocument } from "@meridian/input/document";
import * as z from "zod";

import { measuredRoundTripTimes, type RoundTripTimes } from "./round-trip-times.ts";

const schema: z.ZodType<RoundTripTimes> = z.strictObject({
  source: z.string().min(1),
  roundTripMs: z.record(z.string(), z.record(z.string(), z.number().min(0).max(60_000))),
});

/** Description of `--wan none`, which supports fault injection but adds no latency. */
const noDelay = "none: no latency is added between regions";

/**
 * Resolves `--wan`: `real` is the built-in table, `none` has no delay, and anything else is a YAML
 * file with `source` and `roundTripMs`.
 * @throws {ConfigError} if the file is not a valid table, or has no entry for a pair of regions.
 */
export function roundTripTimesOf(option: string, regions: readonly string[]): RoundTripTimes {
  if (option === "real") return measuredRoundTripTimes;
  if (option === "none") return { source: noDelay, roundTripMs: allPairs(regions) };
  const text = readText(option, "; --wan must be real, none or a file");
  const times = readDocument(option, text, schema);
  const missing = regions.flatMap((a, index) =>
    regions
      .slice(index + 1)
      .filter((b) => (times.roundTripMs[a]?.[b] ?? times.roundTripMs[b]?.[a]) === undefined)
      .map((b) => `${a} and ${b}`),
  );
  if (missing.length > 0) {
    const message = `missing the round-trip time between ${missing.join(", ")}`;
    throw new ConfigError(option, [{ line: 1, column: 1, path: "roundTripMs", message }]);
  }
  return times;
}

function allPairs(regions: readonly string[]): RoundTripTimes["roundTripMs"] {
  return Object.fromEntries(
    regions.map((a) => [a, Object.fromEntries(regions.map((b) => [b, 0]))]),
  );
}
