import { expect, test } from "vitest";
import { nextTarget, Scheduler } from "./schedule.mjs";

const target = (processes: number) => ({ processes, isAlone: false, seconds: 1 });
const lone = { processes: 1, isAlone: true, seconds: 1 };
const [busy, idle] = [0, 2].map((idleCores) => ({ cores: 2, idleCores }));

test("a target waits until its processes fit, and smaller ones pass it", () => {
  expect(nextTarget([target(15), target(3)], [target(15)], idle)).toEqual(target(3));
  expect(nextTarget([target(15)], [target(15)], idle)).toBeUndefined();
});

test.each([target(38), lone])("the target %j runs alone", (one) => {
  expect(nextTarget([one], [target(0)], idle)).toBeUndefined();
  expect(nextTarget([one], [], busy)).toEqual(one);
  expect(nextTarget([target(0)], [one], idle)).toBeUndefined();
});

test("more targets than cores run only on an idle machine, and not without a bound", () => {
  const admits = (count: number, machine: unknown) =>
    nextTarget([target(0)], Array(count).fill(target(0)), machine) !== undefined;
  expect([1, 2].map((count) => admits(count, busy))).toEqual([true, false]);
  expect([2, 5].map((count) => admits(count, idle))).toEqual([true, false]);
});

test("a turn ends with its work, also if that fails, and the longest target is next", async () => {
  const scheduler = new Scheduler();
  const started: number[] = [];
  const turns = [1, 2, 3].map((seconds) =>
    scheduler.inTurn({ ...lone, seconds }, () => {
      started.push(seconds);
      throw new Error("failed");
    }),
  );
  await Promise.allSettled(turns);
  expect(started).toEqual([1, 3, 2]);
});
