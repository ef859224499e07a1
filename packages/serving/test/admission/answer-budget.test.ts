import { type FlowOwner, Ledger } from "@meridian/transport";
import { expect, test } from "vitest";
import { AnswerBudget } from "../../src/admission/answer-budget.ts";
import { randomOf, VirtualClock } from "../harness/index.ts";

const megabyte = 1_000_000;

/** A budget of 10 MB. `heard` has each late grant (+), refusal (-) and cut (!). */
function node() {
  const time = new VirtualClock();
  const after = time.after.bind(time);
  const clock = { nowMs: () => time.nowMs(), after, defer: (run: () => void) => after(0, run) };
  const delayed: FlowOwner[] = [];
  const budget = new AnswerBudget(clock, new Ledger(clock), 10 * megabyte, {
    run: (_, work) => work(),
    delayed: () => delayed,
  });
  const heard: string[] = [];
  const ask = (name: string, megabytes: number, store?: string) => {
    const owner = { address: `${name}:1`, identities: [], store };
    const memory = budget.open(owner, () => heard.push(`${name}!`));
    const again = (total: number): boolean =>
      memory.ask(total * megabyte, (isGranted) => heard.push(name + (isGranted ? "+" : "-")));
    return { ...memory, owner, again, isGranted: again(megabytes) };
  };
  return { time, budget, delayed, heard, ask };
}

test("one answer may exceed the budget, and those that fit pass the next", async () => {
  const { time, heard, ask } = node();
  const asked = [ask("a", 30), ask("b", 30), ask("c", 7), ask("d", 1), ask("e", 0.01)];
  expect(asked.map(({ isGranted }) => isGranted)).toEqual([true, false, true, false, true]);
  asked[2]?.release();
  await time.run(10);
  expect(heard).toEqual(["d+"]);
  asked[0]?.hold(megabyte);
  await time.run(10);
  expect(heard).toEqual(["d+", "b+"]);
});

test("a wait ends in a refusal, and a client that leaves keeps nothing", async () => {
  const { time, budget, heard, ask } = node();
  const [first, , third] = [ask("a", 30), ask("b", 30), ask("c", 30)] as const;
  third.release();
  await time.run(11_000);
  expect(heard).toEqual(["c-", "b-"]);
  first.release();
  third.hold(megabyte);
  expect(budget.bytes).toBe(0);
});

test("a client that does not read is cut, but only while another waits", async () => {
  const { time, heard, ask } = node();
  ask("a", 30).hold(20 * megabyte);
  await time.run(600_000);
  expect(heard).toEqual([]);
  ask("b", 30);
  await time.run(1_000);
  expect(heard).toEqual(["a!", "b+"]);
});

test("a client is not cut for the time that the node delays its answer", async () => {
  const { time, delayed, heard, ask } = node();
  delayed.push(ask("a", 1).owner);
  for (const name of ["b", "c"]) ask(name, 30);
  await time.run(11_000);
  expect(heard).toEqual(["c-"]);
});

test("a stream cannot keep the overdraft for its next answer", () => {
  const { ask } = node();
  const [first] = [ask("a", 20), ask("b", 20)] as const;
  expect(first.again(21)).toBe(true);
  first.hold(15 * megabyte);
  expect(first.again(21)).toBe(false);
});

test.each([1, 2, 3])("answers that grow all end, within the bound (seed %i)", async (seed) => {
  const [{ time, budget }, random] = [node(), randomOf(seed)];
  let [ended, peakBytes] = [0, 0];
  for (let at = 0; at < 200; at += 1) {
    const memory = budget.open({ address: `h${at % 5}:1`, identities: [] }, () => undefined);
    const grow = (steps: number): void => {
      ended += Number(steps === 0);
      if (steps === 0) return memory.release();
      const goOn = (isGranted: boolean): void => {
        peakBytes = Math.max(peakBytes, budget.bytes);
        if (isGranted) time.after(1, () => grow(steps - 1));
      };
      if (memory.ask(memory.bytes() + Math.ceil(random() * 4) * megabyte, goOn)) goOn(true);
    };
    grow(4);
  }
  await time.run(4_000);
  expect([ended, budget.bytes]).toEqual([200, 0]);
  expect(peakBytes).toBeLessThanOrEqual((10 + 16) * megabyte);
});

test.each([
  [0.5, 0],
  [3, 2_600],
  [30, 2_600],
])("beside a store that reads nothing, %d MB are granted within %i ms", async (size, waitMs) => {
  const { time, heard, ask } = node();
  for (let at = 0; at < 100; at += 1) {
    const answer = ask("a", 1, "/a");
    if (answer.isGranted) answer.hold(megabyte);
  }
  const { isGranted } = ask("b", size, "/b");
  await time.run(waitMs);
  expect(isGranted || heard.includes("b+")).toBe(true);
  expect(heard.includes("a!")).toBe(waitMs > 0);
});

test("an answer that is being built is not cut for another store", async () => {
  const { time, heard, ask } = node();
  const first = ask("a", 30, "/a");
  ask("b", 12, "/b");
  for (const size of [31, 32, 33, 34]) {
    await time.run(1_000);
    first.again(size);
  }
  first.release();
  await time.run(10);
  expect(heard).toEqual(["b+"]);
});
