import { once } from "node:events";
import http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { readerOf } from "../../src/grpc/internals.ts";
import { ReadGate } from "../../src/ports/read-gate.ts";

/** Connections that each have `calls` waiting, of 0.1 ms each. Returns the iterations' lengths. */
function iterations(connections: number, calls: number): readonly number[] {
  const [time, later, lengths] = [{ ms: 0 }, [] as (() => void)[], [] as number[]];
  const gate = new ReadGate({ nowMs: () => time.ms, defer: (it) => later.push(it) });
  const readers = Array.from({ length: connections }, () => {
    const reader = { calls, isOn: true, stop: () => set(false), start: () => set(true) };
    const set = (isOn: boolean): void => void (reader.isOn = isOn);
    gate.add(reader);
    return reader;
  });
  while (readers.some((it) => it.calls > 0 || !it.isOn) && lengths.length < 10_000) {
    const sinceMs = time.ms;
    for (const reader of readers) {
      const count = reader.isOn ? reader.calls : 0;
      for (let at = 0; at < count; at += 1) {
        time.ms += 0.1;
        gate.note(1_024);
      }
      reader.calls -= count;
    }
    lengths.push(time.ms - sinceMs);
    for (const callback of later.splice(0)) callback();
  }
  return lengths;
}

test("a burst on many connections is read whole, in short iterations", () => {
  const lengths = iterations(500, 100);
  expect(Math.max(...lengths)).toBeLessThan(40);
  expect(lengths.length).toBeLessThan(500);
});

test("a few calls are read at once, however many connections are open", () => {
  expect(iterations(100, 1)).toHaveLength(1);
});

test("a stopped HTTP/2 connection is not read until it is started", async () => {
  const [server, paths] = [http2.createServer(), [] as unknown[]];
  server.on("stream", (stream, head) => {
    paths.push(head[":path"]);
    stream.respond({}, { endStream: true });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const dial = () => http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const ask = (at: http2.ClientHttp2Session, path: string) =>
    once(at.request({ ":path": path }).resume(), "close");
  const stopped = dial();
  const [session] = (await once(server, "session")) as [http2.Http2Session];
  const other = dial();
  onTestFinished(() => {
    stopped.destroy();
    other.destroy();
    server.close();
  });
  await ask(stopped, "/before");
  await ask(other, "/before");
  const reader = readerOf(session);
  reader.stop();
  const late = ask(stopped, "/late");
  for (const path of ["/other", "/other"]) await ask(other, path);
  reader.start();
  await late;
  expect(paths.slice(2)).toEqual(["/other", "/other", "/late"]);
});
