/** Regions join and leave a running platform, whose other nodes keep their configurations. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import { openChannel } from "@meridian/transport";
import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { pythonWith } from "../support/installed.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "./small-regions.ts";

test("a region is added, and another one removed", async () => {
  await using scratch = new Scratch("come-and-go");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const told = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await platform.run(...args);
    return `${code} ${stdout}${stderr}`;
  };
  const [a, b] = [await platform.client("a"), await platform.client("b")];
  await b.create("/shared/from-b", "b");
  await b.create("/regions/b/own", "b");

  const { address } = platform.join("c");
  await until("c is added", 30_000, async () => {
    return (
      (await told("region", "add", "c", "--address", address)) === "0 c was added\n" || undefined
    );
  });
  const c = await platform.client("c");
  await c.create("/shared/from-c", "c");
  await a.create("/regions/c/from-a", "a");
  expect((await b.get("/shared/from-c", { after: c.token })).text).toBe("c");

  expect(await told("region", "remove", "a")).toMatch(/^2 .*global-1\): replace/s);
  expect(await told("region", "remove", "b")).toMatch(/^2 .*zone move \/regions\/b --to a/s);
  expect(await told("region", "remove", "mars")).toMatch(/^2 .*no region mars/s);
  expect(await told("zone", "move", "/regions/b", "--to", "c")).toMatch(/^0 .*zxids.*may fall/s);
  expect(await told("region", "remove", "b", "--dry-run")).toBe("0 b can be removed\n");
  await b.set("/shared/from-b", "last");
  expect(await told("region", "remove", "b")).toMatch(/^0 b was removed/);
  await platform.server("b").stop();
  // The region's client continues in another region.
  await b.set("/regions/b/own", "still");

  await platform.server("a").stop();
  platform.server("a").start();
  await until("a answers without b", 20_000, () =>
    a.get("/shared/from-b", { maxStalenessMs: 1_000 }),
  );
  expect((await c.get("/shared/from-b")).text).toBe("last");
  await until("status names only a and c", 20_000, async () => {
    const status = await told("status");
    expect(status).toMatch(/^0 .*\bc\b/s);
    expect(status).not.toMatch(/\bb\b|down/);
    return true;
  });
  const metrics = await (await fetch(`http://${platform.address("a", "metrics")}/metrics`)).text();
  expect(metrics).toMatch(/^meridian_mirror.*"c"/m);
  expect(metrics).not.toContain('"b"');

  const channel = openChannel(platform.address("c"));
  const call = (method: "addRegion" | "removeRegion", request: object): Promise<string> => {
    return channel
      .admin(method, request, { deadlineMs: 30_000 })
      .then((it) => JSON.stringify(it), String);
  };
  try {
    const members = [{ node: "b-1", address: platform.address("b") }];
    expect(await call("addRegion", { region: "b", members })).toContain("names cannot be reused");
    expect(await call("removeRegion", { region: "c", dryRun: true })).toContain(
      "/regions/b has its home in c",
    );
    expect(await call("removeRegion", { region: "b" })).toContain('"regions":["a","c"]');
  } finally {
    channel.close();
  }
});

test("a door client keeps the lock that it took in a region that has left", async (context) => {
  const python = pythonWith("kazoo");
  if (python === undefined) return context.skip("needs kazoo: apt-get install python3-kazoo");
  await using scratch = new Scratch("door-leaves");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const a = await platform.client("a");
  await a.zones.put("/doors/x", { home: "b" });
  const script = join(import.meta.dirname, "../doors/kazoo-holder.py");
  const holder = spawn(python, [script, platform.address("a", "zookeeper"), "/x"]);
  context.onTestFinished(() => void holder.kill("SIGKILL"));
  const lines = createInterface({ input: holder.stdout })[Symbol.asyncIterator]();
  expect((await lines.next()).value).toBe("held");
  await a.zones.move("/doors/x", "a");
  await a.regions.remove("b");
  await platform.server("b").stop();
  // The session's timeout is 8 s.
  await sleep(10_000);
  holder.stdin.write("\n");
  const told = (await lines.next()).value as string;
  expect(told).toContain('["written", 3,');
  expect(told).not.toContain("LOST");
});
