import { expect, onTestFinished, test, vi } from "vitest";
import { Channels } from "../src/node/channels.ts";

test("a connection to a node that was suspected serves its streams, and takes no more", () => {
  const [channels, address] = [new Channels(undefined), "127.0.0.1:1"];
  onTestFinished(() => channels.close());
  const old = channels.connectionTo(address);
  const close = vi.spyOn(old.channel, "close");
  channels.suspicionsOf = () => 1;
  const fresh = channels.connectionTo(address);
  expect(fresh.channel).not.toBe(old.channel);
  expect(channels.connectionTo(address).channel).toBe(fresh.channel);
  expect([old.isStale?.(), fresh.isStale?.(), close.mock.calls.length]).toEqual([true, false, 0]);
  old.release();
  expect(close).toHaveBeenCalledOnce();
});

test("lone streams that have to share a connection share it within their lane", () => {
  const channels = new Channels(undefined);
  onTestFinished(() => channels.close());
  const lone = (lane: string) => channels.connectionTo("127.0.0.1:1", lane, true).channel;
  const flooded = new Set(Array.from({ length: 200 }, () => lone("jobs")));
  const quiet = lone("payments");
  expect([flooded.size, flooded.has(quiet), lone("jobs") === quiet]).toEqual([64, false, false]);
});
