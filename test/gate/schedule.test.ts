import { expect, test } from "vitest";
import { nextJob, Scheduler } from "./schedule.mjs";

const job = (processes: number) => ({ processes, isAlone: false, seconds: 1 });
const lone = { processes: 1, isAlone: true, seconds: 1 };
const [busy, idle] = [0, 2].map((idleCores) => ({ cores: 2, idleCores }));

test("a job waits until its processes fit, and smaller ones pass it", () => {
  expect(nextJob([job(15), job(3)], [job(15)], idle)).toEqual(job(3));
  expect(nextJob([job(15)], [job(15)], idle)).toBeUndefined();
});

test.each([job(38), lone])("the job %j runs alone", (one) => {
  expect(nextJob([one], [job(0)], idle)).toBeUndefined();
  expect(nextJob([one], [], busy)).toEqual(one);
  expect(nextJob([job(0)], [one], idle)).toBeUndefined();
});

test("more jobs than cores run only on an idle machine, and not without a bound", () => {
  const admits = (count: number, machine: unknown) =>
    nextJob([job(0)], Array(count).fill(job(0)), machine) !== undefined;
  expect([1, 2].map((count) => admits(count, busy))).toEqual([true, false]);
  expect([2, 5].map((count) => admits(count, idle))).toEqual([true, false]);
});

test("a turn ends with its work, also if that fails, and the longest job is next", async () => {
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
