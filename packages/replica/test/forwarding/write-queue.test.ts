import type { WriteOutcome } from "@meridian/serving";
import { Ledger } from "@meridian/transport";
import type { Applied, Command } from "@meridian/tree";
import { expect, test } from "vitest";
import { type AcceptedWrite, WriteQueue } from "../../src/forwarding/write-queue.ts";

const limits = { writesMax: 10, writeBytesMax: 1_000 };

function write(session: number, sequence: number, change: Partial<AcceptedWrite> = {}) {
  const outcomes: WriteOutcome[] = [];
  const pending: AcceptedWrite = {
    session,
    sequence,
    attachment: 0,
    takenAtMs: 0,
    sent: false,
    settled: false,
    repeatable: true,
    bytes: Buffer.from([session, sequence]),
    deadlineAtMs: 1e3,
    done: (outcome) => outcomes.push(outcome),
    ...change,
  };
  return { pending, outcomes };
}

function applied(queue: WriteQueue, session: number, sequence: number): void {
  const operation = { kind: "close-session", session } as const;
  const command: Command = { session, sequence, acknowledged: 0, timeMs: 0, operation };
  const outcome: Applied = {
    result: { kind: "done" },
    index: 1,
    transactions: [],
    endedSessions: [],
  };
  queue.applied(command, outcome);
}

/** Returns a function that makes the writes of a store's caller, which share one ledger. */
function tenants() {
  const ledger = new Ledger({ nowMs: () => 0, defer: () => undefined });
  const of = (store: string, caller = "host"): Pick<AcceptedWrite, "charge"> => ({
    charge(capacity) {
      ledger.provide("writes", () => capacity);
      return ledger.hold(() => ({ store, caller }), "writes");
    },
  });
  return Object.assign(of, { ledger });
}

const sequences = (writes: readonly AcceptedWrite[]): readonly number[] =>
  writes.map(({ sequence }) => sequence);

test("each write is answered once, however often its command is applied", () => {
  const queue = new WriteQueue(limits, () => 0);
  const { pending, outcomes } = write(1, 1);
  queue.add(pending);
  queue.takeUnsent(100);
  applied(queue, 1, 1);
  applied(queue, 1, 1);
  queue.expire(2_000);
  expect(outcomes.map(({ kind }) => kind)).toEqual(["applied"]);
});

test("a new leader gets all writes again in order, except those that must not be repeated", () => {
  const queue = new WriteQueue(limits, () => 0);
  const once = write(0, 99, { repeatable: false });
  for (const { pending } of [write(1, 1), once, write(1, 2)]) queue.add(pending);
  expect(queue.takeUnsent(100)).toHaveLength(3);
  queue.resendAll();
  expect(once.outcomes).toEqual([{ kind: "unknown" }]);
  expect(sequences(queue.takeUnsent(100))).toEqual([1, 2]);
});

test("a write that is given up takes those behind it in its session along, sent or not", () => {
  const queue = new WriteQueue(limits, () => 0);
  const early = write(1, 1);
  const late = write(1, 2, { deadlineAtMs: 5_000 });
  const other = write(2, 1, { deadlineAtMs: 5_000 });
  queue.add(early.pending);
  queue.takeUnsent(100);
  for (const { pending } of [late, other]) queue.add(pending);
  queue.expire(2_000);
  expect([early, late, other].map(({ outcomes }) => outcomes)).toEqual([
    [{ kind: "unknown" }],
    [{ kind: "unavailable" }],
    [],
  ]);
  // If the client resends both writes, they reach the log in order.
  for (const { pending } of [write(1, 1), write(1, 2)]) queue.add(pending);
  queue.resendAll();
  expect(sequences(queue.takeUnsent(100))).toEqual([1, 1, 2]);
});

test("a write that never left this node is certain not to have been applied", () => {
  const queue = new WriteQueue(limits, () => 0);
  const [sent, kept] = [write(1, 1), write(1, 2)];
  queue.add(sent.pending);
  queue.takeUnsent(100);
  queue.add(kept.pending);
  queue.expire(1_000);
  expect(sent.outcomes).toEqual([{ kind: "unknown" }]);
  expect(kept.outcomes).toEqual([{ kind: "unavailable" }]);
});

test("a repetition takes over the answer, and its deadline counts", () => {
  const queue = new WriteQueue(limits, () => 0);
  const [first, again] = [write(1, 1), write(1, 1, { deadlineAtMs: 5_000 })];
  queue.add(first.pending);
  queue.add(again.pending);
  queue.expire(1_000);
  expect(queue.size).toBe(1);
  applied(queue, 1, 1);
  expect(first.outcomes).toEqual([{ kind: "unknown" }]);
  expect(again.outcomes).toHaveLength(1);
});

