import { RegionalMember } from "@meridian/region";
import type { GroupMemberOptions } from "@meridian/replica";
import { codeOf, type Group, type Part, Scene, SessionClient } from "@meridian/replica/harness";
import { expect, test } from "vitest";

test("a torn region judges no condition, and passes no half multi to a third", async () => {
  const plans = ["global", "a", "b", "c"].map((cluster) => ({ cluster, voters: 1 }));
  const scene = new Scene(1, plans);
  const make = (options: GroupMemberOptions): Part => {
    const follow = scene.follow(options.place.node);
    const region = new RegionalMember({ ...options, follow, copyHeldBytesMax: 1 });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const short = { make, tree: { historyTransactionsMax: 2 }, pageBytesMax: 0 };
  const groups: Group[] = [];
  for (const plan of plans) groups.push(await scene.group(plan, plan === plans[0] ? {} : short));
  const [, a, b, c] = groups as [Group, Group, Group, Group];
  const [inA, inB] = [
    new SessionClient(scene, "x", 1, 60_000),
    new SessionClient(scene, "y", 2, 60_000),
  ];
  await inA.open((await a.led()).place.node);
  await inB.open((await b.led()).place.node);
  await scene.run(2_000);
  scene.link(c.names, [...a.names, ...b.names], { cut: true });
  scene.link(a.names, b.names, { cut: true });
  await scene.run(5_000);
  const pair = ["/shared/a", "/shared/z"];
  const countIn = ({ leader }: Group) => pair.filter((path) => leader?.tree.stat(path)).length;
  inA.write({ multi: { operations: pair.map((path) => ({ create: { path } })) } });
  for (let at = 0; at < 30; at += 1) {
    const data = Uint8Array.from({ length: 20_000 }, () => scene.random() * 256);
    await scene.answered(
      inA.write({ create: { path: `/shared/m${at}`, data } }),
      inB.create(`/regions/b/n${at}`, ""),
    );
  }
  scene.link(a.names, b.names, { cut: false, bytesPerSecond: 150_000 });
  await scene.until("b has half of the multi", () => countIn(b) === 1);
  scene.link(a.names, b.names, { cut: true });
  const write = inB.write({ set: { path: "/shared/z", version: 0 } });
  scene.link(b.names, c.names, { cut: false });
  await scene.run(15_000);
  expect([codeOf(write), countIn(b), countIn(c)]).toEqual(["STALE", 1, 0]);
  scene.link(a.names, b.names, { cut: false });
  await scene.until("c has the multi from b", () => countIn(c) === 2);
});
