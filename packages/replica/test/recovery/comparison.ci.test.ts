/** Members compare their digests as they run. */
import { DivergedError, type GroupMember, NoBetterCopyError } from "@meridian/replica";
import type { Encodable, IRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { verdictOn } from "../../src/comparison/verdict.ts";
import { codeOf, type GroupPlan, plainCall, Scene, SessionClient } from "../harness/index.ts";
import { configurationOf, globalPlan, membersOf } from "../harness/plan.ts";

const region = { cluster: "us-west", voters: 3, observers: 1 };
const pair = {
  ...globalPlan,
  groups: globalPlan.groups.map((it) => Object.assign({}, it, { voters: 1 })),
};

async function started(plan: GroupPlan) {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits: { snapshotEntries: 20, keptEntries: 5 } });
  const client = new SessionClient(scene, "client", 7, 120_000);
  await client.open((await group.led()).place.node);
  const root = plan.cluster === "global" ? "/global" : "/regions/us-west";
  let written = 0;
  const send = (count: number) => {
    const data = Buffer.from("right");
    const create = () => ({ create: { path: `${root}/${(written += 1)}`, data } });
    return client.writeAll(Array.from({ length: count }, create));
  };
  const write = async (count: number): Promise<void> => {
    const writes = send(count);
    await scene.answered(...writes);
    expect(new Set(writes.map(codeOf))).toEqual(new Set([""]));
    await group.level();
  };
  const dataAt = ({ tree }: GroupMember) => tree.get(`${root}/1`)?.data ?? Buffer.of();
  // So many writes move the first one's data out of the log's buffers, which members share here.
  await write(1_100);
  await scene.run(11_000);
  return {
    scene,
    group,
    send,
    write,
    flip: (member: GroupMember) => dataAt(member).set(Buffer.from("m")),
    /** Gives a member other data with a matching hash, as a bug would. */
    mislead: (member: GroupMember): void => {
      dataAt(member).set(Buffer.from("m"));
      for (let pass = 0; pass < 2; pass += 1) member.tree.beginDigest(Infinity);
      member.tree.digest();
    },
    textAt: (name: string) => Buffer.from(dataAt(group.member(name))).toString(),
    ended: (name: string) => scene.until(`${name} ends`, () => group.fatal.has(name), 70_000),
  };
}

const alarmsOf = ({ health }: GroupMember) => health.alarms.map(({ kind }) => kind);

test.each(["leader", "follower", "observer"] as const)(
  "a flipped bit ends the %s, and it is rebuilt although its snapshot has the bit",
  async (role) => {
    const { scene, group, write, flip, textAt, ended } = await started(region);
    const [follower, , observer] = group.followers;
    const odd = { leader: group.leader, follower, observer }[role] as GroupMember;
    const { node } = odd.place;
    flip(odd);
    await write(30);
    await ended(node);
    expect([...group.fatal]).toEqual([[node, expect.any(DivergedError)]]);
    group.crash(node);
    group.fatal.clear();
    await group.led();
    await group.boot(node);
    await scene.run(25_000);
    expect(group.names.map(textAt)).toEqual(["right", "right", "right", "right"]);
    expect([group.fatal.size, group.members.flatMap(alarmsOf)]).toEqual([0, ["data-rebuilt"]]);
    expect(group.life(node).storage.member.divergedIndex).toBeUndefined();
  },
);

test("a read refuses a value that has changed in memory, and the next round finds it", async () => {
  const { scene, group, flip } = await started(region);
  const odd = group.followers[0] as GroupMember;
  const path = "/regions/us-west/1";
  const codeAt = async (at: GroupMember, request: Encodable<IRequest>) =>
    (await plainCall(scene, request, { at })).code;
  // This pass has just checked the znode, and the next would reach it only after 50 s.
  for (let pass = 0; pass < 2; pass += 1) odd.tree.beginDigest(Infinity);
  odd.tree.beginDigest(10);
  odd.tree.digest();
  flip(odd);
  expect(await codeAt(group.leader!, { get: { path } })).toBe("");
  expect(await codeAt(odd, { get: { path: "/regions/us-west/2" } })).toBe("");
  const children = { path: "/regions/us-west", withData: true };
  for (const request of [{ get: { path } }, { children }])
    expect(await codeAt(odd, request)).toBe("CORRUPT");
  await scene.until(
    "it ends",
    () => {
      expect(() => odd.tree.values.get(path)?.data).toThrow("changed in the node's memory");
      return group.fatal.size > 0;
    },
    16_000,
  );
  expect([...group.fatal]).toEqual([[odd.place.node, expect.any(DivergedError)]]);
});

