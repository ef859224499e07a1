import { expect, test } from "vitest";
import { type ScheduledStream, StreamScheduler } from "../../src/streams/stream-scheduler.ts";

/** A clock on which sending takes time, and deferred callbacks run on request. */
class SlowClock {
  ms = 0;
  #deferred: (() => void)[] = [];

  nowMs = (): number => this.ms;
  wallMs = (): number => this.ms;
  after = (): (() => void) => () => undefined;
  defer = (callback: () => void): void => void this.#deferred.push(callback);

  get isIdle(): boolean {
    return this.#deferred.length === 0;
  }

  /** Runs the callbacks deferred so far, and returns the elapsed time. */
  turn(): number {
    const beganMs = this.ms;
    for (const callback of this.#deferred.splice(0)) callback();
    return this.ms - beganMs;
  }
}

function streams(count: number, clock: SlowClock, takesMs: number) {
  const sent: number[] = [];
  const all = Array.from({ length: count }, (_, at): ScheduledStream => ({
    flush: () => {
      clock.ms += takesMs;
      sent.push(at);
    },
    onBlocked: () => undefined,
  }));
  return { all, sent };
}

test("ten thousand streams are served in slices, each once, in their order", () => {
  const clock = new SlowClock();
  const flow = new StreamScheduler(clock);
  const { all, sent } = streams(10_000, clock, 0.05);
  for (const stream of all) flow.soon(stream);
  let turns = 0;
  for (; !clock.isIdle; turns += 1) expect(clock.turn()).toBeLessThanOrEqual(4);
  expect(sent).toEqual(all.map((_, at) => at));
  expect(turns).toBeGreaterThan(40);
});

test("however often it is asked to, it serves one slice in a turn while others wait", () => {
  const clock = new SlowClock();
  const flow = new StreamScheduler(clock);
  const { all, sent } = streams(1_000, clock, 0.05);
  for (const stream of all) flow.soon(stream);
  const beganMs = clock.ms;
  for (let asked = 0; asked < 10; asked += 1) flow.flush();
  expect(clock.ms - beganMs).toBeLessThanOrEqual(4);
  expect(sent.length).toBeGreaterThan(0);
  while (!clock.isIdle) expect(clock.turn()).toBeLessThanOrEqual(4);
  expect(sent).toEqual(all.map((_, at) => at));
});

test("a stream that has more to say waits behind those that have not been served", () => {
  const clock = new SlowClock();
  const flow = new StreamScheduler(clock);
  const { all, sent } = streams(100, clock, 5);
  for (const stream of all) flow.soon(stream);
  clock.turn();
  const [first] = all;
  if (first !== undefined) flow.soon(first);
  while (!clock.isIdle) clock.turn();
  expect(sent.slice(0, 100)).toEqual(all.map((_, at) => at));
  expect(sent.at(-1)).toBe(0);
});

test("streams with much to send let the others pass, and go on one by one", () => {
  const clock = new SlowClock();
  const flow = new StreamScheduler(clock);
  const sent: string[] = [];
  const add = (name: string, bytes: number): void => {
    const flush = (): void => {
      sent.push(name);
      flow.sent(bytes);
    };
    flow.soon({ flush, isLoaded: bytes > 1_000, onBlocked: () => undefined });
  };
  for (const name of ["A", "B", "C"]) add(name, 1_000_000);
  add("a", 100);
  clock.turn();
  add("b", 100);
  clock.turn();
  clock.turn();
  expect(sent).toEqual(["a", "A", "b", "B", "C"]);
  expect(clock.isIdle).toBe(true);
});

test("the bytes that wait for slow readers are bounded, however many readers there are", () => {
  const flow = new StreamScheduler(new SlowClock());
  const { all } = streams(10_000, new SlowClock(), 0);
  let boundBytes = 0;
  for (const [at, stream] of all.entries()) {
    boundBytes = Math.max(boundBytes, (flow.windowBytes() + flow.backlogBytes()) * (at + 1));
    flow.block(stream, true);
  }
  // Windows have a minimum size, so that every stream makes progress.
  expect(boundBytes).toBeLessThan(200 * 1024 * 1024);
  for (const stream of all.slice(0, 9_950)) flow.forget(stream);
  expect((flow.windowBytes() + flow.backlogBytes()) * 50).toBeLessThan(32 * 1024 * 1024);
  for (const stream of all) flow.block(stream, false);
  expect([flow.windowBytes(), flow.backlogBytes()]).toEqual([128 * 1024, 1024 * 1024]);
});

test("a store's slow readers and its large fan-out leave another store's streams alone", () => {
  const clock = new SlowClock();
  const flow = new StreamScheduler(clock);
  const { all, sent } = streams(10_001, clock, 1);
  const [other, ...crowd] = all.map((it, at) => ({ ...it, store: at === 0 ? "/b" : "/a" }));
  for (const stream of crowd) flow.soon(stream);
  flow.soon(other!);
  clock.turn();
  clock.turn();
  expect(sent).toContain(0);
  for (const stream of crowd) flow.block(stream, true);
  expect([flow.windowBytes("/a"), flow.windowBytes("/b")]).toEqual([16 * 1024, 128 * 1024]);
});
