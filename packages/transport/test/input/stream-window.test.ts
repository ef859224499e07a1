import { once } from "node:events";
import http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { StreamWindow } from "../../src/grpc/input/stream-window.ts";
import { VirtualClock } from "../virtual-clock.ts";

const kibibyte = 1024;

function connected(count: number) {
  const clock = new VirtualClock();
  const senders = new Set<StreamWindow>();
  const all = Array.from({ length: count }, () => {
    const announced: number[] = [];
    const session = {
      destroyed: false,
      pendingSettingsAck: false,
      localSettings: {},
      settings: ({ initialWindowSize = 0 }) => void announced.push(initialWindowSize / kibibyte),
    };
    return { announced, session, window: new StreamWindow(session, senders, clock) };
  });
  return { clock, senders, all, first: all[0]! };
}

test("a client has a wide window while it sends much, and a narrow one afterwards", () => {
  const { clock, senders, first } = connected(1);
  first.window.arrived(1_000);
  expect(first.announced).toEqual([]);
  for (let second = 0; second < 10; second += 1) {
    first.window.arrived(100_000);
    clock.advance(1_000);
  }
  expect(first.announced).toEqual([4_096]);
  clock.advance(4_000);
  expect(first.announced).toEqual([4_096, 64]);
  expect(senders.size).toBe(0);
});

test("clients that send much divide eight mebibytes", () => {
  const { all } = connected(32);
  for (const { window } of all) window.arrived(100_000);
  expect(new Set(all.map(({ announced }) => announced.at(-1)))).toEqual(new Set([256]));
});

test("a window changes only when the client has acknowledged the one before", () => {
  const { clock, first } = connected(1);
  first.window.arrived(100_000);
  first.session.pendingSettingsAck = true;
  clock.advance(60_000);
  expect(first.announced).toEqual([4_096]);
  first.session.pendingSettingsAck = false;
  clock.advance(2_000);
  expect(first.announced).toEqual([4_096, 64]);
});

test("a window is narrow, at once, for as long as several streams are stalled", () => {
  const { window, session, announced } = connected(1).first;
  const [one, other] = [{}, {}];
  window.arrived(100_000);
  session.pendingSettingsAck = true;
  window.setStalled(one, true);
  expect(announced).toEqual([4_096]);
  window.setStalled(other, true);
  session.pendingSettingsAck = false;
  window.arrived(100_000);
  expect(announced).toEqual([4_096, 64]);
  window.setStalled(one, false);
  window.arrived(100_000);
  expect(announced).toEqual([4_096, 64, 4_096]);
});

test("a window stays wide while the requests that wait fit the connection's share", () => {
  const { all, first } = connected(2);
  for (const { window } of all) window.arrived(100_000);
  const windows = Array.from({ length: 5 }, () => ({})).map((stream) => {
    first.window.expect(stream, 1_000_000);
    first.window.setStalled(stream, true);
    return first.announced.at(-1);
  });
  expect(windows).toEqual([4_096, 4_096, 4_096, 4_096, 64]);
});

test("a member keeps the widest window, and takes nothing from clients", () => {
  const { clock, senders, first } = connected(1);
  first.window.widenForGood();
  first.window.arrived(100_000);
  clock.advance(60_000);
  expect(first.announced).toEqual([16_384]);
  expect(senders.size).toBe(0);
});

test("a stream goes on after its window has shrunk below what it had received", async () => {
  const server = http2.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const client = http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => void server.close());
  const sent = client.request({ ":method": "POST" }).on("error", () => undefined);
  const [stream] = (await once(server, "stream")) as [http2.ServerHttp2Stream];
  const session = stream.session!;
  const clock = new VirtualClock();
  const window = new StreamWindow(session, new Set(), clock);
  let received = 0;
  stream.on("data", ({ length }) => {
    received += length;
    window.arrived(length);
  });
  for (const round of [1, 2, 3]) {
    sent.write(Buffer.alloc(1_000_000));
    await vi.waitFor(() => expect(received).toBe(round * 1_000_000), 60_000);
    await vi.waitFor(() => expect(session.pendingSettingsAck).toBe(false), 60_000);
    expect(client.remoteSettings.initialWindowSize).toBe(4_096 * kibibyte);
    clock.advance(4_000);
    await once(session, "localSettings");
    expect(client.remoteSettings.initialWindowSize).toBe(64 * kibibyte);
  }
  session.destroy();
  client.destroy();
});
