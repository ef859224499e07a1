import { ClientFrame, ServerFrame } from "@meridian/wire";
import { expect, test } from "vitest";
import type { ByteStream, ByteStreamEvents } from "../../src/streams/byte-stream.ts";
import { FramedStream } from "../../src/streams/framed-stream.ts";

test("small frames and the end stay behind a large frame that waits for its turn", () => {
  let network: ByteStreamEvents | undefined;
  const bytes = {
    listen: (events: ByteStreamEvents) => (network = events),
    defer: (task: () => void) => task(),
  };
  const shape = { incoming: ServerFrame, outgoing: ClientFrame, messageBytesMax: 1 << 20 };
  const [seen, turns] = [[] as (number | string)[], [] as (() => void)[]];
  new FramedStream(bytes as unknown as ByteStream, { ...shape, side: "client" }).receive({
    onFrame: ({ leader }) => seen.push(leader.length),
    onClose: () => seen.push("end"),
    admit: (_, deliver) => turns.push(deliver),
  });
  for (const length of [1, 100_000, 2])
    network?.received(ServerFrame.encode({ leader: "x".repeat(length) }));
  network?.ended(undefined);
  expect(seen).toEqual([1]);
  for (const turn of turns) turn();
  expect(seen).toEqual([1, 100_000, 2, "end"]);
});
