import { systemClock } from "@meridian/serving";
import { type FrameHandler, freeHolding } from "@meridian/transport";
import { type IWatchResponse, MeridianError, Watch, WatchResponse } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import { ForwardedWatch } from "../src/router/forwarded-watch.ts";

const empty = Buffer.alloc(0);

function opened() {
  let [heldBytes, member] = [0, undefined as FrameHandler<IWatchResponse> | undefined];
  const hold = (bytes = 0): number => (heldBytes = bytes);
  const memory = {
    ask: (bytes: number) => bytes < 250_000 && hold(bytes) > 0,
    hold,
    release: hold,
  };
  const stream = {
    bufferedBytes: 0,
    send: () => (stream.bufferedBytes += 100_000),
    close: vi.fn<() => void>(),
  };
  const route = {
    clusters: ["eu"],
    principal: { identities: [] },
    stream,
    flow: { answer: () => memory, hold: () => freeHolding },
    onEnd() {},
  };
  const directory = { zones: { policyOf: () => ({ consistency: "regional", home: "eu" }) } };
  const view = { node: { tree: {} }, directory, refusePassage() {} };
  const forwardWatch = (handler: FrameHandler<IWatchResponse>) => {
    member = handler;
    return { send() {}, close: (error: Error) => handler.onClose(error) };
  };
  const links = {
    clock: systemClock,
    others: {
      call: (_: string, attempt: (...all: object[]) => unknown) =>
        attempt({ whenUnfit: () => () => {} }, new AbortController()),
    },
    connectionTo: () => ({ channel: { forwardWatch }, release() {} }),
  };
  const watch = new ForwardedWatch(route as never, view as never, links as never);
  const deliver = (): number => (member?.onFrame(WatchResponse.decode(empty)), heldBytes);
  watch.open(Watch.decode(empty));
  const end = (error: Error) => member?.onClose(error);
  return { watch, stream, deliver, end, held: () => heldBytes };
}

test("unread events of a forwarded watch count as memory, and end it if there is none", () => {
  const { watch, stream, deliver, held } = opened();
  expect(deliver()).toBe(100_000);
  stream.bufferedBytes = 0;
  watch.onDrain();
  expect([held(), deliver(), deliver(), deliver()]).toEqual([0, 100_000, 200_000, 0]);
  expect(stream.close.mock.calls).toMatchObject([[{ code: "OVERLOADED" }]]);
});

test.each([
  ["REGION_UNAVAILABLE", "MOVED"],
  ["NOT_LEADER", "MOVED"],
  ["PERMISSION_DENIED", "PERMISSION_DENIED"],
] as const)("a member's end with %s is %s for the router", (code, expected) => {
  const { deliver, stream, end } = opened();
  deliver();
  end(new MeridianError(code, "ended"));
  expect(stream.close.mock.calls).toMatchObject([[{ code: expected }]]);
});
