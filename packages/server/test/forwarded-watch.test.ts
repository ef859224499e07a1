import { systemClock } from "@meridian/serving";
import type { FrameHandler } from "@meridian/transport";
import { type IWatchResponse, Watch, WatchResponse } from "@meridian/wire";
import { expect, test, vi } from "vitest";
import { ForwardedWatch } from "../src/router/forwarded-watch.ts";

const empty = Buffer.alloc(0);

test("unread events of a forwarded watch count as memory, and end it if there is none", () => {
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
    flow: { answer: () => memory },
    onEnd() {},
  };
  const directory = { zones: { policyOf: () => ({ consistency: "regional", home: "eu" }) } };
  const view = { node: { tree: {} }, directory, refusePassage() {} };
  const forwardWatch = (handler: FrameHandler<IWatchResponse>) => {
    member = handler;
    return { send() {}, close: (error: Error) => handler.onClose(error) };
  };
  const ways = {
    clock: systemClock,
    others: {
      call: (_: string, attempt: (...all: object[]) => unknown) =>
        attempt({}, new AbortController()),
    },
    lineTo: () => ({ channel: { forwardWatch }, release() {} }),
  };
  const watch = new ForwardedWatch(route as never, view as never, ways as never);
  const deliver = (): number => (member?.onFrame(WatchResponse.decode(empty)), heldBytes);
  watch.open(Watch.decode(empty));

  expect(deliver()).toBe(100_000);
  stream.bufferedBytes = 0;
  watch.onDrain();
  expect([heldBytes, deliver(), deliver(), deliver()]).toEqual([0, 100_000, 200_000, 0]);
  expect(stream.close.mock.calls).toMatchObject([[{ code: "OVERLOADED" }]]);
});
