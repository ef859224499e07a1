import type { WriteOutcome } from "@meridian/serving";
import type { Forward, ForwardAnswer } from "@meridian/transport";
import { expect, test } from "vitest";
import { firstEpochOf, ForwardInbox, type Intake } from "../../src/forwarding/forward-inbox.ts";
import { ForwardOutbox } from "../../src/forwarding/forward-outbox.ts";
import { AcceptedWrite, WriteQueue } from "../../src/forwarding/write-queue.ts";

const term = 3;

/** A member's write queue and a leader's log. The test delivers every message between them. */
class Pair {
  readonly queue: WriteQueue = new WriteQueue(
    { writesMax: 100_000, writeBytesMax: 1_000_000_000 },
    () => 0,
  );
  readonly outbox: ForwardOutbox = new ForwardOutbox(this.queue);
  inbox: ForwardInbox = new ForwardInbox();
  readonly log: number[] = [];
  readonly outcomes: Map<number, WriteOutcome> = new Map();
  intake: Intake = "accepted";
  nowMs = 0;

  constructor() {
    this.outbox.restart(term);
  }

  /** Queues a write large enough to fill a whole forward. Writes in session 0 cannot be retried. */
  write(number: number, session: number = 1, deadlineAtMs: number = Infinity): void {
    const bytes = Buffer.alloc(600_000);
    bytes.writeUInt32BE(number);
    const done = (outcome: WriteOutcome): unknown => this.outcomes.set(number, outcome);
    const repeatable = session !== 0;
    const offered = { session, sequence: number, bytes, deadlineAtMs, repeatable, done };
    this.queue.add(new AcceptedWrite(offered));
  }

  /** Returns all the forwards that the member is ready to send. */
  forwards(): Forward[] {
    const forwards: Forward[] = [];
    for (let next = this.outbox.next(this.nowMs); next; next = this.outbox.next(this.nowMs)) {
      forwards.push(next);
    }
    return forwards;
  }

  /** Delivers a forward to the leader. */
  offer(forward: Forward, leaderTerm: number = term): ForwardAnswer {
    return this.inbox.offer("member", forward, leaderTerm, (commands) => {
      if (this.intake === "accepted") {
        for (const command of commands) this.log.push(Buffer.from(command).readUInt32BE());
      }
      return this.intake;
    });
  }

  answer(answer: ForwardAnswer): void {
    this.outbox.answer(answer, this.nowMs);
  }

  /** Exchanges messages until neither side has any left to send. */
  talk(): void {
    for (let round = 0; round < 100; round += 1) {
      this.nowMs += 100;
      const forwards = this.forwards();
      if (forwards.length === 0) return;
      const answers = forwards.map((forward) => this.offer(forward));
      for (const answer of answers) this.answer(answer);
    }
    throw new Error("they never come to an end");
  }
}

test("the leader takes the forwards of a member in the order of their arrival", () => {
  const pair = new Pair();
  for (const number of [1, 2, 3]) pair.write(number);
  pair.talk();
  expect(pair.log).toEqual([1, 2, 3]);
});

test("after a refusal nothing overtakes the refused writes", () => {
  const pair = new Pair();
  for (const number of [1, 2, 3]) pair.write(number);
  const [first, second, third] = pair.forwards();
  if (first === undefined || second === undefined || third === undefined) throw new Error("three");
  const answers = [pair.offer(first)];
  pair.intake = "overloaded";
  answers.push(pair.offer(second));
  pair.intake = "accepted";
  answers.push(pair.offer(third));
  for (const answer of answers) pair.answer(answer);
  expect(pair.log).toEqual([1]);
  pair.talk();
  expect(pair.log).toEqual([1, 2, 3]);
});

test("writes behind a refused forward go out again although those in it have ended", () => {
  const pair = new Pair();
  pair.write(1, 1, 50);
  pair.write(2, 2);
  const [first, second] = pair.forwards();
  if (first === undefined || second === undefined) throw new Error("two");
  pair.intake = "overloaded";
  const answers = [pair.offer(first), pair.offer(second)];
  pair.intake = "accepted";
  pair.queue.expire(50);
  for (const answer of answers) pair.answer(answer);
  pair.talk();
  expect(pair.log).toEqual([2]);
});

test("when the answer to a refused forward is lost, the next refusal takes everything back", () => {
  const pair = new Pair();
  for (const number of [1, 2]) pair.write(number);
  const [first, second] = pair.forwards();
  if (first === undefined || second === undefined) throw new Error("two");
  pair.intake = "overloaded";
  pair.offer(first);
  pair.intake = "accepted";
  pair.answer(pair.offer(second));
  pair.talk();
  expect(pair.log).toEqual([1, 2]);
});

