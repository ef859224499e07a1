import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { TestContext } from "vitest";

const run = promisify(execFile);
const timeoutMs = 600_000;

/**
 * Returns the class path for a Maven project's dependencies. Maven downloads any that are missing,
 * and the test is skipped if that fails.
 */
export async function classPathOf(context: TestContext, project: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "classes-"));
  const file = join(directory, "path");
  const words = ["-q", "-B", "-f", project, "validate", "dependency:build-classpath"];
  try {
    await run("mvn", [...words, `-Dmdep.outputFile=${file}`], { timeout: timeoutMs });
    return (await readFile(file, "utf8")).trim();
  } catch {
    return context.skip("needs Java 25, Maven 3.10 and a registry");
  } finally {
    await rm(directory, { recursive: true });
  }
}