test("members compare their states although writes never pause, also behind a relay", async () => {
  const { scene, group, send, flip } = await started(globalPlan);
  const odd = group.leader?.place.node.startsWith("primary") ? "secondary-3" : "primary-3";
  flip(group.member(odd));
  // A write is under way whenever a round begins.
  group.leader?.replica.listen({ onSweep: () => void send(1) });
  for (const name of group.names) group.trouble(name, { delayMs: 150 });
  await scene.until("one ends", () => group.fatal.size > 0, 70_000);
  expect([...group.fatal.keys()]).toEqual([odd]);
});

test("a diverged member keeps its data, and does not start, without a leader", async () => {
  const { group, flip, ended } = await started(region);
  const odd = group.followers[0] as GroupMember;
  flip(odd);
  await ended(odd.place.node);
  for (const name of group.names) group.crash(name);
  await expect(group.boot(odd.place.node)).rejects.toThrow(NoBetterCopyError);
});

test("of two copies that differ, none is given up, and none is served", async () => {
  const { scene, group, mislead } = await started(pair);
  const both = [group.leader, group.followers[0]] as [GroupMember, GroupMember];
  mislead(both[0]);
  await scene.run(60_000);
  expect(both.map(alarmsOf)).toEqual([["data-differs"], ["data-differs"]]);
  for (const at of both) {
    expect([at.takesPart, at.serving, at.ready]).toEqual([false, false, false]);
    const { node, error } = await plainCall(scene, { get: { path: "/global/1" } }, { at });
    expect([node, error?.message]).toEqual([undefined, expect.stringMatching(/differs.*replace/)]);
  }
  expect(group.fatal.size).toBe(0);
});

test("a dispute outlasts a restart, and the absence of the other side", async () => {
  const { scene, group, mislead } = await started(pair);
  const names = [group.leader, group.followers[0]].map((it) => it?.place.node ?? "");
  const [first = "", second = ""] = names;
  mislead(group.member(first));
  await scene.until("a dispute", () => names.every((it) => group.member(it).isWithheld), 20_000);
  await scene.run(500);
  for (const name of names) group.crash(name);
  await group.boot(first);
  expect(group.member(first).isWithheld).toBe(true);
  await scene.run(30_000);
  expect([group.member(first).replica.isLeader, group.member(first).isWithheld]).toEqual([
    true,
    true,
  ]);
  await group.boot(second);
  expect(group.member(second).isWithheld).toBe(true);
});

test("a member on the leader's side serves nothing, and can still be outvoted", async () => {
  const { scene, group, mislead, ended } = await started(region);
  const [sound, away, observer] = group.followers as [GroupMember, GroupMember, GroupMember];
  group.crash(away.place.node);
  mislead(await group.led());
  mislead(observer);
  await scene.until("a dispute", () => sound.isWithheld && observer.isWithheld, 20_000);
  await group.boot(away.place.node);
  await ended(observer.place.node);
  expect(group.fatal.get(observer.place.node)).toBeInstanceOf(DivergedError);
});

test("a voter that returns settles a dispute in the leader's favour", async () => {
  const { scene, group, mislead } = await started({ ...region, observers: 0 });
  const leader = await group.led();
  const [odd, away] = group.followers as [GroupMember, GroupMember];
  group.crash(away.place.node);
  mislead(odd);
  await scene.until("a dispute", () => leader.isWithheld, 20_000);
  await group.boot(away.place.node);
  await scene.until("the leader serves", () => leader.ready, 25_000);
  expect([odd.isWithheld, group.fatal.size]).toEqual([true, 0]);
});

