import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { earlierRelease, type Release } from "../../system/support/earlier-release.ts";
import { root } from "../../system/support/program.ts";

/** The release that counts are compared with. */
export const lastRelease: Release = "f158a394";

/** Environment variables that choose the sources to count. Empty for this checkout as it is. */
export type Sources = Readonly<Record<string, string>>;

/**
 * Counts the last release with this checkout's workloads, on the running Node. The result is kept
 * under `name` beside the release's build, until Node, a dependency or the counting code changes.
 */
export async function releasedCounts<T>(
  name: string,
  count: (sources: Sources) => Promise<T>,
): Promise<T> {
  const checkout = earlierRelease(lastRelease);
  const file = join(checkout, `counts-${keyOf(name)}.json`);
  if (existsSync(file)) return JSON.parse(readFileSync(file, "utf8")) as T;
  const counted = await count({ MERIDIAN_SOURCES: `${pathToFileURL(checkout).href}/` });
  writeFileSync(`${file}.${process.pid}`, JSON.stringify(counted));
  renameSync(`${file}.${process.pid}`, file);
  return counted;
}

function keyOf(name: string): string {
  // Builds of one version of Node differ too, as in their zlib.
  const hash = createHash("sha256").update(
    JSON.stringify([name, process.versions, process.config]),
  );
  const code = ["test/benchmarks", "test/system/support"].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((file) => /(?<!\.test)\.(?:ts|mjs)$/.test(file))
      .map((file) => join(folder, file)),
  );
  for (const file of ["package-lock.json", "test/scene-runtime.ts", ...code.toSorted()]) {
    hash.update(readFileSync(join(root, file)));
  }
  return hash.digest("hex").slice(0, 16);
}
