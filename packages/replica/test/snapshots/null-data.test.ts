import { nullData } from "@meridian/tree";
import { expect, test } from "vitest";
import { Scene, SessionClient } from "../harness/index.ts";

test("a member that catches up by a snapshot tells null data from empty data", async () => {
  const plan = { cluster: "us-west", voters: 3 };
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits: { snapshotEntries: 10, keptEntries: 1 } });
  const leader = await group.led();
  const late = group.followers[0]?.place.node ?? "";
  group.crash(late);
  const client = new SessionClient(scene, "client", 7, 60_000);
  await client.open(leader.place.node);
  const [none, empty] = ["/regions/us-west/none", "/regions/us-west/empty"];
  await scene.answered(
    client.write({ create: { path: none, isNull: true } }),
    client.create(empty),
  );
  for (let count = 0; count < 50; count += 1) {
    await scene.answered(client.set(empty, ""));
    await scene.run(100);
  }
  await group.boot(late);
  await group.level();
  const { tree } = group.member(late);
  expect([none, empty].map((path) => tree.get(path)?.data === nullData)).toEqual([true, false]);
});
