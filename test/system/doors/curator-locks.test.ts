/** The SDK's locks and Curator's, at one path of a ZooKeeper door. */
import { join } from "node:path";
import { expect, test } from "vitest";

import { LineProgram } from "../stores/line-program.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { curatorClasses } from "./curator.ts";

const root = "/regions/local";

test("Curator's contenders and the SDK's hold a lock one by one, in order", async (context) => {
  await using scratch = new Scratch("curator-locks");
  const classes = await curatorClasses(scratch, context);
  const listen = `127.0.0.1:${await claimPorts("servers")}`;
  await using cluster = await Cluster.start(scratch, 1, { doors: { zookeeper: { listen, root } } });
  const source = join(import.meta.dirname, "curator-contenders.java");
  using curator = new LineProgram("java", ["-cp", classes, source, listen]);
  const client = await cluster.client();
  const rivals = {
    mutex: (path: string) => client.lock(path).acquire(),
    latch: (path: string) => client.election(path).elect(),
    read: (path: string) => client.readWriteLock(path).write(),
    write: (path: string) => client.readWriteLock(path).read(),
  };
  for (const [recipe, acquire] of Object.entries(rivals)) {
    const path = `${root}/${recipe}`;
    // Only the first contender keeps its usual name. The SDK's second one queues again.
    const queued = (count: number) =>
      until(`${count} at ${path}`, 60_000, async () => {
        const { names } = await client.children(path, { consistency: "strict" });
        return names.filter((name) => !/__-\d+$/.test(name)).length === count - 1 || undefined;
      });
    const first = await acquire(path);
    curator.tell(`${recipe} second`);
    await queued(2);
    let isThirdHeld = false;
    const third = acquire(path).finally(() => (isThirdHeld = true));
    await queued(3);
    curator.tell(`${recipe} fourth`);
    await queued(4);
    expect(curator.output).not.toContain(`held ${recipe}`);
    await first.release();
    await curator.printed(`held ${recipe} second`);
    expect(isThirdHeld).toBe(false);
    curator.tell(`${recipe} second`);
    const held = await third;
    expect(curator.output).not.toContain(`held ${recipe} fourth`);
    await held.release();
    await curator.printed(`held ${recipe} fourth`);
  }
});
