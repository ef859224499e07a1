import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Outbox } from "../../src/connection/outbox.ts";
import { PendingRequest } from "../../src/connection/pending-request.ts";
import { draftRequest } from "../../src/operations/request.ts";

function pending(dataBytes = 0): PendingRequest {
  const request = draftRequest();
  request.set = { path: "/a", data: new Uint8Array(dataBytes), version: undefined };
  return new PendingRequest({
    request,
    isWrite: true,
    deadlineAtMs: 0,
    isFinal: true,
    origins: [],
    settle: () => undefined,
  });
}

const event = fc.constantFrom("add", "send", "answer", "refuse", "retry", "rewind", "finish");

test("whatever happens to links and answers, the oldest open request is sent next", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(event, fc.nat(20)), { minLength: 30, maxLength: 80 }),
      (events) => {
        const outbox = new Outbox(() => 0);
        const open: PendingRequest[] = [];
        const inflight: PendingRequest[] = [];
        const resent: [readonly PendingRequest[], readonly PendingRequest[]][] = [];
        const answered: [PendingRequest | undefined, PendingRequest][] = [];
        let id = 0;
        for (const [what, pick] of events) {
          const sent = inflight[pick % Math.max(1, inflight.length)];
          if (what === "add") {
            const added = pending();
            outbox.add(added);
            outbox.wait(added);
            open.push(added);
          } else if (what === "send") {
            for (const each of outbox.takeWaiting(3)) {
              each.id = id += 1;
              outbox.sent(each);
              inflight.push(each);
            }
          } else if (what === "rewind") {
            outbox.rewind();
            inflight.length = 0;
            resent.push([outbox.takeWaiting(Infinity), [...open]]);
            for (const each of open) outbox.wait(each);
          } else if (what === "retry") {
            outbox.retryRefused();
          } else if (sent !== undefined) {
            inflight.splice(inflight.indexOf(sent), 1);
            answered.push([outbox.answered(sent.id), sent]);
            if (what === "refuse") outbox.refused(sent);
            else {
              outbox.finish(sent);
              open.splice(open.indexOf(sent), 1);
            }
          }
          expect(outbox.count).toBe(open.length);
          expect(outbox.all()).toEqual(open);
          expect(outbox.isIdle).toBe(inflight.length === 0);
        }
        for (const [found, expected] of resent) expect(found).toEqual(expected);
        for (const [found, expected] of answered) expect(found).toBe(expected);
      },
    ),
  );
});

test("what is done with neither counts nor is sent", () => {
  const outbox = new Outbox(() => 0);
  const [first, second] = [pending(), pending()];
  for (const each of [first, second]) {
    outbox.add(each);
    outbox.wait(each);
  }
  outbox.finish(first);
  outbox.finish(first);
  expect([outbox.count, outbox.bytes]).toEqual([1, second.bytes]);
  expect(outbox.takeWaiting(Infinity)).toEqual([second]);
});

test("what is given up takes nothing else along that has its number on another link", () => {
  const outbox = new Outbox(() => 0);
  const [first, second] = [pending(), pending()];
  for (const each of [first, second]) outbox.add(each);
  first.id = 1;
  outbox.sent(first);
  // The link is lost, and ids restart on the next one.
  outbox.rewind();
  second.id = 1;
  outbox.sent(second);
  outbox.finish(first);
  expect(outbox.inflight).toBe(1);
  expect(outbox.answered(1)).toBe(second);
});

/** Creates an outbox with queued requests of these sizes, and functions to send them. */
function sending(sizes: readonly number[]) {
  let nowMs = 0;
  const outbox = new Outbox(() => nowMs);
  const all = sizes.map((bytes) => pending(bytes));
  for (const each of all) {
    outbox.add(each);
    outbox.wait(each);
  }
  /** Sends all requests that may be sent, and returns their count. */
  const send = (): number => {
    const taken = outbox.takeWaiting(Infinity);
    for (const each of taken) {
      each.id = 10 * (all.indexOf(each) + 1);
      each.sentAtMs = nowMs;
      outbox.sent(each);
    }
    return taken.length;
  };
  /** Simulates the node's delayed reply to a ping that was sent after the given request. */
  const arrive = (request: number, afterMs: number): void => {
    nowMs += afterMs;
    outbox.answered(10 * request + 1);
  };
  return { outbox, send, arrive };
}

test("large requests wait for those on their way, and what follows waits behind them", () => {
  const { outbox, send, arrive } = sending([600_000, 10, 600_000, 10, 600_000, 10]);
  expect([send(), send()]).toEqual([2, 0]);
  arrive(2, 100);
  expect([send(), outbox.isFull, send()]).toEqual([1, true, 0]);
  outbox.answered(20);
  expect(send()).toBe(0);
  outbox.answered(10);
  expect([send(), send()]).toEqual([2, 0]);
  // On a new link, sending starts over in the original order.
  outbox.rewind();
  expect(send()).toBe(2);
  arrive(3, 100);
  expect(send()).toBe(1);
  for (const id of [30, 40, 50]) outbox.answered(id);
  expect([send(), outbox.isFull]).toEqual([1, false]);
});

test("on a slow link one large request leaves at a time, and small ones follow at once", () => {
  const { outbox, send, arrive } = sending([100_000, 100_000, 100_000]);
  expect([send(), send()]).toEqual([1, 0]);
  arrive(1, 4_000);
  expect(send()).toBe(1);
  arrive(1, 1_000);
  expect(send()).toBe(0);
  arrive(2, 3_000);
  expect(send()).toBe(1);
  expect(outbox.isFull).toBe(false);
});

test("before the welcome nothing large leaves, and nothing overtakes it", () => {
  const outbox = new Outbox(() => 0);
  const all = [10, 600_000, 10].map((bytes) => pending(bytes));
  for (const each of all) {
    outbox.add(each);
    outbox.wait(each);
  }
  expect(outbox.takeWaiting(Infinity, false)).toEqual(all.slice(0, 1));
  expect(outbox.takeWaiting(Infinity, false)).toEqual([]);
  expect(outbox.takeWaiting(Infinity)).toEqual(all.slice(1));
});

test("MOVED is acknowledged only after the writes that were queued behind it", () => {
  const outbox = new Outbox(() => 0);
  const [refused, queued, later] = [1, 2, 3].map((sequence) => {
    return { sequence, bytes: 1, isWrite: true, isFinished: false } as PendingRequest;
  }) as [PendingRequest, PendingRequest, PendingRequest];
  outbox.add(refused);
  outbox.add(queued);
  outbox.wait(queued);
  outbox.finish(refused);
  outbox.moved(refused);
  outbox.add(later);
  outbox.wait(later);
  expect(outbox.acknowledged(1)).toBe(0);
  outbox.finish(queued);
  expect(outbox.acknowledged(2)).toBe(2);
});
