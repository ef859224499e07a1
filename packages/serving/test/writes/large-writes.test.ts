import { BulkWork } from "@meridian/transport";
import type { Applied } from "@meridian/tree";
import { expect, test } from "vitest";
import { LargeWrites, withoutData, writtenBytes } from "../../src/writes/large-writes.ts";
import { operationOf } from "../../src/codec/command-codec.ts";
import { ClientFrame } from "@meridian/wire";
import { VirtualClock } from "../harness/index.ts";

const mebibyte = 1024 * 1024;

function writesOn(virtual: VirtualClock): LargeWrites {
  const clock = {
    nowMs: () => virtual.nowMs(),
    after: (ms: number, callback: () => void) => virtual.after(ms, callback),
    defer: (callback: () => void) => void virtual.after(0, callback),
  };
  return new LargeWrites(clock, new BulkWork(clock).uploads);
}

/** A stream whose client sends writes of a mebibyte, and whether it is held. */
function client(writes: LargeWrites) {
  const state = { isHeld: false, reassured: 0 };
  const stream = writes.of({
    holdInput: (isHeld) => void (state.isHeld = isHeld),
    reassure: () => void (state.reassured += 1),
  });
  return { state, stream };
}

test("a client waits while its share of large writes is on the way", () => {
  const { state, stream } = client(writesOn(new VirtualClock()));
  stream.begin(mebibyte);
  expect(state.isHeld).toBe(false);
  stream.begin(mebibyte);
  expect(state.isHeld).toBe(true);
  stream.end(mebibyte);
  expect(state.isHeld).toBe(false);
});

test("a client that waits for a slow disk hears that the node lives", () => {
  const clock = new VirtualClock();
  const writes = writesOn(clock);
  const { state, stream } = client(writes);
  const passMs = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += 50) {
      clock.jump(50);
      writes.reassure();
    }
  };
  passMs(5_000);
  expect(state.reassured).toBe(0);
  stream.begin(2 * mebibyte);
  passMs(5_000);
  expect(state.reassured).toBe(10);
  stream.end(2 * mebibyte);
  passMs(5_000);
  expect(state.reassured).toBe(10);
});

/** A client with large writes beside another that asks for something every millisecond. */
function besideOthers() {
  const clock = new VirtualClock();
  const writes = writesOn(clock);
  const other = client(writes);
  const run = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 1) {
      if (writes.busy.size > 0) other.stream.noteSmall();
      await clock.run(1);
    }
  };
  return { clock, writes, run };
}

/** Puts a write of a mebibyte into the log. The result answers it. */
function submit(writes: LargeWrites, { stream }: ReturnType<typeof client>): () => void {
  stream.begin(mebibyte);
  const { done } = writes.paced({
    session: 1,
    sequence: 1,
    repeatable: true,
    bytes: new Uint8Array(mebibyte),
    deadlineAtMs: Infinity,
    done: () => stream.end(mebibyte),
  });
  return () => done({ kind: "unknown" });
}

test("beside others, a client waits for a multiple of what its last write took", async () => {
  const { writes, run } = besideOthers();
  const writer = client(writes);
  const { state } = writer;
  // A single large write now and then delays others little.
  const first = submit(writes, writer);
  await run(20);
  first();
  expect(state.isHeld).toBe(false);
  for (const tookMs of [20, 50]) {
    const answer = submit(writes, writer);
    await run(tookMs);
    answer();
    expect(state.isHeld).toBe(true);
    await run(2 * tookMs - 1);
    expect(state.isHeld).toBe(true);
    await run(2);
    expect(state.isHeld).toBe(false);
  }
  const slow = submit(writes, writer);
  await run(1_000);
  slow();
  await run(501);
  expect(state.isHeld).toBe(false);
});

test("clients with large writes share the time that others leave", async () => {
  const { writes, run } = besideOthers();
  const beganAtMs: number[] = [];
  const answers: (() => void)[] = [];
  let nowMs = 0;
  const all = [0, 1, 2].map((at) => {
    const stream = writes.of({
      holdInput(isHeld) {
        if (isHeld || beganAtMs[at] !== undefined) return;
        beganAtMs[at] = nowMs;
        answers[nowMs + 20] = submit(writes, { stream, state: { isHeld, reassured: 0 } });
      },
    });
    return stream;
  });
  all[0]?.begin(16 * 1024);
  await run(1);
  for (const stream of all) stream.begin(mebibyte);
  all[0]?.end(16 * 1024);
  for (const stream of all) stream.end(mebibyte);
  for (; nowMs < 200; nowMs += 1) {
    answers[nowMs]?.();
    await run(1);
  }
  const [first = 0, second = 0, third = 0] = beganAtMs;
  // 20 ms in the log, and twice as long a pause.
  for (const gapMs of [second - first, third - second]) expect(gapMs).toBeCloseTo(60, -1);
});

test("a client yields to small writes at other members, but not to its own", () => {
  const small = { origin: "r", changes: [{ data: new Uint8Array(10) }] };
  const applied = { transactions: [small] } as unknown as Applied;
  const isHeldAfter = (before: (writes: LargeWrites, own: () => void) => void): boolean => {
    const writes = writesOn(new VirtualClock());
    const { state, stream } = client(writes);
    stream.begin(mebibyte / 4);
    before(writes, () => stream.noteSmall());
    stream.begin(mebibyte / 4);
    return state.isHeld;
  };
  expect(isHeldAfter((writes) => writes.onApplied(applied, "r"))).toBe(true);
  expect(isHeldAfter((writes) => writes.onApplied(applied, "another region"))).toBe(false);
  expect(
    isHeldAfter((writes, own) => {
      own();
      writes.onApplied(applied, "r");
    }),
  ).toBe(false);
});

test("a client is at full speed again once others are gone", async () => {
  const { clock, writes, run } = besideOthers();
  const { state, stream } = client(writes);
  stream.begin(mebibyte);
  await run(20);
  stream.end(mebibyte);
  await clock.run(1_000);
  stream.begin(mebibyte);
  expect(state.isHeld).toBe(false);
  stream.end(mebibyte);
  expect(state.isHeld).toBe(false);
  stream.close();
});

test("small writes never hold a client up", () => {
  const { state, stream } = client(writesOn(new VirtualClock()));
  for (let count = 0; count < 16_000; count += 1) stream.begin(1_000);
  expect(state.isHeld).toBe(false);
});

test("many clients with large writes have smaller shares, until they are gone", () => {
  const writes = writesOn(new VirtualClock());
  const others = Array.from({ length: 16 }, () => client(writes));
  for (const { stream } of others) stream.begin(mebibyte / 2);
  const { state, stream } = client(writes);
  stream.begin(mebibyte);
  expect(state.isHeld).toBe(true);
  stream.end(mebibyte);
  for (const other of others) other.stream.close();
  stream.begin(mebibyte);
  expect(state.isHeld).toBe(false);
});

test("a request without its data is the same write", () => {
  const data = new Uint8Array(20_000);
  const operations = [{ create: { path: "/a", data } }, { delete: { path: "/b" } }];
  const sent = { requests: [{ set: { path: "/c", data } }, { multi: { operations } }] };
  const { requests } = ClientFrame.decode(ClientFrame.encode(sent));
  expect(requests.map(writtenBytes)).toEqual([20_000, 20_000]);
  const rest = requests.map(withoutData);
  expect(rest.map(writtenBytes)).toEqual([0, 0]);
  expect(rest.map((request) => operationOf(request)?.kind)).toEqual(["set", "multi"]);
  expect(rest[1]?.multi?.operations.map((part) => part.delete?.path)).toEqual([undefined, "/b"]);
});
