/** Runs ZooKeeper 3.9's own client tests against a door, and against ZooKeeper as the control. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { java, zookeeperClassPath } from "@meridian/bench";
import { expect, test, type TestContext } from "vitest";

import { Cluster } from "../../system/support/cluster.ts";
import { printFigure } from "../../system/support/figures.ts";
import { claimPorts, Scratch } from "../../system/support/scratch.ts";
import { ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { classes, controlFailuresMax, differences } from "./expectations.ts";

const run = promisify(execFile);
/** The tests log in as `super` with the password `test`. */
const superDigest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";
const sideMaxMs = 1_500_000;

/** The failure of each test by its name; "" if it passed. */
type Results = ReadonlyMap<string, string>;

test(
  "a door passes the client tests that ZooKeeper passes, apart from the known differences",
  { timeout: 2 * sideMaxMs },
  async (context) => {
    await using scratch = new Scratch("zookeeper-tests");
    const classPath = await compile(context, scratch);
    const door = await claimPorts("servers");
    const doors = { zookeeper: { listen: `127.0.0.1:${door}`, superDigest } };
    await using _cluster = await Cluster.start(scratch, 1, { doors });
    const properties = {
      "zookeeper.DigestAuthenticationProvider.superDigest": superDigest,
      "zookeeper.4lw.commands.whitelist": "*",
    };
    const options = { tickMs: 3_000, isDurable: false, properties };
    await using server = await ZookeeperServer.start(scratch, options);
    const [control, own] = await Promise.all([
      resultsAt(Number(server.address.split(":")[1]), classPath, scratch),
      resultsAt(door, classPath, scratch),
    ]);

    const fair = [...control.keys()].filter((name) => control.get(name) === "");
    const failed = fair.filter((name) => own.get(name) !== "");
    printFigure("tests", `${control.size}, of which ZooKeeper passes ${fair.length}`);
    printFigure("of those, the door passes", String(fair.length - failed.length));
    const unknown = failed.filter((name) => !(name in differences));
    expect(unknown.map((name) => `${name}: ${own.get(name) ?? "did not run"}`)).toEqual([]);
    expect(Object.keys(differences).filter((name) => !failed.includes(name))).toEqual([]);
    // A broken harness fails on both sides, and would leave nothing to compare.
    const unfair = [...control].filter(([, failure]) => failure !== "");
    expect(unfair.length > controlFailuresMax ? unfair : []).toEqual([]);
  },
);

/** Compiles the runner, and returns its class path. Maven downloads the tests. */
async function compile(context: TestContext, { path }: Scratch): Promise<string> {
  const isCurrent = zookeeperClassPath.includes("zookeeper-3.9");
  context.skip(!isCurrent, "needs ZooKeeper 3.9: see the controls in test/gate/README.md");
  const [project, list] = [join(import.meta.dirname, "pom.xml"), join(path, "libraries")];
  const goal = ["dependency:build-classpath", `-Dmdep.outputFile=${list}`];
  await run("mvn", ["-q", "-B", "-f", project, ...goal]).catch(() => {
    context.skip("needs Maven, Java, a registry: apt-get install maven default-jdk");
  });
  const compiled = join(path, "classes");
  const classPath = [compiled, readFileSync(list, "utf8").trim(), zookeeperClassPath].join(":");
  const source = join(import.meta.dirname, "test-runner.java");
  await run("javac", ["-proc:none", "-cp", classPath, "-d", compiled, source]);
  return classPath;
}

async function resultsAt(port: number, classPath: string, { path }: Scratch): Promise<Results> {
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
