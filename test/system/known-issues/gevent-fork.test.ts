/** The Python library in a child that a gevent program has forked. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

import { expectKnownIssue } from "../../known-issues/known-issue.ts";
import { Cluster } from "../support/cluster.ts";
import { root } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

const run = promisify(execFile);

test("a child that is forked under gevent while a lock is held can exit", async () => {
  const tools = join(root, "test/libraries/tools.mjs");
  const { stdout: python } = await run(process.execPath, [tools, "--python"]);
  await using scratch = new Scratch("gevent-fork");
  await using cluster = await Cluster.start(scratch, 1);
  const script = join(import.meta.dirname, "gevent-fork.py");
  const fork = async (ending: string, patienceS: number): Promise<string> => {
    const args = [script, cluster.nodes[0]!.address, "/regions/local/lock", ending, `${patienceS}`];
    const env = { PYTHONPATH: join(root, "packages/python/src") };
    return (await run(python, args, { env, timeout: 120_000 })).stdout.trim();
  };
  expect(await fork("os._exit", 30)).toBe("ends");
  expectKnownIssue(
    "A child that is forked under gevent hangs at its exit",
    await fork("sys.exit", 5),
    {
      right: "ends",
      wrong: "hangs",
    },
  );
});
