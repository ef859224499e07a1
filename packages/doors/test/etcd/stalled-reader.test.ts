import { systemClock } from "@meridian/serving";
import { expect, onTestFinished, test, vi } from "vitest";
import { sendAll } from "../../src/etcd/kv/range-stream.ts";
import type { StreamCall, StreamListener } from "../../src/etcd/server/call.ts";

test("a slow reader keeps its stream, and one that stops gives its place up", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [end, release] = [vi.fn<(error?: Error) => void>(), vi.fn<() => void>()];
  let client: StreamListener<object> | undefined;
  const call = { send: () => false, end, listen: (it: typeof client) => (client = it) };
  async function* endless() {
    try {
      for (;;) yield await Promise.resolve({});
    } finally {
      release();
    }
  }
  sendAll(call as unknown as StreamCall<object, object>, endless, {
    clock: systemClock,
    forMs: 1_000,
  });
  client?.onMessage({});
  for (let count = 0; count < 3; count += 1) {
    await vi.advanceTimersByTimeAsync(900);
    client?.onDrain?.();
  }
  expect(end).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1_100);
  expect(release).toHaveBeenCalledOnce();
  expect(String(end.mock.calls[0]?.[0])).toContain("stopped reading");
});
