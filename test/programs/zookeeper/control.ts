/** The results of ZooKeeper's tests at ZooKeeper itself. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { java } from "@meridian/bench";

import type { Scratch } from "../../system/support/scratch.ts";
import { ZookeeperServer } from "../../zookeeper/zookeeper-server.ts";
import { controlResults, type Results } from "../control-results.ts";
import { classes, controlFailuresMax } from "./expectations.ts";
import { resultsAt, type Suite, superDigest } from "./suite.ts";

/** The files that configure the server and the tests. */
const harness = ["control.ts", "suite.ts", "../../zookeeper/zookeeper-server.ts"];

/** Returns the failure of each test, from an earlier run if that is kept; "" if it passed. */
export async function resultsAtZookeeper(suite: Suite, scratch: Scratch): Promise<Results> {
  const { results } = await controlResults({
    name: "zookeeper",
    facts: [execFileSync(java, ["--version"], { encoding: "utf8" }), ...classes],
    files: [...suite.files, ...harness.map((file) => join(import.meta.dirname, file))],
    run: () => runAtNewServer(suite, scratch),
    isSound,
  });
  return results;
}

async function runAtNewServer(suite: Suite, scratch: Scratch): Promise<Results> {
  const properties = {
    "zookeeper.DigestAuthenticationProvider.superDigest": superDigest,
    "zookeeper.4lw.commands.whitelist": "*",
  };
  const options = { tickMs: 3_000, isDurable: false, properties };
  await using server = await ZookeeperServer.start(scratch, options);
  return await resultsAt(Number(server.address.split(":")[1]), suite, scratch);
}

function isSound(results: Results): boolean {
  const failures = [...results.values()].filter((failure) => failure !== "");
  return failures.length < results.size && failures.length <= controlFailuresMax;
}
