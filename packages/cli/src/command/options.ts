import { integerOf, limitText, millisecondsOf, readTime } from "@meridian/input";
import { InvalidArgumentError, Option, type Command } from "commander";

/** Returns a parser for an integer option from `min` to `max` inclusive. */
export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = integerOf(text);
    if (value === undefined || value < min || value > max) {
      throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}.`);
    }
    return value;
  };
}

/** Longest delay that a Node timer supports. */
const timerMsMax = 2 ** 31 - 1;

/** Returns a parser that converts a duration option (`1500`, `1.5s`, `10m`) to milliseconds. */
export function duration(minMs: number, maxMs: number = timerMsMax): (text: string) => number {
  return (text) => {
    const ms = millisecondsOf(text);
    if (ms !== undefined && ms >= minMs && ms <= maxMs) return ms;
    throw new InvalidArgumentError(
      `Expected a duration from ${limitText(minMs)} to ${limitText(maxMs)}, ` +
        "such as 5s, 10m or 1h; a plain number is milliseconds.",
    );
  };
}

const yearMs = 365 * 86_400_000;

/**
 * Returns a parser for a moment, which yields milliseconds since 1970. A duration within the bounds
 * means that long ago.
 */
export function momentOrAge(minMs: number, maxMs: number): (text: string) => number {
  return (text) => {
    const nowMs = Date.now();
    const { ms, fault } = readTime(text, { nowMs });
    const ageMs = millisecondsOf(text);
    // The output of `date +%s` would count as an age of three weeks. Whole hours are meant so.
    if (ageMs !== undefined && ageMs % 3_600_000 !== 0 && ms !== undefined && ms > nowMs - yearMs)
      throw new InvalidArgumentError(`Write @${text} for a Unix time, or ${text}ms for an age.`);
    if (ageMs !== undefined) return nowMs - duration(minMs, maxMs)(text);
    if (ms !== undefined && ms <= nowMs) return ms;
    if (ms !== undefined)
      throw new InvalidArgumentError(`${new Date(ms).toISOString()} is in the future.`);
    const forms = "a duration such as 10m or 1h, or a time such as 2030-01-31T12:00:00Z";
    throw new InvalidArgumentError(`Expected ${forms}${fault === undefined ? "" : `; ${fault}`}.`);
  };
}

/** Returns a parser for `--timeout`, which may exceed the range of a Node timer. */
export function timeLimit(minMs: number = 1): (text: string) => number {
  return duration(minMs, 3_650 * 86_400_000);
}

/** Adds the `--timeout` option. */
export function timeoutOption(command: Command): Command {
  return command.option("--timeout <time>", "time limit, such as 500ms, 5s or 1m", timeLimit());
}

/** Accumulates the values of a repeatable option. */
export function collect(value: string, previous: readonly string[] | undefined): readonly string[] {
  return [...(previous ?? []), value];
}

/** Output format of a command. */
export type Output = "text" | "json";

/** Flag and description of the option that names a topology file. */
export const topologyFlag: readonly [string, string] = [
  "--topology <file>",
  "topology file (default: $MERIDIAN_TOPOLOGY, then .meridian/topology.yaml)",
];

/** Flag and description of the option that names the caller's region. */
export const callerRegionFlag: readonly [string, string] = [
  "--region <region>",
  "caller's region (default: $MERIDIAN_REGION)",
];

/** Adds the credential options for a source system, using the same names as etcdctl. */
export function sourceOptions(command: Command): Command {
  return command
    .option(
      "--auth <proof>",
      "source credentials: USER:PASSWORD (etcd), digest:USER:PASSWORD (ZooKeeper) or a token " +
        "(Consul)",
    )
    .option("--cacert <file>", "CA certificate for verifying the source's servers")
    .option("--cert <file>", "client certificate for the source")
    .option("--key <file>", "private key for --cert")
    .option("--store <name>", "the store that gets the data, in place of a path");
}

/** The flag of the commands that begin a copy. */
export const acceptOpenFlag: readonly [string, string] = [
  "--accept-open",
  "copy protected data even if the target admits every client",
];

/** The flag of the commands that copy from another system. */
export const acceptLossFlag: readonly [string, string] = [
  "--accept-loss",
  "copy without Consul's flags, reserved names, and sequence counters from 2^30 on",
];

/** Adds the options that select the platform and the caller's region. */
export function platformOptions(command: Command): Command {
  return placeOptions(command).option(...callerRegionFlag);
}

/** Adds the options that select the platform and the caller's credentials. */
export function placeOptions(command: Command): Command {
  return command
    .option(...topologyFlag)
    .option("--endpoints <host:port,...>", "seed nodes (default: $MERIDIAN_ENDPOINTS)")
    .option("--context <name>", "context to use; see `meridian context`")
    .option("--token-file <file>", "file with a bearer token (default: $MERIDIAN_TOKEN_FILE)");
}

/** Adds the `--output` option. */
export function outputOption(command: Command): Command {
  return command.addOption(
    new Option("-o, --output <format>", "output format").choices(["text", "json"]).default("text"),
  );
}

/** Validates an HTTP or HTTPS URL. */
export function webAddress(text: string): string {
  if (/^https?:\/\/./.test(text) && URL.canParse(text)) return text;
  throw new InvalidArgumentError("Expected a URL such as http://127.0.0.1:4318.");
}