test("writes that wait for their entry do not count as unsent", () => {
  const queue = new WriteQueue(limits, () => 0);
  queue.add(write(1, 1).pending);
  expect(queue.hasUnsent).toBe(true);
  queue.takeUnsent(100);
  expect(queue.hasUnsent).toBe(false);
  queue.resendAll();
  expect(queue.hasUnsent).toBe(true);
  applied(queue, 1, 1);
  expect(queue.hasUnsent).toBe(false);
});

test("a queue takes no more writes and bytes than it may", () => {
  const queue = new WriteQueue({ writesMax: 2, writeBytesMax: 1_000 }, () => 0);
  expect([1, 2, 3].map((sequence) => queue.add(write(1, sequence).pending))).toEqual([
    true,
    true,
    false,
  ]);
  const heavy = new WriteQueue({ writesMax: 10, writeBytesMax: 3 }, () => 0);
  expect([1, 2].map((sequence) => heavy.add(write(1, sequence).pending))).toEqual([true, false]);
  applied(heavy, 1, 1);
  expect(heavy.add(write(1, 2).pending)).toBe(true);
});

test("writes that would wait too long are refused at once", () => {
  let nowMs = 0;
  const limits = { writesMax: 100_000, writeBytesMax: 1e9, waitMaxMs: 500 };
  const client = tenants()("");
  const queue = new WriteQueue(limits, () => nowMs);
  let [shortestMs, longestMs] = [Infinity, 0];
  let [first, next, refused] = [1, 1, 0];
  const takenAtMs = new Map<number, number>();
  // Every millisecond, 30 writes arrive and 10 complete.
  for (; nowMs < 20_000; nowMs += 1) {
    for (let offered = 0; offered < 30; offered += 1) {
      if (queue.add(write(1, next, client).pending)) takenAtMs.set(next++, nowMs);
      else refused += 1;
    }
    for (let done = 0; done < 10 && first < next; done += 1, first += 1) {
      applied(queue, 1, first);
      if (nowMs < 2_000) continue;
      const waitedMs = nowMs - (takenAtMs.get(first) ?? 0);
      shortestMs = Math.min(shortestMs, waitedMs);
      longestMs = Math.max(longestMs, waitedMs);
    }
  }
  expect(longestMs).toBeLessThan(600);
  expect(shortestMs).toBeGreaterThan(400);
  expect(refused).toBeGreaterThan(350_000);
  expect(queue.retryAfterMs).toBeGreaterThan(200);
  expect(queue.retryAfterMs).toBeLessThan(300);
  // Sessions can still be opened and closed when the queue is full.
  while (queue.add(write(1, next, client).pending)) next += 1;
  expect(queue.add(write(0, 1).pending)).toBe(true);
  expect(queue.add(write(1, next, client).pending)).toBe(false);
});

test("sessions with few writes are admitted while others overload the queue", () => {
  let nowMs = 0;
  const limits = { writesMax: 100_000, writeBytesMax: 1e9, waitMaxMs: 500 };
  const client = tenants()("");
  const queue = new WriteQueue(limits, () => nowMs);
  const order: [session: number, sequence: number][] = [];
  const counts = { greedy: 1, modest: 1, refusedGreedy: 0, refusedModest: 0 };
  // Every millisecond, one session offers 30 writes, another offers 1, and 10 complete.
  for (; nowMs < 10_000; nowMs += 1) {
    for (let offered = 0; offered < 30; offered += 1) {
      if (queue.add(write(1, counts.greedy, client).pending)) order.push([1, counts.greedy++]);
      else counts.refusedGreedy += 1;
    }
    if (queue.add(write(2, counts.modest, client).pending)) order.push([2, counts.modest++]);
    else counts.refusedModest += 1;
    for (const [session, sequence] of order.splice(0, 10)) applied(queue, session, sequence);
  }
  expect(counts.refusedGreedy).toBeGreaterThan(100_000);
  expect(counts.refusedModest).toBe(0);
  expect(queue.size).toBeLessThan(10_000);
});

test("a burst is taken whole by a queue in which nothing had to wait", () => {
  let nowMs = 0;
  const limits = { writesMax: 100_000, writeBytesMax: 1e9, waitMaxMs: 500 };
  const client = tenants()("");
  const queue = new WriteQueue(limits, () => nowMs);
  for (let sequence = 1; sequence <= 3_000; sequence += 1, nowMs += 1) {
    queue.add(write(1, sequence).pending);
    if (sequence > 5) applied(queue, 1, sequence - 5);
  }
  const burst = Array.from({ length: 50_000 }, (_, at) =>
    queue.add(write(2, at + 1, client).pending),
  );
  expect(burst.every(Boolean)).toBe(true);
});

