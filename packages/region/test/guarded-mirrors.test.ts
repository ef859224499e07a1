import { codeOf } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { clientOf, startFleet } from "./support/ack-fleet.ts";

test("a region without certificates mirrors a node with its ACL", async () => {
  const { scene, global, home } = await startFleet(1, {});
  const client = await clientOf(scene, global, 2);
  const entries = [{ permissions: 31, scheme: "digest", id: "ann:hash" }];
  const path = "/meridian/guarded";
  const write = client.write({ create: { path, data: Buffer.from("x"), access: { entries } } });
  await scene.answered(write);
  expect(codeOf(write)).toBe("");
  await scene.until("the node has arrived", () => home.leader?.tree.stat(path) !== undefined);
  expect(home.leader?.tree.accessOf(path)).toEqual(entries);
  expect(home.leader?.tree.isGuarded).toBe(true);
});
