import type { AcceptedStream } from "@meridian/transport";
import { ClientFrame, type Encodable, type IClientFrame, type IServerFrame } from "@meridian/wire";
import { Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { Pipeline } from "../../src/pipeline/pipeline.ts";
import type { ServingNode } from "../../src/serving-node.ts";
import { SessionStream, type StreamHost } from "../../src/sessions/session-stream.ts";
import { VirtualClock } from "../harness/index.ts";

const session = 7;
const secret = new Uint8Array(16);
const hello = {
  knowsGroups: true,
  sessionId: session,
  secret,
  timeoutMs: 0,
  create: false,
  region: "r",
};

/** A host that does nothing but have the member and the clock. */
function hostOf(member: object, clock: VirtualClock): StreamHost {
  const pipeline = new Pipeline(member as ServingNode, clock as never, Math.random, {}, {});
  return {
    member,
    clock,
    writes: { gate: () => ({ clear: () => undefined }) },
    settlement: { isInUse: false },
    scheduler: {
      windowBytes: () => 1_000,
      backlogBytes: () => 1_000,
      soon: () => undefined,
      sent: () => undefined,
      block: () => undefined,
    },
    pipeline,
    open: () => undefined,
    forget: () => undefined,
  } as unknown as StreamHost;
}

/** Opens a session stream, and records when the node touches the session and what it sends. */
function scene() {
  const clock = Object.assign(new VirtualClock(), { defer: () => undefined });
  const sent: Encodable<IServerFrame>[] = [];
  const touchedAtMs: number[] = [];
  let isClosed = false;
  const member = {
    vouches: true,
    leader: "a",
    tree: new Tree(),
    touch: (id: number) => {
      if (id === session) touchedAtMs.push(clock.nowMs());
    },
  };
  const stream = {
    bufferedBytes: 0,
    // Only notices are recorded, not the frames of the packer.
    send: (frame) => {
      if (frame.responses === undefined) sent.push(frame);
    },
    sendEncoded: () => undefined,
    close: () => void (isClosed = true),
  } satisfies AcceptedStream<Encodable<IServerFrame>>;
  const own = new SessionStream(hostOf(member, clock), stream, {});
  const frame = (content: Encodable<IClientFrame>): void => {
    own.onFrame(ClientFrame.decode(ClientFrame.encode(content)));
  };
  const ping = (): void => {
    frame({ requests: [{ id: 1, ping: {} }] });
    own.flush();
  };
  const admit = (timeoutMs = 0): void => {
    frame({ hello });
    own.welcome({ timeoutMs, leader: member.leader });
    own.flush();
    touchedAtMs.length = 0;
  };
  /** Simulates parts of a large frame arriving for `forMs`. */
  const receive = (forMs: number): void => {
    for (let passedMs = 0; passedMs < forMs; passedMs += 50) {
      own.onPart(1_000_000);
      clock.jump(50);
    }
  };
  /** Stops the client from reading, and returns how long the node takes to notice. */
  const noticeStuck = (bytes: number): number => {
    admit();
    stream.bufferedBytes = bytes;
    ping();
    const sinceMs = clock.nowMs();
    while (!isClosed) {
      own.onBlocked(clock.nowMs());
      clock.jump(100);
    }
    return clock.nowMs() - sinceMs;
  };
  return { own, clock, frame, ping, member, sent, touchedAtMs, admit, receive, noticeStuck };
}

test("a session lives while a large frame arrives, and its client hears of it", () => {
  const { sent, touchedAtMs, admit, receive } = scene();
  admit();
  receive(2_000);
  expect(touchedAtMs).toEqual([0, 500, 1_000, 1_500]);
  expect(sent).toEqual(
    touchedAtMs.map((afterMs) => ({ renewal: { request: 0, afterMs, atMs: afterMs } })),
  );
});

test("before its hello, a client hears that its frame arrives, and no session lives by it", () => {
  const { sent, touchedAtMs, receive } = scene();
  receive(1_000);
  expect(touchedAtMs).toEqual([]);
  expect(sent).toEqual([{}, {}]);
});

test("a node without a leader lets clients with large frames leave", () => {
  const { member, sent, touchedAtMs, admit, receive } = scene();
  admit();
  member.vouches = false;
  receive(2_000);
  expect([sent, touchedAtMs]).toEqual([[], []]);
});

test("a new leader is announced once, with the next response", () => {
  const { member, sent, admit, ping } = scene();
  admit();
  ping();
  member.leader = "b";
  expect(sent).toEqual([]);
  ping();
  ping();
  expect(sent).toEqual([{ leader: "b" }]);
});

test("an overloaded node answers a rare heartbeat at once, and queues a flood of them", () => {
  const { own, clock, touchedAtMs, admit, ping } = scene();
  admit();
  clock.jump(2_000);
  own.flow.run(2 ** 30, () => undefined);
  for (let count = 0; count < 10; count += 1) ping();
  expect(touchedAtMs).toEqual([2_000]);
});

test("a waiting hello gets one notice a second, and none for a short wait", () => {
  const { own, clock, sent, frame } = scene();
  frame({ hello });
  const counts = Array.from({ length: 5 }, () => {
    own.onDelayed();
    clock.jump(500);
    return sent.length;
  });
  expect(counts).toEqual([0, 0, 1, 1, 2]);
});

test("a client has time to take a large answer over a slow link", () => {
  expect(scene().noticeStuck(1_000)).toBeLessThan(16_000);
  // At 2 Mbit/s shared by five clients, one megabyte takes 20 seconds.
  expect(scene().noticeStuck(1_000_000)).toBeGreaterThan(20_000);
  expect(scene().noticeStuck(1_000_000)).toBeLessThan(40_000);
});
