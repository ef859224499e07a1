/** Fetches, compiles and runs ZooKeeper's own client tests. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { java, javac, zookeeperClassPath } from "@meridian/bench";
import type { TestContext } from "vitest";

import { claimPorts, type Scratch } from "../../system/support/scratch.ts";
import type { Results } from "../control-results.ts";
import { classes } from "./expectations.ts";

const run = promisify(execFile);
/** The tests log in as `super` with the password `test`. */
export const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";
/** A side takes 20 minutes on two slow cores, and longer beside other tests. */
export const sideMaxMs = 3_000_000;

/** The compiled tests. */
export interface Suite {
  readonly classPath: string;
  /** The runner's source, and the archives of the tests, their libraries and ZooKeeper. */
  readonly files: readonly string[];
}

/** Compiles the runner. Maven downloads the tests. */
export async function compile(context: TestContext, { path }: Scratch): Promise<Suite> {
  const isCurrent = zookeeperClassPath.includes("zookeeper-3.9");
  context.skip(!isCurrent, "needs ZooKeeper 3.9: see the controls in test/gate/README.md");
  const [project, list] = [join(import.meta.dirname, "pom.xml"), join(path, "libraries")];
  const goal = ["validate", "dependency:build-classpath", `-Dmdep.outputFile=${list}`];
  await run("mvn", ["-q", "-B", "-f", project, ...goal]).catch(() => {
    context.skip("needs Java 25, Maven 3.10 and a registry");
  });
  const compiled = join(path, "classes");
  const jars = [...readFileSync(list, "utf8").trim().split(":"), ...zookeeperClassPath.split(":")];
  const classPath = [compiled, ...jars].join(":");
  const source = join(import.meta.dirname, "test-runner.java");
  await run(javac, ["-proc:none", "-cp", classPath, "-d", compiled, source]);
  return { classPath, files: [source, ...jars] };
}

/** Runs the tests against a server. Returns the failure of each test; "" if it passed. */
export async function resultsAt(
  port: number,
  { classPath }: Suite,
  { path }: Scratch,
): Promise<Results> {
  const [first, file] = [await claimPorts("servers"), join(path, `results-${port}`)];
  const options = [
    "-XX:TieredStopAtLevel=1",
    "-Xmx512m",
    `-Dbuild.test.dir=${join(path, `tests-${port}`)}`,
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
    "-Djunit.jupiter.execution.timeout.default=300s",
  ];
  const runner = ["org.apache.zookeeper.test.TestRunner", port, first, first + 14, file];
  const words = [...options, "-cp", classPath, ...runner.map(String), ...classes];
  await run(java, words, { cwd: path, timeout: sideMaxMs, maxBuffer: 2 ** 26 });
  const lines = readFileSync(file, "utf8").split("\n").slice(0, -1);
  return new Map(lines.map((line) => line.split("\t") as [string, string]));
}
