import { CreateMode, type Encodable, errorCodeName, type IChangeFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import { codeOf, Scene, SessionClient } from "../harness/index.ts";

const plan = { cluster: "us-west", voters: 1 };
const root = "/regions/us-west";
const callers = {
  default: { operationsPerSecond: 100, bytesPerSecond: 1_000_000, watchesMax: 2, streamsMax: 2 },
};

/** Starts a node with per-caller limits, and connects two callers. */
async function started() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan, { limits: { callers } });
  const { node } = (await group.led()).place;
  const greedy = new SessionClient(scene, "greedy:1", 7);
  const calm = new SessionClient(scene, "calm:1", 8);
  await greedy.open(node);
  await calm.open(node);
  const { changes } = (await group.led()).services();
  return { scene, node, greedy, calm, changes };
}

test("a flood of one caller harms neither others nor its own session", async () => {
  const { scene, greedy, calm } = await started();
  await scene.answered(greedy.create(`${root}/a`));
  const set = { set: { path: `${root}/a`, data: Buffer.from("x"), version: -1 } };
  const flood = greedy.writeAll(Array.from({ length: 1_000 }, () => set));
  const ping = greedy.ask({ ping: {} });
  const other = calm.create(`${root}/b`, "", CreateMode.EPHEMERAL);
  await scene.answered(other);
  await scene.answered(ping);
  expect([other, ping].map(({ response }) => response?.error)).toEqual([undefined, undefined]);
  const refusals = flood.flatMap(({ response }) => response?.error ?? []);
  expect(refusals.length).toBeGreaterThanOrEqual(900);
  expect(errorCodeName(refusals[0]?.code ?? 0)).toBe("OVERLOADED");
  expect(refusals[0]?.message).toContain("ip:greedy made 100 operations in a second on this node");
  expect(refusals[0]?.retryAfterMs).toBeGreaterThanOrEqual(100);
});

test("later writes pass once the refused one has come again and was sent elsewhere", async () => {
  const { scene, greedy } = await started();
  for (let count = 0; count < 150; count += 1) greedy.ask({ get: { path: root } });
  const early = greedy.set("/global/a", "");
  const behind = greedy.set(root, "");
  await scene.answered(early, behind);
  expect([early, behind].map(codeOf)).toEqual(["OVERLOADED", "OVERLOADED"]);
  await scene.run(3_000);
  // Resend both writes with their original numbers. The first one's zone has since moved.
  greedy.numbersFrom(0);
  const [moved, next] = [greedy.set("/global/a", ""), greedy.set(root, "")];
  await scene.answered(moved, next);
  expect([moved, next].map(codeOf)).toEqual(["MOVED", ""]);
});

test("data that was read counts, watches and streams are bounded", async () => {
  const { scene, node, greedy } = await started();
  const data = "x".repeat(900_000);
  await scene.answered(greedy.create(`${root}/a`, data));
  const first = greedy.ask({ get: { path: `${root}/a` } });
  await scene.answered(first);
  expect(first.response?.error).toBeUndefined();
  const second = greedy.ask({ get: { path: `${root}/a` } });
  await scene.answered(second);
  expect(second.response?.error?.message).toContain("transferred 1000000 bytes in a second");
  await scene.run(3_000);
  const watches = [1, 2, 3].map(() => greedy.ask({ watch: { path: root } }));
  for (const watch of watches) await scene.answered(watch);
  expect(watches.map(({ response }) => response?.error?.message ?? "open")).toEqual([
    "open",
    "open",
    expect.stringContaining("has 2 watches open"),
  ]);
  await new SessionClient(scene, "greedy:2", 9).open(node);
  const third = new SessionClient(scene, "greedy:3", 10);
  third.connect(node);
  await scene.until("the third stream is refused", () => third.over);
  expect(third.farewell).toBe("OVERLOADED");
});

test("change streams count as watches, and their data as data that was read", async () => {
  const { scene, greedy, changes } = await started();
  const signal = new AbortController().signal;
  const caller = { address: "reader:1", signal, deadlineMs: undefined, isEncrypted: true };
  const follow = () => {
    const seen = { bytes: 0, error: "" };
    const stream = {
      bufferedBytes: 0,
      send: ({ costBytes = 0 }: Encodable<IChangeFrame>) => void (seen.bytes += costBytes),
      sendEncoded: () => undefined,
      close: (error?: Error) => void (seen.error = error?.message ?? ""),
    };
    const open = { consumer: "", region: "", from: undefined, ownOnly: false, unpacks: false };
    const frame = {
      open: { ...open, prefixes: [root], after: [] },
      creditBytes: 60_000_000,
      sentAtMs: 1,
      ranges: [],
    };
    changes?.follow(stream, caller).onFrame(frame);
    return seen;
  };
  const [first, second, third] = [follow(), follow(), follow()];
  expect(third.error).toContain("ip:reader has 2 watches open");
  expect([first.error, second.error]).toEqual(["", ""]);
  await scene.run(3_000);
  const received = (): number => first.bytes + second.bytes;
  const [before, data] = [received(), "x".repeat(900_000)];
  for (let turn = 0; turn < 5; turn += 1) {
    await scene.answered(greedy.create(`${root}/n${turn}`, data));
    await scene.run(1_000);
  }
  expect(received() - before).toBeLessThan(8_000_000);
  await scene.run(8_000);
  expect(received() - before).toBeGreaterThan(9_000_000);
});
