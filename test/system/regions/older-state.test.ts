/** Restores clusters from backups that are older than the state their neighbours have acted on. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

test("neither a region nor the global tier goes back to its older zones", async () => {
  await using scratch = new Scratch("older-state");
  const port = await claimPorts("servers");
  const regional = {
    node: "a-1",
    region: "a",
    role: "regional-voter",
    address: `127.0.0.1:${port}`,
  };
  const global = {
    node: "g-1",
    region: "a",
    role: "global-voter",
    group: "primary",
    address: `127.0.0.1:${port + 1}`,
  };
  const configOf = (member: typeof regional, more: object = { global: [global] }): string => {
    const { address: listen, ...own } = member;
    const place = { listen, data: join(scratch.path, own.node), cluster: [member] };
    return JSON.stringify({ ...own, ...place, regions: { a: [regional] }, ...more });
  };
  const a = new Server(scratch, { name: "a-1", ...regional }, configOf(regional, {}));
  const g = new Server(scratch, { name: "g-1", ...global }, configOf(global));
  await using _running = {
    [Symbol.asyncDispose]: async () => {
      await Promise.all([a.stop(), g.stop()]);
    },
  };
  const ok = (line: string, prints = ""): Promise<string> => {
    return until(`meridian ${line}`, 20_000, async () => {
      const ended = await meridian([...line.split(" "), "--endpoints", a.address]);
      expect(ended).toMatchObject({ code: 0, stdout: expect.stringContaining(prints) });
      return ended.stdout;
    });
  };
  const restore = async (node: Server, backup: string): Promise<void> => {
    await node.stop("SIGKILL");
    rmSync(node.data, { recursive: true });
    node.start(["--restore", backup]);
  };
  const [alone, grown] = [join(scratch.path, "alone"), join(scratch.path, "grown")];
  a.start();
  const identity = await ok("get /meridian/identity");
  await ok(`backup create --to ${alone}`);

  await a.stop();
  writeFileSync(a.config, configOf(regional));
  for (const node of [a, g]) node.start();
  await ok("zones", "/meridian");
  await ok("zone put /strict --consistency strict");
  await ok("put /strict/1 x");
  await restore(a, alone);
  await ok("put /strict/2 x -o json", '"cluster":"global"');
  expect((await g.status()).platform).toBe(identity.trim());

  await ok(`backup create --to ${grown}`);
  await ok("zone put /strict/orders --consistency regional --home a");
  await ok("put /strict/orders/1 kept");
  await restore(g, grown);
  expect(await g.ended(30_000)).toBe(8);
  expect(g.output).toMatch(/the mirror of global in a is newer.*--without a/);
  g.start(["--restore", grown, "--without", "a"]);
  await ok("put /strict/3 x");
  await ok("get /strict/3 --consistency eventual");
  await ok("get /strict/orders/1", "kept");
});