test("settled writes keep nothing of what they wrote", () => {
  const queue = new WriteQueue(limits, () => 0);
  const [done, open] = [write(1, 1).pending, write(1, 2).pending];
  for (const pending of [done, open]) queue.add(pending);
  applied(queue, 1, 1);
  expect([done, open].map(({ bytes }) => bytes.byteLength)).toEqual([0, 2]);
});

test("places stay right while thousands of writes come and go", () => {
  const queue = new WriteQueue({ writesMax: 100_000, writeBytesMax: 10_000_000 }, () => 0);
  const taken: number[] = [];
  for (let sequence = 1; sequence <= 10_000; sequence += 1) {
    queue.add(write(1, sequence).pending);
    if (sequence % 7 === 0) taken.push(...sequences(queue.takeUnsent(20)));
    const settled = taken[Math.floor(sequence / 3)];
    if (settled !== undefined) applied(queue, 1, settled);
  }
  while (queue.hasUnsent) taken.push(...sequences(queue.takeUnsent(20)));
  expect(taken).toEqual(Array.from({ length: 10_000 }, (_, place) => place + 1));
});

test.each([
  ["small writes", 10, 1],
  ["large writes", 100_000, 1],
  ["the writes of many hosts", 10, 300],
  ["large writes from many hosts", 1_000_000, 300],
])("a store that floods the queue with %s leaves room for a neighbour", (_, size, hosts) => {
  let [nowMs, next] = [0, 1];
  const queue = new WriteQueue({ writesMax: 65_536, writeBytesMax: 64 << 20 }, () => nowMs);
  queue.narrow(5_000_000, false);
  const [of, order, refused] = [tenants(), [] as number[], new Set<string>()];
  const offer = (store: string, host: number, bytes: Buffer): void => {
    const change = { ...of(store, `${host}`), bytes, repeatable: false };
    if (queue.add(write(0, next, change).pending)) order.push(next++);
    else refused.add(store);
  };
  const [own, small, large] = [Buffer.alloc(size), Buffer.alloc(10), Buffer.alloc(1_500_000)];
  for (; nowMs < 4_000; nowMs += 1) {
    for (let count = 0; count < 10; count += 1) offer("flood", (10 * nowMs + count) % hosts, own);
    if (nowMs % 10 === 0) offer("quiet", 0, small);
    if (nowMs === 3_000) offer("bulky", 0, large);
    for (const sequence of order.splice(0, 1)) applied(queue, 0, sequence);
  }
  expect([...refused]).toEqual(["flood"]);
  expect(queue.size).toBeLessThan(2_000);
  for (const sequence of order) applied(queue, 0, sequence);
  expect(of.ledger.sizeOf("writes")).toBe(0);
});

/** A write without a session that was sent for term 7, and that term 8 shows to be lost. */
function lostWrite(change: Partial<AcceptedWrite>, nowMs = 0) {
  const queue = new WriteQueue(limits, () => nowMs);
  const { pending, outcomes } = write(0, 1, { repeatable: false, ...change });
  queue.boundTerm = 7;
  queue.add(pending);
  queue.takeUnsent(100, 7);
  queue.resendAll();
  queue.resendLost(8);
  return { outcomes, resent: sequences(queue.takeUnsent(100, 8)) };
}

test("a lost write is sent again only for a client that still waits at this node", () => {
  const undone = { outcomes: [{ kind: "unavailable" }], resent: [] };
  let looks = 0;
  expect(lostWrite({ isDropped: () => false })).toEqual({ outcomes: [], resent: [1] });
  expect(lostWrite({ isDropped: () => (looks += 1) > 1 })).toEqual(undone);
  expect(lostWrite({ isForwarded: true })).toEqual(undone);
  expect(lostWrite({ deadlineAtMs: 5 }, 5)).toEqual(undone);
});

test("a write whose caller has left before it was sent is not sent, and holds up no other", () => {
  const queue = new WriteQueue(limits, () => 0);
  const left = write(0, 1, { repeatable: false, isDropped: () => true });
  queue.add(left.pending);
  queue.add(write(0, 2).pending);
  expect(sequences(queue.takeUnsent(100, 7))).toEqual([2]);
  expect(left.outcomes).toEqual([{ kind: "unavailable" }]);
});

test("a session's abandoned write is not sent again, and no later one overtakes it", () => {
  const queue = new WriteQueue(limits, () => 0);
  const abandoned = new Set<number>();
  const own = [1, 2, 3].map((it) => write(1, it, { isDropped: (at) => abandoned.has(at) }));
  for (const { pending } of [...own, write(2, 9)]) queue.add(pending);
  queue.takeUnsent(100, 7);
  abandoned.add(2);
  queue.resendAll();
  expect(sequences(queue.takeUnsent(100, 8))).toEqual([1, 9]);
  const unknown = [{ kind: "unknown" }];
  expect(own.map(({ outcomes }) => outcomes)).toEqual([[], unknown, unknown]);
});
