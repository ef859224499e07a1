import { Ledger, type Resource } from "@meridian/transport";
import { expect, test } from "vitest";
import { settledStream } from "../../src/etcd/calls/settled-answers.ts";

/** A stream of a store, whose `write` stays unsettled until its result is called. */
function opened() {
  const [sent, endings]: [unknown[], unknown[]] = [[], []];
  let last: Promise<void> | undefined;
  const pipeline = { settlement: { isPending: true, wait: () => last } };
  const tree = { ownership: () => ({ zone: {} }) };
  const ledger = new Ledger({ nowMs: () => 0, defer: queueMicrotask });
  ledger.provide("output", () => 1024 * 1024);
  const flow = { hold: (it: Resource) => ledger.hold(() => ({ store: "/", caller: "" }), it) };
  const stream = settledStream({ pipeline, tree, root: "/" } as never, {
    caller: { flow, signal: new AbortController().signal } as never,
    send: (message) => sent.push(message) > 0,
    end: (error) => void endings.push(error?.message),
    listen: () => undefined,
  });
  const write = (): (() => Promise<void>) => {
    let settle = (): void => {};
    const own = (last = new Promise((resolve) => (settle = resolve)));
    return () => (settle(), own);
  };
  return { stream, sent, endings, write };
}

test("renewals behind a held one wait for no later write, and reveal none", async () => {
  const { stream, sent, write } = opened();
  const settle = write();
  stream.send({ header: { revision: 1 }, TTL: 5 });
  write();
  stream.send({ header: { revision: 2 }, TTL: 6 });
  expect(sent).toEqual([]);
  await settle();
  stream.send({ header: { revision: 2 }, TTL: 7 });
  expect(sent).toEqual([5, 6, 7].map((TTL) => ({ header: { revision: 1 }, TTL })));
});

test("a held stream reports a full buffer, and ends if its replies pile up", () => {
  const { stream, sent, endings, write } = opened();
  write();
  expect(stream.send({ events: [] })).toBe(false);
  for (let count = 0; count < 100_000 && endings.length === 0; count += 1)
    stream.send({ created: true });
  expect([sent, endings]).toEqual([[], [expect.stringContaining("too many requests")]]);
});
