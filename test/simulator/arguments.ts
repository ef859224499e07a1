import { parseArgs } from "node:util";
import type { Plant } from "./plant.ts";
import { plants } from "./plants/index.ts";
import { defaultScenario, scenarios } from "./scenarios.ts";

/** The parsed command line. */
export interface Request {
  /** The first and last seed, both inclusive. */
  readonly from: number;
  readonly to: number;
  readonly scenario: string;
  /** The bug to plant, or undefined to run the unmodified code. */
  readonly plant: string | undefined;
  /** Planted bugs to run until each is caught. If undefined, the seed range is run instead. */
  readonly hunted: readonly Plant[] | undefined;
  /** Whether the seed that catches a hunted bug is written to the table of such seeds. */
  readonly keepsSeeds: boolean;
  /** The scenarios whose fresh seeds are run, and for how long, in place of the seed range. */
  readonly fresh: { readonly scenarios: readonly string[]; readonly forMs: number } | undefined;
  /** Whether the kept seeds are run in place of the seed range. */
  readonly kept: boolean;
  readonly json: boolean;
  /** Whether to print every event. */
  readonly events: boolean;
  readonly workers: number | undefined;
}

/** Invalid arguments. The message explains the correct usage. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** What `--help` prints. */
export function helpText(): string {
  return `Runs the real code on virtual time, network and disk, under faults drawn from seeds.

  npm run simulate -- --seeds A..B [--scenario NAME] [--plant BUG|list|all] [-o json]
  npm run simulate -- --plant BUG|all [--keep-seeds] [-o json]
  npm run simulate -- --fresh MINUTES [--scenario NAME] [--workers N]
  npm run simulate -- --kept

  --seeds A..B      seeds to run, both included; one number runs one seed
  --scenario NAME   ${[...scenarios.keys()].join(", ")}; default: ${defaultScenario}
  --plant BUG       puts a known bug in first; the run should catch it. Without seeds: tries
                    the seed that caught it last, and then others until it is caught. list: names
                    them; all: hunts each and prints the score
  --keep-seeds      writes the seed that catches a hunted bug to test/simulator/plants/seeds.tsv
  --fresh MINUTES   runs fresh seeds of all scenarios at the lowest priority, on one worker by
                    default, and appends those that fail to test/simulator/failing-seeds.tsv
  --kept            runs the seeds in that file again
  --events          prints everything that happens; for one seed
  --workers N       processes; default: one a core
  -o json           prints the result as one JSON document

Examples

  npm run simulate -- --seeds 1..1000
  npm run simulate -- --seeds 4711 --events
  npm run simulate -- --seeds 1..200 --scenario hierarchy -o json
  npm run simulate -- --seeds 1..500 --plant vote-not-persisted
  npm run simulate -- --plant vote-not-persisted
  npm run simulate -- --plant all

Status: 0 when all is well, 1 when a seed failed, a required kind of fault was missing or a planted
bug escaped, 2 when the arguments make no sense.
`;
}

/**
 * Parses the arguments. Returns undefined if help was requested.
 * @throws {UsageError} if they are invalid.
 */
export function requestOf(argv: readonly string[]): Request | undefined {
  const values = parsed(argv);
  if (values.help === true) return undefined;
  const { plant, events = false, kept = false } = values;
  requireSeeds(values);
  const fresh = freshOf(values.fresh, values.scenario);
  const wholesale = plant === "list" || plant === "all";
  const range = seedsOf(values.seeds ?? "1..1");
  if (events && range.from !== range.to) {
    throw new UsageError("--events is for one seed, for example --seeds 7 --events");
  }
  const usual = wholesale ? undefined : usualScenario(plant);
  const scenario = scenarioOf(values.scenario ?? usual ?? defaultScenario);
  const json = isJson(values.output);
  const only = values.seeds === undefined ? plants.filter(({ name }) => name === plant) : undefined;
  const hunted = plant === "all" ? plants : only;
  const keepsSeeds = keepsSeedsOf(values["keep-seeds"], hunted);
  const workers = workersOf(values.workers);
  return { ...range, scenario, plant, hunted, keepsSeeds, fresh, kept, json, events, workers };
}

