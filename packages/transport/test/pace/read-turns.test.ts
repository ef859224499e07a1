import { expect, test } from "vitest";
import { BulkWork } from "../../src/pace/bulk-work.ts";
import { ReadTurns } from "../../src/grpc/input/read-turns.ts";
import { VirtualClock } from "../virtual-clock.ts";

/** A connection whose reading is switched on and off. */
class Connection {
  isRead = true;
  isWriting = false;
  signs = 0;
  stop = (): void => void (this.isRead = false);
  start = (): void => void (this.isRead = true);
}

function connected(count: number) {
  const clock = new VirtualClock();
  const bulk = new BulkWork(clock);
  const all = Array.from({ length: count }, () => {
    const connection = new Connection();
    const turns = new ReadTurns(connection, bulk, () => (connection.signs += 1), clock);
    return { connection, turns, arrived: (bytes: number) => turns.arrived(bytes, 200_000) };
  });
  const read = (): readonly boolean[] => all.map(({ connection }) => connection.isRead);
  return { bulk, clock, all, read };
}

test("beside interactive clients, large messages are read one at a time, in parts", () => {
  const { bulk, clock, all, read } = connected(3);
  bulk.noteInteractive({});
  for (const { arrived } of all) arrived(100_000);
  expect(read()).toEqual([false, false, false]);
  clock.advance(10);
  expect(read()).toEqual([true, false, false]);
  all[0]?.arrived(100_000);
  expect(read()).toEqual([false, false, false]);
  clock.advance(2);
  all[0]?.turns.arrived(100, 0);
  clock.advance(2);
  expect(read()).toEqual([true, true, false]);
});

test("a connection that waits for a slot reassures its streams twice a second", () => {
  const { clock, all } = connected(200);
  for (const { arrived } of all) arrived(100_000);
  clock.advance(3_000);
  expect([0, 199].map((at) => all[at]?.connection.signs)).toEqual([0, 6]);
});

test("a fifth large message waits until one is whole, or has a slow sender", () => {
  const { clock, all, read } = connected(6);
  for (const { arrived } of all) arrived(100_000);
  clock.advance(100);
  expect(read().slice(3)).toEqual([true, false, false]);
  all[0]?.turns.arrived(100, 0);
  clock.advance(0);
  expect(read().slice(3)).toEqual([true, true, false]);
  clock.advance(150);
  expect(read()).not.toContain(false);
});

test("a connection whose message ends while it waits for a slot is read again", () => {
  const { clock, all, read } = connected(5);
  for (const { arrived } of all) arrived(100_000);
  all[4]?.turns.arrived(0, 0);
  clock.advance(0);
  expect(read()).not.toContain(false);
});

test("however many senders stall, no large message waits for more than five seconds", () => {
  const { clock, all, read } = connected(200);
  for (const { arrived } of all) arrived(100_000);
  clock.advance(5_000);
  expect(read()).not.toContain(false);
});

test("beside interactive clients, new connections are read in turn, and all of them soon", () => {
  const { bulk, clock, all, read } = connected(250);
  bulk.noteInteractive({});
  for (const { turns } of all) turns.begin();
  clock.advance(0);
  expect(read().slice(0, 2)).toEqual([true, false]);
  clock.advance(200);
  bulk.noteInteractive({});
  clock.advance(100);
  expect(read()).not.toContain(false);
});

test("without interactive clients, large messages are read again in the next turn", () => {
  const { clock, all, read } = connected(3);
  for (const { arrived } of all) arrived(100_000);
  clock.advance(0);
  expect(read()).toEqual([true, true, true]);
});

test("a client that sends little is always read", () => {
  const { all, read } = connected(1);
  for (let part = 0; part < 3; part += 1) all[0]?.arrived(16_384);
  expect(read()).toEqual([true]);
});

test("a client that does not take its answers is read again once it does", () => {
  const { clock, all, read } = connected(1);
  const [first] = all;
  first!.connection.isWriting = true;
  first?.arrived(100_000);
  clock.advance(1_000);
  expect(read()).toEqual([false]);
  first!.connection.isWriting = false;
  clock.advance(20);
  expect(read()).toEqual([true]);
});
