/**
 * Command lines as used by scripts written for version 2. Do not adapt them to later versions: exit
 * codes and JSON are recorded in the fixture.
 */
import { untilEnd } from "../../system/support/program.ts";
import type { Platform } from "./platform.ts";

const asAnn = "--token-file keys/ann.token";
const library = "--to backups/library --key keys/backup.key";

/** The command lines by topic, in execution order. Each is run with `-o json`. */
export const commandLines = {
  zones: [
    "zone ls",
    "zone show /trips/after",
    "zone plan /likes --conflict set",
    "zone put /global/catalogue --edge none",
    "zone put /drafts --conflict newest",
    "siblings /drafts/1",
    "resolve /drafts/1 settled",
    "counter /likes/1 --add 1",
    "elements /tags/1",
    "fields /carts/1",
    "journal ls /ranked",
    "create /orders/2 book",
  ],
  residency: ["get /patients/1", "get /patients/1 --region eu-west", "get /invoices/1"],
  homes: ["homes ls /users", "homes show /users/ada", "zone move /trips --to us-west"],
  "access rules": [
    "access ls",
    "access who /global/team",
    "access test user:ann write /global/team",
    `get /global/team/plan ${asAnn}`,
    `set /global/team/plan mine ${asAnn}`,
    "access revoke user:ann /global/team",
    "token ls --file keys/tokens.json",
    "audit --verify",
  ],
  backups: [
    "backup ls --to backups/all",
    "backup verify --to backups/all",
    "backup verify --to backups/library",
    `backup restore ${library}`,
    "get /regions/us-west/library/1 --consistency strict",
    "backup create --to backups/new --path /global/team",
  ],
  "the fleet": ["fleet check fleet.yaml", "fleet diff fleet.yaml", "doors"],
} as const;

/**
 * Runs lines in order, and returns the exit code and the JSON of each. `backupFlags` are added to
 * `backup create`.
 */
export async function runLines(
  platform: Platform,
  lines: readonly string[],
  backupFlags: readonly string[] = [],
): Promise<object> {
  const ends: Record<string, object> = {};
  for (const line of lines) {
    const flags = line.startsWith("backup create") ? backupFlags : [];
    const { code, stdout } = await untilEnd(platform.spawn([line, ...flags, "-o json"].join(" ")));
    const values = stdout.split("\n").filter((text) => text !== "");
    ends[line] = { code, output: values.map(formOf) };
  }
  return ends;
}

/** Parses JSON, and replaces values that differ from run to run with their types. */
function formOf(json: string): unknown {
  return JSON.parse(json, (key, value: unknown) => {
    const isTime = key.endsWith("Ms") || (typeof value === "string" && /^\d{4}-/.test(value));
    return isTime || varying.has(key) ? typeof value : value;
  });
}

/** Keys whose values vary between runs, depend on the leader, or are prose. */
const varying: ReadonlySet<string> = new Set(
  `token czxid mzxid pzxid index vector address location servedBy clients count last
  message effects reason weaknesses assumptions broken`.split(/\s+/),
);
