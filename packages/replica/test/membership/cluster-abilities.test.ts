/**
 * In a group of mixed releases, features that only newer members can read wait until all are
 * upgraded.
 */
import { standIn } from "@meridian/serving/harness";
import { expect, test } from "vitest";
import { abilities, releasedAbilities } from "@meridian/serving";
import { codeOf, type Group, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };

/**
 * Starts a group founded by the previous release. `late` stays on it while `isLate` is set.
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
  leader.replica.proposeConfiguration({
    ...leader.replica.configuration,
    notes: noting(releasedAbilities),
  });
  await scene.until("all know", () => group.members.every(({ lacking }) => lacking.size > 0));
  return { scene, group, leader, upgrade };
}

function noting(names: readonly string[]) {
  return { "#abilities": JSON.stringify(names) };
}

function finalize(scene: Scene, group: Group) {
  const caller = { address: "", signal: new AbortController().signal, deadlineMs: undefined };
  const { membership } = group.leader!.services().admin;
  return scene.clock.settled(Promise.resolve(membership!.finalizeUpgrade(caller)));
}

function lackingAt(group: Group): readonly number[] {
  return group.members.map(({ lacking }) => lacking.size);
}

test("an upgrade is finalized only once every member runs this release", async () => {
  const late = "us-west-3";
  const { scene, group, leader, upgrade } = await foundedEarlier(late);
  await scene.run(5_000);
  const told = leader.status();
  expect(told.lacking).toEqual([...abilities]);
  expect(told.laggingMembers).toEqual([late]);

  await expect(finalize(scene, group)).rejects.toThrow(`${late} must be running this release`);
  upgrade.isLate = false;
  await scene.run(5_000);
  expect(leader.status()).toMatchObject({ lacking: [...abilities], laggingMembers: [] });
  expect(await finalize(scene, group)).toEqual({ changed: true });
  expect(await finalize(scene, group)).toEqual({ changed: false });
  await scene.until("nothing waits", () => lackingAt(group).every((size) => size === 0));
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

test("only a member of a finalized previous release lets unnamed nodes call", async () => {
  const { scene, group, upgrade } = await foundedEarlier("us-west-3");
  const node = group.followers[0]?.place.node ?? "";
  await scene.run(1_000);
  group.crash(node);
  await group.boot(node);
  await scene.run(1_000);
  expect(group.member(node).namedOnly.aborted).toBe(false);
  upgrade.isLate = false;
  await scene.run(5_000);
  await finalize(scene, group);
  await scene.until("it refuses them", () => group.member(node).namedOnly.aborted);
});

test.each([
  ["no note", undefined],
  ["a note that lacks one ability", noting(releasedAbilities.slice(1))],
])(
  "a leader finalizes data with %s before anything else, without all members",
  async (_, notes) => {
    const scene = new Scene(13, [plan]);
    const group = await scene.group(plan, {});
    const { replica } = await group.led();
    await scene.until("it is written down", () => replica.configuration.notes !== undefined);
    const client = new SessionClient(scene, "client", 7, 60_000);
    await client.open(group.leader?.place.node ?? "");
    group.crash(group.followers[0]?.place.node ?? "");
    const { notes: _own, ...bare } = replica.configuration;
    const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1 };
    const whileOutdated: unknown[] = [];
    replica.listen({
      onStanding: () => {
        if (!replica.isOutdated) return;
        const operation = { kind: "raise-revisions", above: 1 } as const;
        whileOutdated.push([replica.isSettled, replica.propose({ ...command, operation })]);
      },
    });
    replica.proposeConfiguration({ ...bare, ...(notes && { notes }) });
    await scene.until("it is outdated", () => whileOutdated.length > 0);
    const created = client.create("/regions/us-west/a");
    await scene.answered(created);
    expect(codeOf(created)).toBe("");
    expect(new Set(whileOutdated.map(String))).toEqual(new Set(["false,"]));
    await scene.until("all know", () => lackingAt(group).every((size) => size === 0));
    expect(group.members.map((member) => member.replica.isOutdated)).toEqual([false, false]);
  },
);

test("a member does not run on a cluster that a later release has finalized", async () => {
  const scene = new Scene(12, [plan]);
  const group = await scene.group(plan, {});
  const { replica, place } = await group.led();
  await scene.until("it is written down", () => replica.configuration.notes !== undefined);
  const notes = noting([...releasedAbilities, ...abilities, "time-travel"]);
  replica.proposeConfiguration({ ...replica.configuration, notes });
  await scene.until("it ends", () => group.fatal.has(place.node));
  group.crash(place.node, 1);
  await expect(group.boot(place.node)).rejects.toMatchObject({ code: "LATER_FORMAT" });
});

test("a migration's record takes a sequence number until the upgrade is finalized", async () => {
  const { scene, group, leader, upgrade } = await foundedEarlier("us-west-3");
  const client = new SessionClient(scene, "client", 1, 120_000);
  await client.open(leader.place.node);
  const numberAfterRecord = async (target: string): Promise<number> => {
    const data = Buffer.from('{"format":1,"source":"zookeeper://old"}');
    const pending = client.write({ create: { path: `${target}/%migration`, data, parents: true } });
    await scene.until("an answer", () => pending.response !== undefined);
    return leader.tree.nextSequence(target);
  };
  expect(await numberAfterRecord("/regions/us-west/before")).toBe(1);
  upgrade.isLate = false;
  await scene.run(5_000);
  await finalize(scene, group);
  await scene.until("nothing waits", () => lackingAt(group).every((size) => size === 0));
  expect(await numberAfterRecord("/regions/us-west/after")).toBe(0);
});
