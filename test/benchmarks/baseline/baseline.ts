import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { earlierRelease, type Release } from "../../system/support/earlier-release.ts";
import { countingHash, nodeHash } from "./conditions.ts";

/**
 * The release that counts are compared with. Each move allows another 10 %, so a commit that moves
 * it says which counts have grown, and why.
 */
export const baseline: Release = "c81346fd";

/** Environment variables that choose the sources to count. Empty for this checkout as it is. */
export type Sources = Readonly<Record<string, string>>;

/**
 * Counts the baseline with this checkout's workloads, on the running Node. The result is kept under
 * `name` beside the baseline's build, until Node, a dependency or the counting code changes.
 */
export async function countBaseline<T>(
  name: string,
  count: (sources: Sources) => Promise<T>,
): Promise<T> {
  const checkout = earlierRelease(baseline);
  const file = join(checkout, `counts-${nodeHash()}-${countingHash(name)}.json`);
  if (existsSync(file)) return JSON.parse(readFileSync(file, "utf8")) as T;
  const counted = await count({ MERIDIAN_SOURCES: `${pathToFileURL(checkout).href}/` });
  writeFileSync(`${file}.${process.pid}`, JSON.stringify(counted));
  renameSync(`${file}.${process.pid}`, file);
  return counted;
}
