/** Request ids in a root whose authority is a backend. */
import { beginCall, plainCall } from "@meridian/replica/harness";
import { CreateMode } from "@meridian/wire";
import { expect, test } from "vitest";
import { root, startRegion } from "./backed-region.ts";

test("a backend gets one of two copies of a write, also when the leader dies", async () => {
  const { scene, first, group, tree, level } = await startRegion(5);
  await level();
  const write = { create: { path: `${root}/item-`, mode: CreateMode.PERSISTENT_SEQUENTIAL } };
  const copies = group.members.map((at) => beginCall(write, { at, requestId: "1" }));
  await scene.until("all are answered", () => copies.every((answer) => answer() !== undefined));
  expect(new Set(copies.map((answer) => answer()?.node?.path)).size).toBe(1);
  expect(Object.keys(first.values)).toHaveLength(1);

  const leader = (await group.led()).place.node;
  const [at] = group.followers;
  first.onCommitted = () => {
    first.onCommitted = () => {};
    group.crash(leader);
  };
  const path = `${root}/counter`;
  const add = () => plainCall(scene, { addition: { path, amount: 3 } }, { at, requestId: "2" });
  await add();
  await group.led();
  await level();
  expect(String((await add()).node?.data)).toBe("3");
  expect([first.values[path], tree().stat(path)?.version]).toEqual(["3", 0]);
});
