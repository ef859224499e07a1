import { encodeCommand, ticketBase } from "@meridian/serving";
import { expect, test } from "vitest";
import { VoidedTickets } from "../../src/forwarding/voided-tickets.ts";

function commandOf(sequence: number, session: number = 0): Uint8Array {
  const operation = { kind: "delete", path: "/a", version: -1 } as const;
  return encodeCommand({
    session,
    sequence,
    acknowledged: 0,
    timeMs: 1,
    identities: [],
    operation,
  });
}

test.each([ticketBase + 2, 2 ** 53 - 2])("only the write with ticket %i is voided", (number) => {
  const voided = new VoidedTickets();
  voided.add(number, 7);
  const others = [number - 1, number + 1, 0].map((sequence) => commandOf(sequence));
  expect(voided.has(commandOf(number))).toBe(true);
  expect([...others, commandOf(number, number)].some((it) => voided.has(it))).toBe(false);
});

test("a full set voids no further ticket and forgets none, until the term ends", () => {
  const voided = new VoidedTickets();
  let number = ticketBase + 1;
  while (voided.add(number, 7)) number += 1;
  expect([voided.add(ticketBase + 1, 7), voided.has(commandOf(number))]).toEqual([true, false]);
  voided.reached(7);
  expect(voided.has(commandOf(ticketBase + 1))).toBe(true);
  voided.reached(8);
  expect([voided.isEmpty, voided.add(number, 8)]).toEqual([true, true]);
});
