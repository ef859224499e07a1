import { SteadyClock } from "@meridian/serving";
import type { LivenessReport } from "@meridian/transport";
import { expect, test } from "vitest";
import { ClusterTime } from "../../src/leader-contact/cluster-time.ts";
import { LeaderContact } from "../../src/leader-contact/leader-contact.ts";
import { LeaseClock } from "../../src/leader-contact/lease-clock.ts";
import { groupTiming } from "../harness/index.ts";

const hourMs = 3_600_000;

function clocks(aheadMs = 0): { nowMs: number; wallMs: number; steady: SteadyClock } {
  const time = { nowMs: 0, wallMs: 10 * hourMs + aheadMs };
  const own = {
    nowMs: () => time.nowMs,
    wallMs: () => time.wallMs,
    after: () => () => {},
    defer: () => {},
  };
  return Object.assign(time, { steady: new SteadyClock(own, () => {}) });
}

test("a leader whose clock is an hour ahead from the start goes by that of the others", () => {
  const leader = clocks(hourMs);
  const time = new ClusterTime(leader.steady);
  time.hear("b", 10 * hourMs, 0);
  expect(time.nowMs).toBe(11 * hourMs);
  time.hear("c", 10 * hourMs + 20, 0);
  expect(Math.abs(time.nowMs - 10 * hourMs)).toBeLessThan(1_000);
});

test("one member whose clock is wrong changes nothing, and takes the leader's time over", () => {
  const time = new ClusterTime(clocks().steady);
  time.hear("b", 9 * hourMs, 0);
  time.hear("c", 10 * hourMs + 30, 0);
  expect(time.nowMs).toBe(10 * hourMs);
  const wrong = new ClusterTime(clocks(-hourMs).steady);
  wrong.follow(time.nowMs, 0);
  expect(wrong.nowMs).toBe(10 * hourMs);
  expect(wrong.ownMs).toBe(9 * hourMs);
});

test("a lease runs out while the machine is suspended", () => {
  const machine = clocks();
  const lease = new LeaseClock(machine.steady);
  machine.nowMs += 100;
  machine.wallMs += 100;
  expect(lease.nowMs()).toBe(100);
  machine.wallMs += 60_000;
  expect(lease.nowMs()).toBe(60_100);
  machine.wallMs -= hourMs;
  machine.nowMs += 5;
  expect(lease.nowMs()).toBe(60_105);
});

/** A leader and two followers whose clocks are ahead by the given amounts. */
function cluster(aheadMs: readonly number[]) {
  const world = { nowMs: 0, sleptMs: 0 };
  const warned = new Set<number>();
  const trueMs = (): number => 10 * hourMs + world.nowMs + world.sleptMs;
  const members = aheadMs.map((ownAheadMs, at) => {
    const machine = {
      nowMs: () => world.nowMs + 777 * at,
      wallMs: () => trueMs() + ownAheadMs,
      sleptMs: () => world.sleptMs,
      after: () => () => {},
      defer: () => {},
    };
    const clock = new SteadyClock(machine, () => warned.add(at));
    const place = { cluster: "c", incarnation: 1, timing: groupTiming };
    return { clock, contact: new LeaderContact(place, clock, () => (at + 1) / 4) };
  });
  const [leader, ...followers] = members.map(({ contact }) => contact);
  /** One exchange with each follower. `up` and `down` let time pass while messages travel. */
  const exchange = (
    up: () => unknown,
    down: () => unknown,
    report = (it: LivenessReport) => it,
  ) => {
    const reports = followers.map((follower) => report(follower.report(0)));
    up();
    const answers = reports.map((each, at) => leader!.answerTo(`m${at}`, each, 0, () => true));
    down();
    for (const [at, answer] of answers.entries()) followers[at]!.onAnswer(answer);
    world.nowMs += 200;
  };
  const errorsMs = () => members.map(({ clock }) => Math.abs(clock.wallMs() - trueMs()));
  const wait = (ms: number) => () => (world.nowMs += ms);
  return { world, warned, exchange, wait, errorsMs };
}

test.each([
  [0, 2_000],
  [2_000, 0],
  [40_000, 40_000],
])("delays of %d ms to the leader and %d ms back move no clock", (upMs, downMs) => {
  const { warned, exchange, wait, errorsMs } = cluster([0, 0, 0]);
  for (const share of [1, 1, 0, 0, 1, 1, 0]) exchange(wait(upMs * share), wait(downMs * share));
  expect([...warned]).toEqual([]);
  expect(errorsMs()).toEqual([0, 0, 0]);
});

test("late reports of members that send no echo move no clock", () => {
  const { warned, exchange, wait } = cluster([0, 0, 0]);
  for (const _ of [1, 2, 3]) exchange(wait(5_000), wait(0), (it) => ({ ...it, echoMs: 0 }));
  expect([...warned]).toEqual([]);
});

test("a message that waits while the machine is suspended moves no clock", () => {
  const { world, warned, exchange, wait } = cluster([0, 0, 0]);
  const suspend = () => (world.sleptMs += 60_000);
  exchange(wait(1), wait(1));
  exchange(suspend, wait(1));
  exchange(wait(1), suspend);
  expect([...warned]).toEqual([]);
});

test.each([
  [hourMs, 0, 0],
  [-hourMs, 0, 0],
  [0, 20_000, 0],
  [0, 0, -20_000],
])("clocks ahead by %d, %d and %d ms are set right as far as delays allow", (...aheadMs) => {
  const { warned, exchange, wait, errorsMs } = cluster(aheadMs);
  for (const _ of [1, 2, 3]) exchange(wait(2_000), wait(1_000));
  expect(warned).toContain(aheadMs.findIndex((ms) => ms !== 0));
  expect(Math.max(...errorsMs())).toBeLessThanOrEqual(3_000);
  for (const _ of [1, 2, 3]) exchange(wait(5), wait(5));
  expect(Math.max(...errorsMs())).toBeLessThanOrEqual(1_010);
});
