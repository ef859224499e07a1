import type { IClientFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import { AdmissionController } from "../../src/admission/admission-controller.ts";
import { admissionLimits } from "../../src/admission/admission-limits.ts";
import { SessionInput } from "../../src/sessions/session-input.ts";
import { VirtualClock } from "../harness/index.ts";

const frameOf = (request: object) =>
  ({ requests: [{ after: [], ...request }] }) as unknown as IClientFrame;

/** Sets up a stream's input on a node whose memory is in use by another client. */
function scene() {
  const time = new VirtualClock();
  const clock = {
    nowMs: () => time.nowMs(),
    after: (ms: number, run: () => void) => time.after(ms, run),
    defer: (run: () => void) => void time.after(0, run),
  };
  const admission = new AdmissionController(clock, admissionLimits({ inFlightBytes: 1 }));
  const flow = (address: string) => admission.flow({ address, identities: [] });
  const taken = flow("a:1").reserve(1_000_000, () => undefined);
  const seen = { started: [] as number[], isHeld: false };
  const input = new SessionInput(flow("b:1"), {
    holdInput: (isHeld) => (seen.isHeld = isHeld),
    start: (_, requests) => seen.started.push(...requests.map(({ id }) => id)),
    farewell: () => undefined,
    afterWrites: (run) => run(),
  });
  input.open();
  return { time, taken, seen, input };
}

test("a heartbeat passes a write that waits for memory, and other requests do not", async () => {
  const { time, taken, seen, input } = scene();
  input.onPart(20_000);
  input.add(frameOf({ id: 1, set: {} }), 20_000);
  input.add(frameOf({ id: 2, get: {} }), 10);
  input.add(frameOf({ id: 3, ping: {} }), 10);
  expect(seen).toEqual({ started: [3], isHeld: false });
  taken.release();
  await time.run(1);
  expect(seen.started).toEqual([3, 1, 2]);
});

test("a frame beyond the stream's window is read once there is memory for it", async () => {
  const { time, taken, seen, input } = scene();
  input.onPart(1_000_000);
  expect(seen.isHeld).toBe(true);
  taken.release();
  await time.run(1);
  expect(seen.isHeld).toBe(false);
});
