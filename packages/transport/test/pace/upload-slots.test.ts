import { expect, test } from "vitest";
import { UploadSlots } from "../../src/pace/upload-slots.ts";
import { VirtualClock } from "../virtual-clock.ts";

/** Clients that each write one value, and when their writes enter the log. */
function written(options: { clients: number; bytes: number; logMs: number; isShared: boolean }) {
  const clock = new VirtualClock();
  const slots = new UploadSlots(clock, () => options.isShared);
  const atMs: number[] = [];
  for (let client = 0; client < options.clients; client += 1) {
    const whole = (): void => {
      // As a connection does: the slot is free before its message is decoded.
      slot.release();
      atMs.push(clock.nowMs());
      const answer = slots.noteWrite(options.bytes);
      if (answer !== undefined && options.logMs < Infinity) clock.after(options.logMs, answer);
    };
    const slot = slots.take({ begin: () => clock.after(1, whole) });
  }
  clock.advance(10_000);
  return atMs;
}

test("alone, large writes follow each other without a pause", () => {
  const atMs = written({ clients: 8, bytes: 1e6, logMs: 20, isShared: false });
  expect(atMs).toEqual([1, 1, 1, 1, 2, 2, 2, 2]);
});

test("beside other clients, the log is free for twice as long as a large write took", () => {
  expect(written({ clients: 3, bytes: 1e6, logMs: 20, isShared: true })).toEqual([1, 62, 123]);
});

test("writes of medium size pause for their bytes, and not for a distant quorum", () => {
  expect(written({ clients: 3, bytes: 1e5, logMs: 150, isShared: true })).toEqual([1, 6, 11]);
});

test("a write that is never answered holds up the next for half a second", () => {
  const atMs = written({ clients: 2, bytes: 1e6, logMs: Infinity, isShared: true });
  expect(atMs).toEqual([1, 502]);
});

test("a long queue stops yielding before the deadlines of its clients", () => {
  const atMs = written({ clients: 500, bytes: 1e6, logMs: 20, isShared: true });
  expect(atMs).toHaveLength(500);
  expect(atMs.filter((ms) => ms < 3_500)).toHaveLength(58);
  expect(atMs.at(-1)).toBeLessThan(4_000);
});

test("a client whose session is at risk ends the pause for all", () => {
  const clock = new VirtualClock();
  const slots = new UploadSlots(clock, () => true);
  slots.noteWrite(1e6);
  const all = [0, 1, 2].map(() => slots.take({ begin: () => undefined }));
  clock.advance(100);
  expect(all.map(({ isAwaited }) => isAwaited)).toEqual([true, true, true]);
  slots.hurry();
  clock.advance(0);
  expect(all.map(({ isAwaited }) => isAwaited)).toEqual([false, false, false]);
});
