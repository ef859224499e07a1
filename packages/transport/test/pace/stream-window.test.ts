import { expect, test } from "vitest";
import { StreamWindow } from "../../src/grpc/input/stream-window.ts";
import { VirtualClock } from "../virtual-clock.ts";

const kibibyte = 1024;

function connected(count: number) {
  const clock = new VirtualClock();
  const senders = new Set<StreamWindow>();
  const all = Array.from({ length: count }, () => {
    const announced: number[] = [];
    const session = {
      destroyed: false,
      pendingSettingsAck: false,
      settings: ({ initialWindowSize = 0 }) => void announced.push(initialWindowSize / kibibyte),
    };
    return { announced, session, window: new StreamWindow(session, senders, clock) };
  });
  return { clock, senders, all, first: all[0]! };
}

test("a client has a wide window while it sends much, and a narrow one afterwards", () => {
  const { clock, senders, first } = connected(1);
  first.window.arrived(1_000);
  expect(first.announced).toEqual([]);
  for (let second = 0; second < 10; second += 1) {
    first.window.arrived(100_000);
    clock.advance(1_000);
  }
  expect(first.announced).toEqual([4_096]);
  clock.advance(4_000);
  expect(first.announced).toEqual([4_096, 64]);
  expect(senders.size).toBe(0);
});

test("clients that send much divide eight mebibytes", () => {
  const { all } = connected(32);
  for (let round = 0; round < 2; round += 1) for (const { window } of all) window.arrived(100_000);
  expect(new Set(all.map(({ announced }) => announced.at(-1)))).toEqual(new Set([256]));
});

test("a window changes only when the client has acknowledged the one before", () => {
  const { clock, first } = connected(1);
  first.window.arrived(100_000);
  first.session.pendingSettingsAck = true;
  clock.advance(60_000);
  expect(first.announced).toEqual([4_096]);
  first.session.pendingSettingsAck = false;
  clock.advance(2_000);
  expect(first.announced).toEqual([4_096, 64]);
});

test("a member keeps the widest window, and takes nothing from clients", () => {
  const { clock, senders, first } = connected(1);
  first.window.widenForGood();
  first.window.arrived(100_000);
  clock.advance(60_000);
  expect(first.announced).toEqual([16_384]);
  expect(senders.size).toBe(0);
});
