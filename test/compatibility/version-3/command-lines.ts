/**
 * Command lines as used by scripts written for version 3. Do not adapt them to later versions: exit
 * codes and JSON are recorded in the fixture.
 */
import { until } from "../../system/support/condition.ts";
import { untilEnd } from "../../system/support/program.ts";
import type { Platform } from "../version-2/platform.ts";
import { certificates } from "./configurations.ts";

/** Lines whose values are recorded, by topic, in execution order. Each is run with `-o json`. */
export const commandLines = {
  revocations: [
    "certs revoked",
    "get /global/motto --context web",
    "get /global/motto --context mapped",
    "get /global/motto --context retired",
    "get /global/motto --context leaked",
    `certs reinstate retired --dir ${certificates}`,
  ],
  regions: [
    "zone show /regions/eu-central/old",
    "region remove us-east --dry-run",
    "create /regions/us-east/newer x",
  ],
  backups: ["backup verify --to backups/whole-eu-west", "backup verify --to backups/team"],
  "the fleet file": [
    "fleet check fleet.yaml",
    "fleet diff fleet.yaml",
    "plan latency fleet.yaml",
    "plan lose eu-west --fleet fleet.yaml --zone /global --max-loss 0",
    "plan lose us-west --fleet fleet.yaml --zone /near --max-loss 0",
  ],
} as const;

/** Lines that print measurements. The keys and types of their JSON are recorded, not the values. */
export const reportLines: readonly string[] = [
  "topology",
  "lag",
  "plan lose us-east",
  "plan grow --limit nodes=2000000 --within 90d",
  `certs show ${certificates}/web.pem`,
  "fleet finalize",
];

/** Runs lines in order, and returns the exit code and the type of each JSON key. */
export async function runReports(platform: Platform, lines: readonly string[]): Promise<object> {
  const ends: Record<string, object> = {};
  for (const line of lines) {
    const { code, stdout } = await untilEnd(platform.spawn(`${line} -o json`));
    const values = stdout.split("\n").filter((text) => text !== "");
    const types = values.flatMap((text) => typesOf(JSON.parse(text), ""));
    ends[line] = { code, types: Object.fromEntries(types) };
  }
  return ends;
}

/** Waits until `status` exits with 0, and returns the type of each JSON key. */
export async function runStatus(platform: Platform): Promise<object> {
  const json = await until("a healthy platform", 20_000, () => platform.run("status -o json"));
  return Object.fromEntries(typesOf(JSON.parse(json), ""));
}

/** The type of each value by its path, such as `.nodes[].name`. Null stands for no value. */
function typesOf(value: unknown, path: string): (readonly [string, string])[] {
  if (value === null) return [];
  if (typeof value !== "object") return [[path, typeof value]];
  if (Array.isArray(value)) {
    return [[path, "array"], ...value.flatMap((item) => typesOf(item, `${path}[]`))];
  }
  return Object.entries(value).flatMap(([key, item]) => typesOf(item, `${path}.${key}`));
}