test("of two copies, the one that has seen its own damage is given up", async () => {
  const { group, flip, ended } = await started(pair);
  const leader = await group.led();
  flip(leader);
  await ended(leader.place.node);
  expect(group.fatal.size).toBe(1);
});

test("a damaged leader whose vote is needed hands over, and votes on", async () => {
  const { scene, group, flip } = await started(pair);
  const [leader, other] = [group.leader, group.followers[0]] as [GroupMember, GroupMember];
  group.crash("witness-1");
  flip(leader);
  await scene.run(70_000);
  expect([other.replica.isSettled, other.ready, leader.ready]).toEqual([true, true, false]);
  expect(group.fatal.size).toBe(0);
});

test("a voter that returns settles a dispute, also against the leader", async () => {
  const { scene, group, mislead, ended } = await started({ ...region, observers: 0 });
  const [leader, [sound, away]] = [group.leader as GroupMember, group.followers];
  group.crash(away?.place.node ?? "");
  mislead(leader);
  await scene.until("a dispute", () => sound?.isWithheld === true, 70_000);
  await group.boot(away?.place.node ?? "");
  await ended(leader.place.node);
  await scene.until("the sound member serves", () => sound?.ready === true, 25_000);
  expect(group.fatal.size).toBe(1);
});

test("a voter that has copied the leader settles no dispute", async () => {
  const { scene, group, mislead, write, textAt } = await started({ ...region, observers: 0 });
  const [sound = "", away = ""] = group.followers.map(({ place }) => place.node);
  group.crash(away);
  await scene.run(1_000);
  mislead(await group.led());
  await write(1_200);
  await scene.until("a dispute", () => group.member(sound).isWithheld, 20_000);
  await scene.run(3_000);
  await group.boot(away);
  await scene.run(30_000);
  expect([textAt(away), textAt(sound), group.fatal.size]).toEqual(["might", "right", 0]);
  expect(group.members.map(({ isWithheld }) => isWithheld)).toEqual([true, true, true]);

  // The operator takes the leader's side.
  group.crash(sound);
  await scene.until("the others serve", () => group.members.every(({ ready }) => ready), 30_000);
});

test("a member that differs again right after its rebuild only votes", async () => {
  const { scene, group, flip, ended } = await started(region);
  const { node } = (group.followers[0] as GroupMember).place;
  flip(group.member(node));
  await ended(node);
  group.crash(node);
  group.fatal.clear();
  await group.boot(node);
  await group.led();
  flip(group.member(node));
  await scene.run(25_000);
  expect([group.fatal.size, group.member(node).isWithheld]).toEqual([0, true]);
});

// A letter is a digest, `w` a witness's report, and `-` none. The first member leads.
// A capital is the digest of a member that has seen damage.
test.each([
  [region, "aab-", false, "aao-"],
  [region, "baab", false, "oaao"],
  [region, "ab-b", false, "----"],
  [region, "ab-b", true, "dd-d"],
  [region, "abca", true, "dddu"],
  [region, "-ab-", true, "----"],
  [{ ...region, voters: 1 }, "ab", true, "dd"],
  [pair, "abw", true, "dda"],
  [pair, "Abw", true, "oaa"],
  [pair, "ABw", true, "dda"],
  [pair, "Aaw", true, "aaa"],
  [pair, "a-w", true, "--a"],
  [region, "Ab--", true, "w---"],
  [globalPlan, "aaabbbw", true, "duuddda"],
  [globalPlan, "aaaabbw", true, "aaaaooa"],
  [globalPlan, "aaaabb-", true, "aaaaww-"],
] as const)("verdicts %#", (plan, reports, isClosed, expected) => {
  const names = membersOf(plan);
  const all = names.map(
    (name, at) => [name, reports.charAt(at).toLowerCase().replace("w", "")] as const,
  );
  const digests = new Map(all.filter(([, digest]) => digest !== "-"));
  const damaged = new Set(names.filter((_, at) => /[AB]/.test(reports.charAt(at))));
  const poll = {
    digests,
    damaged,
    configuration: configurationOf(plan),
    leader: names[0] ?? "",
    isClosed,
    isCopied: false,
  };
  expect(names.map((name) => verdictOn(name, poll)?.[0] ?? "-").join("")).toBe(expected);
});
