import { standIn } from "@meridian/serving/harness";
import type { PeerTransport } from "@meridian/transport";
import { beforeEach, expect, test } from "vitest";
import { codeOf, type Group, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 3 };
const root = "/regions/us-west";
const value = "x".repeat(1_000_000);
/** At this rate, one value takes four seconds to send. */
const bytesPerSecond = 250_000;
/** The timing that regions use: a leader that is silent for a second is replaced. */
const timing = {
  tickMs: 100,
  electionTicks: 10,
  electionJitterTicks: 6,
  heartbeatTicks: 3,
  leaseTicks: 10,
  appendsMax: 1,
};

let scene: Scene;
let group: Group;
/** The member that receives no consensus messages. */
let deaf: string | undefined;
beforeEach(async () => {
  scene = new Scene(1, [plan]);
  deaf = undefined;
  const hooks = { peers: (_: string, peers: PeerTransport) => withoutDeaf(peers) };
  group = await scene.group(plan, { timing, hooks });
  await group.led();
  scene.link(group.names, group.names, { bytesPerSecond });
});

function withoutDeaf(peers: PeerTransport): PeerTransport {
  const send: PeerTransport["send"] = (to, frame) =>
    peers.send(to, to === deaf ? { ...frame, messages: [] } : frame);
  return standIn(peers, { send });
}

/** Writes a value at a member, and returns how long that took. */
async function write(node: string, name: string): Promise<number> {
  const client = new SessionClient(scene, `client ${name}`, name.charCodeAt(0), 120_000);
  await client.open(node);
  const startedMs = scene.clock.nowMs();
  const data = Buffer.from(value);
  const create = client.write({ create: { path: `${root}/${name}`, data }, deadlineMs: 120_000 });
  await scene.answered(create);
  expect(codeOf(create)).toBe("");
  return scene.clock.nowMs() - startedMs;
}

test("large values on slow links cost no leader", async () => {
  const { term } = group.leader?.replica.status() ?? {};
  const [follower] = group.followers;
  expect(await write(group.leader?.place.node ?? "", "a")).toBeLessThan(5_000);
  // A write at a follower must travel to the leader first.
  expect(await write(follower?.place.node ?? "", "b")).toBeLessThan(10_000);
  expect(group.leader?.replica.status().term).toBe(term);
});

/** Bytes that one member has sent to another. */
function sentBytes(sender: string, receiver: string): number {
  const links = [...scene.network.traffic()];
  return links.find(({ from, to }) => from === sender && to === receiver)?.bytes ?? 0;
}

test("a follower hands a large value to its leader once", async () => {
  const leader = group.leader?.place.node ?? "";
  const follower = group.followers[0]?.place.node ?? "";
  await write(follower, "a");
  expect(sentBytes(follower, leader)).toBeLessThan(1.1 * value.length);
});

test("so it does with more than may wait for the network", async () => {
  const leader = group.leader?.place.node ?? "";
  const follower = group.followers[0]?.place.node ?? "";
  scene.link(group.names, group.names, { bytesPerSecond: 4 * bytesPerSecond });
  const names = Array.from({ length: 24 }, (_, at) => String.fromCharCode(97 + at));
  await scene.clock.settled(Promise.all(names.map((name) => write(follower, name))));
  expect(sentBytes(follower, leader)).toBeLessThan(1.1 * names.length * value.length);
});

test("so does one that loses sight of its leader for a moment", async () => {
  const leader = group.leader?.place.node ?? "";
  const follower = group.followers[0]?.place.node ?? "";
  const written = write(follower, "a");
  await scene.run(1_000);
  deaf = follower;
  const { replica } = group.member(follower);
  await scene.until("it follows no leader", () => replica.soft.leader === undefined);
  deaf = undefined;
  await scene.clock.settled(written);
  expect(group.leader?.place.node).toBe(leader);
  expect(sentBytes(follower, leader)).toBeLessThan(1.1 * value.length);
});

test("a member that lacks a large value gets it once over a slow link", async () => {
  const leader = group.leader?.place.node ?? "";
  const behind = group.followers[0]?.place.node ?? "";
  group.crash(behind, 1);
  await write(leader, "a");
  const beforeBytes = sentBytes(leader, behind);
  await group.boot(behind);
  await scene.until(
    "it has the value",
    () => group.member(behind).tree.get(`${root}/a`) !== undefined,
  );
  expect(sentBytes(leader, behind) - beforeBytes).toBeLessThan(1.1 * value.length);
});
