import { RegionalMember } from "@meridian/region";
import { GroupMember, type GroupMemberOptions } from "@meridian/replica";
import { type Group, type Part, Scene, SessionClient } from "@meridian/replica/harness";
import { expect, test } from "vitest";

test("the removal of a lost region names the regions that have half of its multi", async () => {
  const plans = ["global", "a", "b", "c"].map((cluster) => ({ cluster, voters: 1 }));
  const scene = new Scene(1, plans);
  const make = (options: GroupMemberOptions): Part => {
    const { node, cluster } = options.place;
    const operate = (address: string) => scene.network.openChannel(node, address);
    if (cluster === "global") {
      const member = new GroupMember({ ...options, operate });
      return { member, services: () => member.services(), stop: () => member.stop() };
    }
    const follow = scene.follow(node);
    const region = new RegionalMember({ ...options, follow, operate, copyHeldBytesMax: 1 });
    return { member: region.member, services: () => region.services(), stop: () => region.stop() };
  };
  const short = { make, tree: { historyTransactionsMax: 2 }, pageBytesMax: 0 };
  const groups: Group[] = [];
  for (const plan of plans)
    groups.push(await scene.group(plan, plan === plans[1] ? short : { make }));
  const [global, a, b] = groups as [Group, Group, Group];
  const writer = new SessionClient(scene, "writer", 1, 60_000);
  await writer.open((await a.led()).place.node);
  await scene.run(2_000);
  scene.link(a.names, b.names, { cut: true });
  await scene.run(5_000);
  const pair = ["/shared/a", "/shared/z"];
  writer.write({ multi: { operations: pair.map((path) => ({ create: { path } })) } });
  for (let at = 0; at < 30; at += 1) {
    const data = Uint8Array.from({ length: 20_000 }, () => scene.random() * 256);
    await scene.answered(writer.write({ create: { path: `/shared/m${at}`, data } }));
  }
  scene.link(a.names, b.names, { cut: false, bytesPerSecond: 150_000 });
  await scene.until("b has half", () => pair.filter((at) => b.leader?.tree.stat(at)).length === 1);
  scene.isolate(...a.names);
  const operator = new SessionClient(scene, "operator", 2, 60_000);
  await operator.open((await global.led()).place.node);
  const plan = operator.ask({ changeRegion: { region: "a", dryRun: true }, deadlineMs: 30_000 });
  await scene.answered(plan);
  expect(plan.response).toMatchObject({ platform: { region: { silent: ["a"], torn: ["b"] } } });
});
