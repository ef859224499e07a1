import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate as turn } from "node:timers/promises";
import { admitAll } from "@meridian/transport";
import { expect, test } from "vitest";
import type { Caller } from "../../../src/etcd/server/call.ts";
import { ResponseLines } from "../../../src/etcd/server/response-lines.ts";

function opened() {
  const [response, made] = [new PassThrough(), [] as string[]];
  const caller = { flow: admitAll.flow({ address: "", identities: [] }) } as Caller;
  const lines = new ResponseLines(response, caller);
  const add = (letter: string, bytes: number): boolean =>
    lines.add({ bytes, text: () => (made.push(letter), letter.repeat(bytes)) });
  return { response, lines, made, add };
}

test("a large line is made once the client has read the last, and keeps its place", async () => {
  const { response, lines, made, add } = opened();
  const hadRoom = [add("a", 1), add("b", 1e6), add("c", 1), add("d", 1e6)];
  lines.end("e");
  await turn();
  expect([hadRoom, made]).toEqual([
    [true, false, false, false],
    ["a", "b"],
  ]);
  expect((await text(response)).replaceAll(/b+|d+/g, (it) => `${it.length}`)).toBe(
    "a1000000c1000000e",
  );
});

test("no line is made for a stream that was ended for lack of memory", async () => {
  const { response, made, add } = opened();
  add("a", 1e6);
  response.destroy();
  await turn();
  expect(made).toEqual([]);
});

test("the sender hears when the lines that waited have been read", async () => {
  const { response, lines, made, add } = opened();
  const drained = new Promise<void>((resolve) => (lines.onDrain = resolve));
  add("a", 1e6);
  add("b", 1);
  response.resume();
  await drained;
  expect(made).toEqual(["a", "b"]);
});
