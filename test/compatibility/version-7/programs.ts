/**
 * Programs and command lines written for version 7. Do not adapt them to later versions: their
 * results are recorded in the fixture.
 */
import type { Meridian, MeridianError } from "@meridian/client";

import { guardedLine } from "./contents.ts";
import type { TokenPlatform } from "./token-platform.ts";

/** Lines whose values are recorded, in execution order. Each is run with `-o json`. */
export const commandLines: readonly string[] = [
  "store rm guarded --delete-data --yes",
  "store restore hourly --from-store guarded --yes",
  "delete /stores/guarded --recursive",
  guardedLine,
  "token revoke absent",
  "token revoke earlier",
  "counter /counters/likes --add 1",
  "elements /sets/tags",
  "fields /maps/cart",
];

/** Lines whose values vary. The keys and types of their JSON are recorded. */
export const reportLines: readonly string[] = [
  "token issue new --group deploy --days 1",
  "token issued",
  "store show guarded",
  "store set hourly --no-deletion-protection --auto-compaction-retention 0",
  "store rm hourly --delete-data --dry-run",
  "backup ls --to backups/global",
  "backup forget --all",
  "log-level",
];

/** The refusal that the release added, and the sequence number that follows a move. */
export async function callSdk(client: Meridian): Promise<object> {
  const codeOf = (error: unknown): string => (error as MeridianError).code;
  return {
    beyondRange: await client.counter("/counters/full").add(1).catch(codeOf),
    job: (await client.create("/roaming/jobs/job-", "", { sequential: true })).path,
  };
}

/** The type of each metric of backups. */
export async function readMetrics({ metrics }: TokenPlatform): Promise<object> {
  const pages = metrics.map(async (address) => (await fetch(`http://${address}/metrics`)).text());
  const text = (await Promise.all(pages)).join("\n");
  const types = [...text.matchAll(/^# TYPE (meridian_backup\S*) (\S+)$/gm)];
  return Object.fromEntries(types.map(([, name = "", type]) => [name, type]));
}
