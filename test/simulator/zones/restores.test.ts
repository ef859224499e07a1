/** What a restore into a running platform leaves alone, and what it brings back. */
import type { NodeRecord } from "@meridian/backup";
import { FencedNode, StaleTokenError } from "@meridian/client";
import { restoreBackup } from "@meridian/migrate/restore";
import { Change, CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { staged } from "./staged.ts";

async function restoring() {
  const { client, done } = await staged();
  const restore = (...nodes: readonly NodeRecord[]) =>
    done(restoreBackup(client, { nodes, table: undefined }, () => {}, 1));
  return { client, done, restore };
}

test("a restore admits no former holder to a fenced node", async () => {
  const { client, done, restore } = await restoring();
  const fenced = new FencedNode(client, "/z");
  await done(fenced.write(9, "later"));
  expect((await restore({ path: "/z/token", data: btoa("5") })).kept).toEqual(["/z/token"]);
  await expect(done(fenced.write(5, "stale"))).rejects.toThrow(StaleTokenError);
});

test("a restore refuses a node that a session owns now", async () => {
  const { client, done, restore } = await restoring();
  await done(client.create("/z/primary", "live", { ephemeral: true }));
  const { refused } = await restore({ path: "/z/primary", data: btoa("old") });
  expect(refused.map(({ path }) => path)).toEqual(["/z/primary"]);
  expect((await done(client.get("/z/primary"))).text).toBe("live");
});

test("an empty etcd key comes back as a key, and a mere parent empties no later one", async () => {
  const { client, done, restore } = await restoring();
  const exact = (mode: number) =>
    Buffer.from(Change.encode({ mode, stat: { czxid: 1 } })).toString("base64");
  await done(client.create("/z/directory", "later"));
  await restore(
    { path: "/z/flag", data: "", exact: exact(CreateMode.VALUE) },
    { path: "/z/directory", data: "", container: true, exact: exact(CreateMode.CONTAINER) },
  );
  expect((await done(client.get("/z/flag"))).stat.version).toBe(1);
  expect((await done(client.get("/z/directory"))).text).toBe("later");
});
