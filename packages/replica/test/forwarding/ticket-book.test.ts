import { ticketBase } from "@meridian/serving";
import { NodeClock, VirtualClock } from "@meridian/serving/harness";
import type { Applied, Command } from "@meridian/tree";
import { expect, test } from "vitest";
import { TicketBook } from "../../src/forwarding/ticket-book.ts";

const ticket = { number: ticketBase + 1, incarnation: 1, term: 7, index: 10, isApplied: false };

/** The book of a member that started at `startIndex`, and has applied an entry of term 7. */
function open({ startIndex = 10, witness = false } = {}) {
  const time = new VirtualClock();
  const book = new TicketBook(
    { clock: new NodeClock(time, 0), incarnation: 1, witness },
    startIndex,
  );
  book.reached(7, startIndex);
  const apply = ({ sequence = ticket.number, index = 11, kind = "done", bytes = 10 } = {}) => {
    const applied = { index, result: { kind }, transactions: [] } as unknown as Applied;
    book.applied({ session: 0, sequence } as Command, applied, bytes);
    return applied;
  };
  const pass = (ms: number): void => (time.jump(ms), book.sweep());
  return { book, apply, pass };
}

test("a question waits for a write that a later leader commits", async () => {
  const { book, apply, pass } = open();
  const fate = book.fateOf(ticket);
  pass(1_000);
  const applied = apply();
  book.reached(8, 10_000);
  expect([await fate, book.resultOf(ticket)]).toEqual(["applied", applied]);
});

test("a write is lost only once a later term is applied", async () => {
  const { book, pass } = open();
  const early = book.fateOf(ticket);
  pass(3_000);
  const late = book.fateOf(ticket);
  book.reached(8, 10_000);
  expect([await early, await late]).toEqual(["unknown", "lost"]);
});

test("a voided write is lost once the entries that could hold it are applied", async () => {
  const { book, apply } = open();
  const fates = [0, 1].map((at) => book.fateOf({ ...ticket, number: ticket.number + at }, 12));
  book.reached(7, 11);
  apply({ index: 12 });
  book.reached(7, 12);
  expect(await Promise.all(fates)).toEqual(["applied", "lost"]);
});

test("a write that the tree refused may be sent again", async () => {
  const { book, apply } = open();
  apply({ kind: "failed" });
  book.reached(8, 10_000);
  expect(await book.fateOf(ticket)).toBe("lost");
});

const gaps: Record<string, (parts: ReturnType<typeof open>) => unknown> = {
  "an eviction by age": ({ apply, pass }) => (apply(), pass(15_000)),
  "an eviction by size": ({ apply }) => {
    for (let at = 0; at < 5_000; at += 1) apply({ bytes: 3_000, sequence: ticket.number + at });
  },
  "a snapshot": ({ book }) => book.skipped(11),
};

test.for(Object.entries(gaps))("%s leaves only earlier tickets unknown", async ([, forget]) => {
  const parts = open();
  forget(parts);
  parts.book.reached(8, 10_000);
  expect(parts.book.resultOf(ticket)).toBeUndefined();
  expect(await parts.book.fateOf(ticket)).toBe("unknown");
  expect(await parts.book.fateOf({ ...ticket, index: 11 })).toBe("lost");
});

test.each([
  ["a member that started after the ticket", { startIndex: 11 }, 1],
  ["a member of another incarnation", {}, 2],
  ["a witness", { witness: true }, 1],
])("%s cannot tell a write's fate", async (_, member, incarnation) => {
  const { book } = open(member);
  book.reached(8, 10_000);
  expect(await book.fateOf({ ...ticket, incarnation })).toBe("unknown");
});

test("one store's large writes push out their own results, and not a neighbour's", async () => {
  const { book, apply } = open();
  const small = apply();
  for (let at = 1; at <= 1_000; at += 1)
    apply({ bytes: 1_000_000, sequence: ticket.number + at, index: 11 + at });
  book.reached(8, 10_000);
  const fates = [0, 1, 1_000, 1_001].map((at) =>
    book.fateOf({ ...ticket, number: ticket.number + at }),
  );
  expect(await Promise.all(fates)).toEqual(["applied", "unknown", "applied", "lost"]);
  expect(book.resultOf(ticket)).toBe(small);
});
