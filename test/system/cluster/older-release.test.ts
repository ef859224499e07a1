/** Nodes of 0.5.0, which is older than the previous release, beside those of this one. */
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster, type Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../support/earlier-release.ts";
import { meridian } from "../support/program.ts";
import { Scratch } from "../support/scratch.ts";

const commit = "b59ce3dc";
const remedy = "install 0.7.0 on it";

test("a node of 0.5.0 is refused, and no write is lost on either side", async (context) => {
  context.skip(!hasEarlierRelease(commit), `needs commit ${commit} in the repository's history`);
  const older = join(earlierRelease(commit), "packages/cli/bin/meridian.js");
  const upgraded = new Set<string>();
  const programOf = (name: string) => (upgraded.has(name) ? undefined : older);
  await using scratch = new Scratch("older-release");
  await using cluster = await Cluster.start(scratch, 3, {}, { programOf });
  const [first, second, last] = cluster.nodes as [Server, Server, Server];
  const upgrade = async (node: Server): Promise<void> => {
    await node.stop();
    upgraded.add(node.name);
    node.start();
  };
  const run = (node: Server, ...words: string[]) =>
    meridian([...words, "--endpoints", node.address, "--region", "local"]);
  const put = (node: Server, path: string) =>
    until(`${path} is written`, 60_000, async () => {
      return (await run(node, "put", path, path)).code === 0 || undefined;
    });
  const says = (node: Server) =>
    until(`${node.name} names the remedy`, 60_000, () => node.output.includes(remedy) || undefined);
  await put(first, "/before");

  // One upgraded node stays apart, and the others go on as they were.
  await upgrade(first);
  await says(first);
  await put(second, "/beside");
  expect([second.exit, last.exit]).toEqual([undefined, undefined]);
  expect(await first.status()).toMatchObject({ leader: "" });

  // With a majority, the upgraded nodes finalize by themselves, and leave the last one out.
  await upgrade(second);
  await put(first, "/after");
  expect(await first.status()).toMatchObject({ lacking: [] });
  await says(second);
  expect((await last.status()).appliedIndex).toBeLessThan((await first.status()).appliedIndex);

  await upgrade(last);
  await until("the last node has caught up", 60_000, async () => {
    const { appliedIndex } = await first.status();
    return (await last.status()).appliedIndex >= appliedIndex || undefined;
  });
  for (const path of ["/before", "/beside", "/after"])
    expect((await run(last, "get", path)).stdout.trim()).toBe(path);
  expect(await cluster.run(["check"])).toMatchObject({ code: 0 });
});
