import { systemClock } from "@meridian/serving";
import type { WatchStream } from "@meridian/transport";
import { type IWatchResponse, MeridianError, Watch } from "@meridian/wire";
import { expect, test } from "vitest";
import { Marks } from "@meridian/client/rules";
import { routedWatch } from "../src/router/routed-watch.ts";

const at = (index: number) => ({ cluster: "eu", incarnation: 1, index });
const view = { node: { tree: { zones: () => ({ version: 3 }) } } } as never;

/** What a plain gRPC caller gets from a member that sends these reports. */
function received(token: string, reports: readonly object[]): readonly IWatchResponse[] {
  const frames: IWatchResponse[] = [];
  const sessions = {
    watch: (_: unknown, stream: WatchStream) => reports.map((events) => stream.send({ events })),
  };
  const serve = routedWatch(sessions as never, view, { clock: systemClock } as never);
  const out = { send: (frame: IWatchResponse) => frames.push(frame) };
  serve(Watch.decode(Buffer.alloc(0)), out as never, {} as never, { token } as never);
  return frames;
}

test.each([
  ["while the token stood still", 6],
  ["as the differences of a copy", 0],
])("events that came %s are marked when they come again", (_, index) => {
  const first = received("", [{ positions: [at(5)] }, { events: [{ position: at(index) }] }]);
  const write = (next: number) => ({ events: [{ position: at(next) }], positions: [at(next)] });
  const again = received(first[1]?.token ?? "", [write(6), { positions: [at(6)] }, write(7)]);
  const events = [...first, ...again].flatMap((frame) => frame.events?.events ?? []);
  expect(events.map(({ maybeSeen }) => maybeSeen)).toEqual([undefined, true, undefined]);
  expect(again.at(-1)?.token).toBe(received("", [write(7)])[0]?.token);
});

test("a watch that has lost its member opens again in its caller's turn", async () => {
  const [streams, turns]: [WatchStream[], (() => void)[]] = [[], []];
  const sessions = { watch: (_: unknown, stream: WatchStream) => streams.push(stream) };
  const serve = routedWatch(sessions as never, view, { clock: systemClock } as never);
  const caller = { flow: { run: (_: number, work: () => void) => turns.push(work) < 0 } };
  serve(Watch.decode(Buffer.alloc(0)), { send() {} } as never, caller as never, undefined);
  streams[0]?.send({});
  streams[0]?.close(new MeridianError("MOVED", "the member has left"));
  await expect.poll(() => turns.length).toBe(1);
  expect(streams).toHaveLength(1);
  turns[0]?.();
  expect(streams).toHaveLength(2);
});

test("a resume token names the version of the node's zone table", () => {
  const marks = new Marks();
  marks.observe(received("", [{ positions: [at(5)] }])[0]?.token ?? "");
  expect(marks.zonesVersion).toBe(3);
});
