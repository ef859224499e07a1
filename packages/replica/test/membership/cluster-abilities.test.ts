/**
 * In a group of mixed releases, features that only newer members can read wait until all are
 * upgraded.
 */
import { standIn } from "@meridian/serving/harness";
import { abilities } from "@meridian/tree";
import { expect, test } from "vitest";
import { codeOf, type Group, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const access = { entries: [{ permissions: 31, scheme: "world", id: "anyone" }] };

/**
 * Starts a group founded by an earlier release. `late` stays on that release while `isLate` is set.
 */
async function foundedEarlier(late: string) {
  const scene = new Scene(11, [plan]);
  const upgrade = { isLate: true };
  const group = await scene.group(plan, {
    hooks: {
      peers: (name, peers) => {
        return standIn(peers, {
          send: (to, frame) => {
            const { liveness } = frame;
            const isMute = name === late && upgrade.isLate && liveness !== undefined;
            peers.send(to, isMute ? { ...frame, liveness: { ...liveness, abilities: [] } } : frame);
          },
        });
      },
    },
  });
  await group.led();
  if (group.leader?.place.node === late) {
    group.member("us-west-1").replica.campaign({ byHand: true });
    await scene.until("another leads", () => group.leader?.place.node !== late);
  }
  const leader = await group.led();
  await scene.until("it is written down", () => leader.replica.configuration.notes !== undefined);
  const { notes: _, ...configuration } = leader.replica.configuration;
  leader.replica.proposeConfiguration(configuration);
  await scene.until("all know", () => group.members.every(({ lacking }) => lacking.size > 0));
  return { scene, group, leader, upgrade };
}

function finalize(scene: Scene, group: Group) {
  const caller = { address: "", signal: new AbortController().signal, deadlineMs: undefined };
  const { membership } = group.leader!.services().admin;
  return scene.clock.settled(Promise.resolve(membership!.finalizeUpgrade(caller)));
}

function lackingAt(group: Group): readonly number[] {
  return group.members.map(({ lacking }) => lacking.size);
}

test("what an earlier release cannot read is refused until the upgrade is finalized", async () => {
  const late = "us-west-3";
  const { scene, group, leader, upgrade } = await foundedEarlier(late);
  await scene.run(5_000);
  const told = leader.status();
  expect(told.lacking).toEqual([...abilities]);
  expect(told.laggingMembers).toEqual([late]);
  const client = new SessionClient(scene, "client", 7, 60_000);
  await client.open(group.followers[0]?.place.node ?? "");
  const path = "/regions/us-west/a";
  const plain = client.create(path);
  const early = client.write({ setAccess: { path, access, version: -1 } });
  await scene.answered(plain, early);
  expect([codeOf(plain), codeOf(early)]).toEqual(["", "UNSUPPORTED"]);
  const report = { location: "/b", path: "/", periodMs: 1_000 };
  const channel = scene.network.openChannel("client", leader.place.node);
  const reporting = scene.clock.settled(channel.reportBackup({ cluster: plan.cluster, report }));
  await expect(reporting).rejects.toMatchObject({ code: "UNSUPPORTED" });

  await expect(finalize(scene, group)).rejects.toThrow(`${late} must be running this release`);
  upgrade.isLate = false;
  await scene.run(5_000);
  expect(leader.status()).toMatchObject({ lacking: [...abilities], laggingMembers: [] });
  expect(await finalize(scene, group)).toEqual({ changed: true });
  expect(await finalize(scene, group)).toEqual({ changed: false });
  await scene.until("nothing waits", () => lackingAt(group).every((size) => size === 0));
  const after = client.write({ setAccess: { path, access, version: -1 } });
  await scene.answered(after);
  expect(codeOf(after)).toBe("");
  expect(leader.status().laggingMembers).toEqual([]);
});

test("once all members can read something, one that is down holds nothing up", async () => {
  const { scene, group, upgrade } = await foundedEarlier("us-west-3");
  upgrade.isLate = false;
  await scene.run(1_000);
  await finalize(scene, group);
  await scene.until("nothing waits", () => lackingAt(group).every((size) => size === 0));
  group.crash(group.followers[0]?.place.node ?? "");
  const old = group.leader?.place.node ?? "";
  group.crash(old);
  await group.boot(old);
  await group.led();
  expect(lackingAt(group)).toEqual([0, 0]);
});

test("a member does not run on a cluster that a later release has finalized", async () => {
  const scene = new Scene(12, [plan]);
  const group = await scene.group(plan, {});
  const { replica, place } = await group.led();
  await scene.until("it is written down", () => replica.configuration.notes !== undefined);
  const notes = { "#abilities": JSON.stringify([...abilities, "time-travel"]) };
  replica.proposeConfiguration({ ...replica.configuration, notes });
  await scene.until("it ends", () => group.fatal.has(place.node));
  group.crash(place.node, 1);
  await expect(group.boot(place.node)).rejects.toMatchObject({ code: "LATER_FORMAT" });
});
