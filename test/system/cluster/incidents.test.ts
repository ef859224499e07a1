/** The sections of "When things go wrong" about quorums, disks and memory, as an operator types. */
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { typeBlock } from "../support/incident-page.ts";
import { Scratch } from "../support/scratch.ts";

test("status names the voters that a cluster without a leader lacks", async () => {
  const section = "A majority of the voters is down";
  await using scratch = new Scratch("no-majority");
  await using cluster = await Cluster.start(scratch, 3);
  const run = (args: readonly string[]) => cluster.run(args);
  const lost = cluster.nodes.slice(1);
  await Promise.all(lost.map((node) => node.stop("SIGKILL")));
  expect(await typeBlock(section, 0, run)).toMatchObject({ code: 8 });
  for (const node of lost) node.start();
  await typeBlock(section, 1, run);
});