test("a write without a session whose answer may be lost is never sent twice", () => {
  const pair = new Pair();
  pair.write(1, 0);
  pair.write(2, 0);
  const [first, second] = pair.forwards();
  if (first === undefined || second === undefined) throw new Error("two");
  pair.offer(first);
  pair.intake = "overloaded";
  pair.answer(pair.offer(second));
  pair.intake = "accepted";
  pair.talk();
  expect(pair.log).toEqual([1, 2]);
  expect(pair.outcomes.get(1)).toEqual({ kind: "unknown" });
  expect(pair.outcomes.has(2)).toBe(false);
});

test("after answers were lost, the last one stands for all", () => {
  const pair = new Pair();
  for (let number = 1; number <= 200; number += 1) pair.write(number);
  for (const forward of pair.forwards()) pair.offer(forward);
  expect(pair.forwards()).toEqual([]);
  const last = pair.inbox.lastAnswer("member");
  if (last === undefined) throw new Error("it was answered");
  for (let times = 0; times < 2; times += 1) pair.answer(last);
  pair.talk();
  expect(pair.log).toEqual(Array.from({ length: 200 }, (_, place) => place + 1));
});

test("a member continues when a leader of an earlier release repeats no answer", () => {
  const pair = new Pair();
  for (let number = 1; number <= 200; number += 1) pair.write(number);
  for (const forward of pair.forwards()) pair.offer(forward);
  pair.nowMs += 61_000;
  pair.talk();
  expect([...new Set(pair.log)]).toEqual(Array.from({ length: 200 }, (_, place) => place + 1));
});

test("accepted writes are not sent again in the leader's term, but all of them in the next", () => {
  const pair = new Pair();
  for (const number of [1, 2, 3]) pair.write(number);
  const [first] = pair.forwards();
  if (first === undefined) throw new Error("three");
  pair.answer(pair.offer(first));
  pair.outbox.resume();
  pair.talk();
  expect(pair.log).toEqual([1, 2, 3]);
  pair.outbox.restart(term + 1);
  expect(pair.forwards()).toHaveLength(3);
});

test("what is on its way is not sent again, however slowly earlier forwards arrive", () => {
  const pair = new Pair();
  for (let number = 1; number <= 10; number += 1) pair.write(number);
  const sent = pair.forwards();
  for (const forward of sent) {
    pair.nowMs += 15_000;
    expect(pair.forwards()).toEqual([]);
    pair.answer(pair.offer(forward));
  }
  expect(pair.log).toHaveLength(10);
});

test("a member waits before it asks a leader that refuses again", () => {
  const pair = new Pair();
  pair.write(1);
  pair.intake = "refused";
  const [first] = pair.forwards();
  if (first === undefined) throw new Error("one");
  pair.answer(pair.offer(first));
  expect(pair.forwards()).toEqual([]);
  pair.nowMs += 20;
  expect(pair.forwards()).toHaveLength(1);
});

test("a new leader is asked at once", () => {
  const pair = new Pair();
  pair.write(1);
  pair.intake = "refused";
  const [first] = pair.forwards();
  if (first === undefined) throw new Error("one");
  pair.answer(pair.offer(first));
  pair.outbox.restart(term + 1);
  expect(pair.forwards()).toHaveLength(1);
});

test("a forward of an earlier term is not taken, however late it comes", () => {
  const pair = new Pair();
  pair.write(1);
  const [late] = pair.forwards();
  if (late === undefined) throw new Error("one");
  expect(pair.offer(late, term + 2)).toMatchObject({ accepted: false });
  expect(pair.log).toEqual([]);
});

test("a member that started again is heard although the leader knows later epochs of it", () => {
  const pair = new Pair();
  for (let round = 0; round < 5; round += 1) pair.outbox.restart(term);
  pair.write(1);
  pair.talk();
  const reborn = new Pair();
  reborn.inbox = pair.inbox;
  reborn.write(2);
  reborn.talk();
  expect(reborn.log).toEqual([2]);
});

test("an epoch that the leader has begun ends with its term", () => {
  const pair = new Pair();
  for (const number of [1, 2]) pair.write(number);
  pair.forwards().forEach((forward, at) => pair.offer(forward, term + at));
  expect(pair.log).toEqual([1]);
});

test("forwarding goes on in a later term whose epochs are lower", () => {
  // A member that restored two seconds later has raised the term.
  const [before, after] = [1_903_999_999_000_001, 1_904_000_001_000_001];
  expect(firstEpochOf(after)).toBeLessThan(firstEpochOf(before));
  const pair = new Pair();
  pair.outbox.restart(before);
  pair.write(1);
  const [stale] = pair.forwards();
  if (stale === undefined) throw new Error("one");
  pair.outbox.restart(after);
  pair.answer(pair.offer(stale, after));
  for (const forward of pair.forwards()) pair.answer(pair.offer(forward, after));
  pair.answer(pair.offer(stale, after));
  pair.nowMs += 100;
  pair.write(2);
  for (const forward of pair.forwards()) pair.answer(pair.offer(forward, after));
  expect(pair.log).toEqual([1, 2]);
});
