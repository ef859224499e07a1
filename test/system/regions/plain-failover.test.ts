/** Plain calls at a region that has lost the others, and lacks its callers' latest writes. */
import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";
import { codeOf, GenericClient } from "./generic-client.ts";
import { RecipeClient } from "./recipe-client.ts";
import { SmallRegions } from "./small-regions.ts";

const failure = (call: Promise<unknown>): Promise<string> => call.then(() => "", codeOf);
const [old, fresh, gone] = ["/shared/old", "/shared/fresh", "/shared/gone"];

let scratch: Scratch;
let platform: SmallRegions;
let b: GenericClient;
let recipes: RecipeClient;
let session: string;
/** Covers writes at a that b has not received. */
let token: string;
/** Covers a write to the global tier that b has not received. */
let strictToken: string;

beforeAll(async () => {
  scratch = new Scratch("plain-failover");
  platform = await SmallRegions.start(scratch, ["a", "b"]);
  using a = new GenericClient(platform.address("a"));
  b = new GenericClient(platform.address("b"));
  recipes = new RecipeClient(platform.address("b"));
  const sdk = await platform.client("a");
  await sdk.zones.put("/settings", { degraded: "provisional" });
  await sdk.close();
  const zoned = await until("a write", 30_000, () => a.set("/settings", ""));
  session = await recipes.open("/global");
  await a.call("Create", { create: { path: old } });
  const options = { token: zoned.token };
  const created = await a.call("Create", { create: { path: gone }, options });
  for (const path of [gone, "/settings"]) {
    await until(`b has ${path}`, 30_000, async () => {
      const { servedBy } = await b.get(path, { token: created.token, consistency: 2 });
      return servedBy.cluster === "b" || undefined;
    });
  }
  await platform.server("b").stop("SIGKILL");
  ({ token: strictToken } = await a.call("Create", { create: { path: "/settings/fresh" } }));
  await a.set(old, "unseen");
  await a.call("Delete", { delete: { path: gone }, anyVersion: true });
  ({ token } = await a.call("Create", { create: { path: fresh } }));
  for (const cluster of ["a", "global"]) await platform.server(cluster).stop("SIGKILL");
  platform.server("b").start();
  await until("b takes writes", 60_000, () => b.set("/regions/b", ""));
  await recipes.call("GetCounter", { path: "/regions/b/counter" });
  await until("b is isolated", 60_000, async () => {
    return (await platform.server("b").status()).partitionState === "ISOLATED" || undefined;
  });
});

afterAll(async () => {
  for (const client of [b, recipes]) client[Symbol.dispose]();
  for (const part of [platform, scratch]) await part[Symbol.asyncDispose]();
});

async function operationsAtB(): Promise<number> {
  const channel = openChannel(platform.address("b"));
  const { operations } = await channel.usage().finally(() => channel.close());
  return operations.reduce((sum, { count }) => sum + count, 0);
}

test.each([false, true])("writes go on, but none is judged (request ids: %s)", async (hasId) => {
  let count = 0;
  const options = () => ({ token, region: "b", requestId: hasId ? `id-${(count += 1)}` : "" });
  const judged = {
    Set: { set: { path: old, version: 0 } },
    Create: { create: { path: gone } },
    Delete: { delete: { path: fresh }, anyVersion: true },
    Multi: { multi: { operations: [{ check: { path: fresh, version: -1 } }] } },
  };
  for (const [method, request] of Object.entries(judged)) {
    expect(await failure(b.call(method, { ...request, options: options() }))).toBe("STALE");
  }
  expect(await failure(b.set(fresh, "", options()))).toBe("STALE");
  expect(await failure(b.set(fresh, ""))).toBe("NO_NODE");
  expect(await failure(b.set(old, "goes on", options()))).toBe("");
  const add = { path: `/shared/counter-${hasId}`, amount: 1, options: options() };
  expect((await recipes.once("Add", add)).value).toBe(1);
});

test("a repeat gets its first result, although its own write would now refuse it", async () => {
  const options = { token, region: "b", requestId: "repeated" };
  const create = () => failure(b.call("Create", { create: { path: "/shared/once" }, options }));
  expect([await create(), await create()]).toEqual(["", ""]);
});

test("a write that only the lost region may take names the remedy", async () => {
  const add = { path: "/shared/counter", amount: 1, options: { requestId: "unnamed" } };
  await expect(recipes.once("Add", add)).rejects.toThrow(/UNAVAILABLE.*options\.region/);
  const options = { requestId: "versioned", region: "b" };
  const versioned = b.call("Set", { set: { path: old, version: 2 }, options });
  await expect(versioned).rejects.toThrow(/INVALID_ARGUMENT.*options\.token/);
});

test("calls for the global tier are refused without waiting for it", async () => {
  const silent = /UNAVAILABLE.*b-1 has had no news of global/;
  await expect(b.set("/global", "")).rejects.toThrow(silent);
  await expect(b.get("/global")).rejects.toThrow(silent);
  const before = await operationsAtB();
  await expect(recipes.once("KeepAlive", { session })).rejects.toThrow(silent);
  expect(await operationsAtB()).toBe(before + 1);
});

test("a write that cannot be provisional says why", async () => {
  expect((await b.set("/settings", "1")).response.provisional).toBe(true);
  const why = /UNAVAILABLE.*cannot be provisional/;
  await expect(b.set("/settings", "2", { requestId: "provisional" })).rejects.toThrow(why);
  await expect(recipes.once("Add", { path: "/settings", amount: 1 })).rejects.toThrow(why);
});

test("a provisional write is not denied a znode that its caller has seen", async () => {
  expect(await failure(b.set("/settings/fresh", "", { token: strictToken }))).toBe("STALE");
  expect(await failure(b.set("/settings/fresh", ""))).toBe("NO_NODE");
});

test("STALE leaves a request id unused", async () => {
  const options = { token, region: "b", requestId: "later" };
  expect(await failure(b.set(fresh, "", options))).toBe("STALE");
  platform.server("a").start();
  await until("the refused write succeeds", 60_000, () => b.set(fresh, "", options));
});
