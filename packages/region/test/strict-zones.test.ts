import { GroupMember } from "@meridian/replica";
import { Scene } from "@meridian/replica/harness";
import { zonesPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { RegionalMember } from "../src/index.ts";

const plan = { cluster: "us-west", voters: 1 };
const firstZones = [
  { prefix: "/", consistency: "strict" },
  { prefix: "/meridian", consistency: "strict" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
];

test.each([0, 1, 10, 100, 1_000])(
  "a lone region of the first release takes its strict zones, if killed after %i ms",
  async (killMs) => {
    const scene = new Scene(1, [plan]);
    // A plain member keeps the strict zones that it is founded with, as the first release did.
    let isUpgraded = false;
    const group = await scene.group(plan, {
      make: (options) => {
        const follow = () => () => expect.unreachable("there is no other cluster");
        const operate = (address: string) => scene.network.openChannel(options.place.node, address);
        if (isUpgraded) return new RegionalMember({ ...options, follow, operate });
        const bootstrap = { ...options.bootstrap, zones: Buffer.from(JSON.stringify(firstZones)) };
        const member = new GroupMember({ ...options, operate, bootstrap });
        return { member, services: () => member.services(), stop: () => member.stop() };
      },
    });
    const [node = ""] = group.names;
    const owners = () =>
      ["/global", zonesPath].map((path) => group.member(node).tree.ownership(path).cluster);
    await group.led();
    await scene.run(1_000);
    expect(owners()).toEqual(["global", "global"]);
    isUpgraded = true;
    for (const runMs of [killMs, 10_000]) {
      group.crash(node);
      await group.boot(node);
      await scene.run(runMs);
    }
    expect(owners()).toEqual(["us-west", "us-west"]);
  },
);
