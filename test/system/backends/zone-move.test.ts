/** A zone whose root has a backend moves to another home and back, and keeps its data. */
import { expect, test } from "vitest";

import { SmallRegions } from "../regions/small-regions.ts";
import { until } from "../support/condition.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { sdkClient } from "./key-clients.ts";
import { etcd, RealSystem } from "./real-systems.ts";

test("only without the backend as authority, and that catches up afterwards", async (context) => {
  context.skip(!etcd.isThere, `needs etcd: ${etcd.remedy}`);
  await using scratch = new Scratch("backend-move");
  await using system = await RealSystem.start(etcd);
  const a = { backend: { address: system.address, root: "/doors" } };
  await using platform = await SmallRegions.start(scratch, ["a", "b"], { a });
  const [sdk, native] = [sdkClient(await platform.client("a"), "/doors"), system.client()];
  const run = async (...args: readonly string[]) => (await platform.run(...args)).stderr;
  // Put region a's log far ahead of region b's, so that b's zxids look old to a.
  for (let count = 0; count < 200; count += 1) await sdk.write("/app/changed", `${count}`);
  await sdk.write("/app/deleted", "1");
  expect(await run("zone", "move", "/doors", "--to", "b")).toContain("backends switch meridian");
  await run("zone", "put", "/doors/app/below", "--consistency", "regional", "--home", "a");
  expect(await run("zone", "move", "/doors/app/below", "--to", "b")).toContain("backends switch");

  await run("backends", "switch", "meridian");
  expect((await platform.run("zone", "move", "/doors", "--to", "b")).code).toBe(0);
  await until("the backend is left out", 20_000, async () => {
    return (await run("backends", "check")).includes("belongs to b") || undefined;
  });
  await sdk.write("/app/changed", "in b");
  await sdk.write("/app/created", "in b");
  await sdk.remove("/app/deleted", -1);
  expect((await platform.run("zone", "move", "/doors", "--to", "a")).code).toBe(0);
  expect((await platform.run("backends", "switch", system.address)).code).toBe(0);
  for (const client of [sdk, native]) {
    const found = ["changed", "created", "deleted"].map((name) => client.read(`/app/${name}`));
    expect(await Promise.all(found)).toMatchObject([{ text: "in b" }, { text: "in b" }, undefined]);
  }
});

test("a store's data is not deleted while a standby would lose it too", async (context) => {
  context.skip(!etcd.isThere, `needs etcd: ${etcd.remedy}`);
  await using scratch = new Scratch("backend-store");
  await using system = await RealSystem.start(etcd);
  const [root, port] = ["/regions/a/s", await claimPorts("servers")];
  const backend = ["meridian", system.address].map((address) => ({ address, root }));
  const a = { backend, doors: { ports: `${port}-${port}` } };
  await using platform = await SmallRegions.start(scratch, ["a"], { a });
  const place = ["--protocol", "etcd", "--root", root, "--home", "a"];
  expect(await platform.run("store", "create", "s", ...place)).toMatchObject({ code: 0 });
  await sdkClient(await platform.client("a"), root).write("/app/key", "1");
  await until("the standby has the key", 20_000, () => system.client().read("/app/key"));
  const { stderr } = await platform.run("store", "rm", "s", "--delete-data", "--yes");
  expect(stderr).toContain("is a standby");
  expect(await system.client().read("/app/key")).toMatchObject({ text: "1" });
});