/** @throws {UsageError} unless the options choose seeds in one way. */
function requireSeeds(values: object): void {
  if (!["seeds", "plant", "fresh", "kept"].some((option) => option in values)) {
    throw new UsageError("which seeds? For example --seeds 1..1000, or --seeds 7 for one");
  }
  refuseOthers(values, "fresh", ["scenario", "workers"]);
  refuseOthers(values, "kept", []);
}

/** @throws {UsageError} if an option is given together with one that it does not take. */
function refuseOthers(values: object, option: string, taken: readonly string[]): void {
  const other = Object.keys(values).find((key) => key !== option && !taken.includes(key));
  if (option in values && other !== undefined) {
    throw new UsageError(`--${option} cannot be combined with --${other}`);
  }
}

function keepsSeedsOf(isGiven: boolean | undefined, hunted: Request["hunted"]): boolean {
  if (isGiven === undefined) return false;
  if (hunted !== undefined && hunted.length > 0) return true;
  throw new UsageError("--keep-seeds is for a hunt: --plant BUG or --plant all, without --seeds");
}

function freshOf(minutes: string | undefined, scenario: string | undefined): Request["fresh"] {
  if (minutes === undefined) return undefined;
  if (!/^[1-9]\d{0,3}$/.test(minutes)) {
    throw new UsageError(`--fresh takes minutes from 1 to 9999, not ${quoted(minutes)}`);
  }
  // The seeds of `scripts` only number its files.
  const random = [...scenarios.keys()].filter((name) => name !== "scripts");
  const chosen = random.filter((name) => name === (scenario ?? name));
  if (chosen.length === 0) throw new UsageError(`--fresh runs one of: ${random.join(", ")}`);
  return { scenarios: chosen, forMs: Number(minutes) * 60_000 };
}

/** Returns the default scenario for a planted bug. */
function usualScenario(plant: string | undefined): string | undefined {
  const known = plants.find(({ name }) => name === plant);
  if (plant === undefined || known !== undefined) return known?.scenario;
  throw new UsageError(`no bug is called ${quoted(plant)}; --plant list names them all`);
}

function scenarioOf(name: string): string {
  if (scenarios.has(name)) return name;
  const names = [...scenarios.keys()].join(", ");
  throw new UsageError(`there is no scenario ${quoted(name)}; known are: ${names}`);
}

function isJson(output: string | undefined): boolean {
  if (output === undefined || output === "json") return output === "json";
  throw new UsageError(`-o takes "json", not ${quoted(output)}`);
}

function parsed(argv: readonly string[]) {
  const text = { type: "string" } as const;
  const flag = { type: "boolean" } as const;
  const options = {
    seeds: text,
    scenario: text,
    plant: text,
    workers: text,
    fresh: text,
    kept: flag,
    "keep-seeds": flag,
    events: flag,
    output: { ...text, short: "o" },
    help: { ...flag, short: "h" },
  };
  try {
    return parseArgs({ args: [...argv], options, strict: true }).values;
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    throw new UsageError(
      `${message}\nnpm passes options on only after "--": npm run simulate -- …`,
    );
  }
}

function seedsOf(text: string): { readonly from: number; readonly to: number } {
  const [, first = "", last = first] = /^(\d+)(?:\.\.(\d+))?$/.exec(text) ?? [];
  const [from, to] = [Number(first), Number(last)];
  if (first === "" || !Number.isSafeInteger(from) || !Number.isSafeInteger(to) || to > 2 ** 32) {
    throw new UsageError(`--seeds takes A..B or one number up to 2^32, not ${quoted(text)}`);
  }
  if (from > to) throw new UsageError(`--seeds ${text} is empty: did you mean ${to}..${from}?`);
  return { from, to };
}

function workersOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d?$/.test(text)) return Number(text);
  throw new UsageError(`--workers takes a number from 1 to 99, not ${quoted(text)}`);
}

function quoted(text: string): string {
  return JSON.stringify(text);
}
