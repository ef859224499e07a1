import type { FrameHandler } from "@meridian/transport";
import type { IChangeFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import { Follower } from "../../src/changes/follower.ts";
import { ChannelPool, type ClientChannel } from "../../src/connection/channel.ts";
import { VirtualRuntime } from "../fakes/virtual-runtime.ts";

const place = { node: "n", region: "r", cluster: "r", role: "regional-voter", address: "n" };

/** Creates a follower of one member, and records the streams that it opens, newest last. */
function scene() {
  const runtime = new VirtualRuntime();
  const opened: FrameHandler<IChangeFrame>[] = [];
  const channel = {
    follow: (handler: FrameHandler<IChangeFrame>) => {
      opened.push(handler);
      return { bufferedBytes: 0, send: () => undefined, close: () => undefined };
    },
    close: () => undefined,
  } as unknown as ClientChannel;
  const pool = new ChannelPool(
    () => channel,
    runtime,
    () => [],
  );
  const silences: number[] = [];
  const ignore = (): void => undefined;
  const follower = new Follower({
    runtime,
    pool,
    consumer: "test",
    region: "r",
    cluster: "r",
    prefixes: [],
    ownOnly: false,
    windowBytes: 1_000,
    candidates: () => [place],
    refreshTopology: ignore,
    events: {
      from: () => ({ cluster: "r", incarnation: 1, index: 1 }),
      onOpened: () => "read",
      onSeed: ignore,
      onTransactions: ignore,
      onBookmark: ignore,
      onSilence: (silentMs) => silences.push(silentMs),
      onRefused: ignore,
    },
  });
  follower.start();
  return { runtime, opened, silences, pooled: pool.to("n") };
}

test("a member whose large change arrives in parts is not silent", async () => {
  const { runtime, opened, silences, pooled } = scene();
  for (let part = 0; part < 20; part += 1) {
    await runtime.run(1_000);
    opened[0]?.onPart?.();
  }
  expect(opened).toHaveLength(1);
  expect(silences).toEqual([]);
  // Sessions on the same connection wait behind the change.
  expect(pooled.transfers.heldUpUntilMs(0, 0)).toBe(runtime.nowMs());
  await runtime.run(8_000);
  expect(opened.length).toBeGreaterThan(1);
});

test("nor is one whose changes wait behind the large answer to a session", async () => {
  const { runtime, opened, pooled } = scene();
  for (let part = 0; part < 20; part += 1) {
    await runtime.run(1_000);
    pooled.transfers.moved(runtime.nowMs());
  }
  expect(opened).toHaveLength(1);
  await runtime.run(8_000);
  expect(opened.length).toBeGreaterThan(1);
});

test("silence is counted across connections, until a member sends something", async () => {
  const { runtime, opened, silences } = scene();
  await runtime.run(13_500);
  expect(opened.length).toBeGreaterThan(1);
  expect(silences.at(-1)).toBe(12_000);
  opened.at(-1)?.onPart?.();
  await runtime.run(2_000);
  expect(silences.slice(-2)).toEqual([12_000, 1_000]);
});
