/** A client whose address for one cluster leads to a member of another. */
import { openChannel } from "@meridian/transport";
import type { IServerFrame } from "@meridian/wire";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { Scratch } from "../support/scratch.ts";

test("a member neither opens nor denies a session that is meant for another cluster", async () => {
  await using scratch = new Scratch("wrong-address");
  await using cluster = await Cluster.start(scratch, 1);
  const channel = openChannel(cluster.nodes[0]?.address ?? "");
  const greet = (name: string, create: boolean) =>
    new Promise<IServerFrame>((onFrame) => {
      const session = { sessionId: 7, secret: Buffer.alloc(16, 1), timeoutMs: 30_000, create };
      const stream = channel.session({ onFrame, onClose: () => undefined });
      stream.send({ hello: { knowsGroups: true, ...session, cluster: name } });
    });
  try {
    for (const create of [true, false]) {
      expect((await greet("apac", create)).farewell?.message).toMatch(/address of apac leads to/);
    }
    expect((await greet("local", true)).welcome).toMatchObject({ sessionId: 7 });
  } finally {
    channel.close();
  }
});
