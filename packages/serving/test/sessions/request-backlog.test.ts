import { BulkWork, ClientLoad } from "@meridian/transport";
import type { IRequest } from "@meridian/wire";
import { expect, test } from "vitest";
import { RequestBacklog } from "../../src/sessions/request-backlog.ts";

interface Surroundings {
  readonly hasAnswers?: boolean;
  /** Time that interactive clients take in each turn. Undefined: there are none. */
  readonly othersMs?: number;
}

/** Starts bursts whose requests take 0.01 ms each. When each was done, and the length of turns. */
function run(bursts: Record<string, number>, { hasAnswers = false, othersMs }: Surroundings = {}) {
  let nowMs = 0;
  const due: (() => void)[] = [];
  const bulk = new BulkWork({
    nowMs: () => nowMs,
    defer: (callback) => due.push(callback),
    after(delayMs, callback) {
      nowMs += delayMs;
      callback();
      return () => undefined;
    },
  });
  const doneAtMs: Record<string, number> = {};
  for (const [name, length] of Object.entries(bursts)) {
    const accept = (): void => void (nowMs += 0.01);
    const onBacklogStep = (): void => void (doneAtMs[name] = Math.round(nowMs));
    const requests = Array.from({ length }, (_, id) => ({ id }) as IRequest);
    new RequestBacklog(bulk, { hasAnswers, accept, onBacklogStep }).add(requests, Infinity);
  }
  const turnsMs: number[] = [];
  for (let turn = due.shift(); turn !== undefined; turn = due.shift()) {
    nowMs += othersMs ?? 0;
    if (othersMs !== undefined) new ClientLoad(bulk).noteRequests(1);
    const beganMs = nowMs;
    turn();
    turnsMs.push(Math.round(Math.max(...Object.values(doneAtMs)) - beganMs));
  }
  return { doneAtMs, turnsMs };
}

test("a stream with ten thousand requests delays another burst for one slice", () => {
  const { doneAtMs, turnsMs } = run({ large: 10_000, small: 50 });
  expect(doneAtMs).toEqual({ small: 6, large: 101 });
  expect(Math.max(...turnsMs)).toBeLessThanOrEqual(6);
});

test("answers leave after each millisecond, and writes start together", () => {
  expect(run({ reads: 300 }, { hasAnswers: true }).turnsMs).toEqual([1, 1, 1]);
  expect(run({ writes: 300 }).turnsMs).toEqual([3]);
});

test("beside interactive clients, a burst gets at most a quarter of the time", () => {
  const { doneAtMs, turnsMs } = run({ burst: 10_000 }, { othersMs: 0 });
  expect(Math.max(...turnsMs)).toBeLessThanOrEqual(1);
  expect(doneAtMs["burst"]).toBeGreaterThan(380);
  expect(doneAtMs["burst"]).toBeLessThan(520);
});

test("interactive clients that fill every turn leave a burst a thousand requests a second", () => {
  expect(run({ burst: 10_000 }, { othersMs: 12 }).doneAtMs["burst"]).toBeLessThan(10_000);
});

test("the bursts of a thousand clients get half of the time beside interactive ones", () => {
  const bursts = Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [at, 100]));
  expect(Math.max(...Object.values(run(bursts, { othersMs: 0 }).doneAtMs))).toBeLessThan(2_100);
});

test("a client's own small requests do not slow its bulk work down", () => {
  let nowMs = 0;
  const bulk = new BulkWork({ nowMs: () => nowMs, defer: () => {}, after: () => () => {} });
  const client = new ClientLoad(bulk);
  client.noteRequests(1);
  client.noteRequests(1_000);
  client.noteRequests(1);
  expect(bulk.isContended).toBe(false);
  nowMs += 1_000;
  client.noteRequests(1);
  expect(bulk.isContended).toBe(true);
  nowMs += 250;
  expect(bulk.isContended).toBe(false);
});
