/** A snapshot with large values on its way to a member, with each fault at each step. */
import { randomOf } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

const mebibyte = 2 ** 20;

const faults: Readonly<Record<string, (stage: Stage, step: number) => void>> = {
  "the receiver crashes": ({ group, receiver }, step) => void group.crash(receiver, (step % 2) / 2),
  "the sender crashes": ({ group, sender }) => void group.crash(sender),
  "the receiver's disk is full": ({ group, receiver }) => group.trouble(receiver, { full: true }),
  "the receiver's disk breaks": ({ group, receiver }) => group.breakDisk(receiver),
  "the link breaks": ({ scene, receiver }) => scene.isolate(receiver),
  "a file of the sender is damaged": ({ group, sender }, step) =>
    void group.disk(sender)?.flipBit(randomOf(step), [step % 3 ? "values" : "snapshot"]),
};

test.each(Object.entries(faults))("wherever %s, the member ends up whole", async (_, fault) => {
  let steps = 0;
  for (let isReached = true; isReached; steps += 1) {
    const stage = await Stage.start(5, 300_000);
    const { group, scene, receiver } = stage;
    await group.boot(receiver);
    let left = steps;
    isReached = false;
    stage.onStep = () => {
      if (stage.isLevel || (left -= 1) !== -1) return;
      isReached = true;
      scene.clock.after(0, () => fault(stage, steps));
    };
    await scene.run(1_500);
    stage.onStep = () => {};
    scene.heal();
    group.trouble(receiver, { full: false, broken: false });
    await stage.recover();
    expect(stage.attempts.length, `step ${steps}`).toBeGreaterThan(0);
    expect(stage.faults()).toEqual([]);
  }
  expect(steps).toBeGreaterThan(10);
});

test("a leader that has lost a value hands over soon, also after a failed try", async () => {
  const stage = await Stage.start(5, 300_000);
  const { group, scene, receiver, sender } = stage;
  await stage.recover();
  const third = group.names.find((it) => it !== sender && it !== receiver) ?? "";
  const { replica } = group.member(sender);
  const transfer = replica.transferLeadership.bind(replica);
  replica.transferLeadership = (to) => {
    replica.transferLeadership = transfer;
    group.crash(to);
    return transfer(to);
  };
  group.disk(sender)?.flipBit(() => 0.5, ["values"]);
  const { listed } = group.life(sender).storage.values;
  expect(() => listed.map((it) => it.read(Buffer.alloc(it.byteLength)))).toThrow("damaged");
  const hasMoved = () => [receiver, third].includes(group.leader?.place.node ?? "");
  await scene.until("another member leads", hasMoved, 10_000);
  expect(group.members).toHaveLength(2);
});

test("an interrupted transfer resumes, even after a newer snapshot", async () => {
  const stage = await Stage.start(40, 300_000);
  const { group, scene, receiver } = stage;
  scene.link([receiver], group.names, { bytesPerSecond: 4 * mebibyte });
  await group.boot(receiver);
  await scene.until("half is sent", () => stage.readBytes > 7 * mebibyte);
  scene.isolate(receiver);
  await stage.snapshot();
  await scene.run(20_000);
  scene.heal();
  await stage.recover();
  expect(stage.faults()).toEqual([]);
  expect([stage.attempts.length > 1, new Set(stage.attempts).size]).toEqual([true, 1]);
  expect(stage.arrivals).toBe(1);
});

test("a rebuild applies no large value, and a slow disk leaves few in memory", async () => {
  const stage = await Stage.start(50, 800_000);
  const { group, receiver } = stage;
  await group.boot(receiver);
  group.trouble(receiver, { delayMs: 100 });
  const { storage } = group.life(receiver);
  let mostBytes = 0;
  stage.onStep = () => {
    const writtenBytes = group.disk(receiver)?.bytesOf("values-") ?? 0;
    mostBytes = Math.max(mostBytes, stage.readBytes - writtenBytes);
  };
  await stage.recover();
  expect(stage.faults()).toEqual([]);
  expect(stage.readBytes).toBeGreaterThan(36 * mebibyte);
  expect(mostBytes).toBeLessThan(16 * mebibyte);
  // Each value that a member decodes from an entry or a record is put here.
  expect(storage.values.putBytes).toBeLessThan(10_000);
});

test("the transfer pauses between its batches only while clients write", async () => {
  const pausesOf = async (isWritten: boolean): Promise<number> => {
    const stage = await Stage.start(20, 500_000);
    const { group, scene, receiver, sender } = stage;
    const { clock } = group.life(sender);
    // Virtual time stands still while a batch is read.
    const [nowMs, after] = [clock.nowMs.bind(clock), clock.after.bind(clock)];
    let [spentMs, pauses] = [0, 0];
    clock.nowMs = () => nowMs() + spentMs;
    clock.after = (ms, task) => ((pauses += Number(ms === 6)), after(ms, task));
    for (const value of group.life(sender).storage.values.listed) {
      const read = value.read.bind(value);
      value.read = (into) => ((spentMs += into?.length === 500_000 ? 3 : 0), read(into));
    }
    scene.link([receiver], group.names, { bytesPerSecond: 50 * mebibyte });
    await group.boot(receiver);
    while (isWritten && stage.readBytes < 9 * mebibyte) await stage.write(1, 10);
    await stage.recover();
    return pauses;
  };
  expect(await pausesOf(true)).toBeGreaterThan(10);
  expect(await pausesOf(false)).toBe(0);
});

test("a leader waits longer and longer between transfers that fail", async () => {
  const stage = await Stage.start(5, 300_000);
  const { group, scene, receiver } = stage;
  await group.boot(receiver);
  stage.onStep = (side) => side === "sender" && group.trouble(receiver, { full: true });
  await scene.run(20_000);
  expect(stage.attempts.length).toBeGreaterThan(3);
  expect(stage.attempts.length).toBeLessThan(12);
  stage.onStep = () => undefined;
  group.trouble(receiver, { full: false });
  await scene.until("the member is level", () => stage.isLevel, 30_000);
});
