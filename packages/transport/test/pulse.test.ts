import type { Encodable, IPeerFrame } from "@meridian/wire";
import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import type { PeerConnectionEvents, PeerConnector } from "../src/peers/peer-connector.ts";
import type { PeerFrame, PeerMessage } from "../src/peers/peer.ts";
import { LinkedPeerTransport, PEER_LIMITS } from "../src/peers/peer-transport.ts";

/** Streams to one peer, over a network that accepts only as much data as the test allows. */
class SlowPeer {
  nowMs = 0;
  /** Bytes queued for the network on the main stream. */
  waitingBytes = 0;
  readonly heard: { usual: string[]; pulse: string[] } = { usual: [], pulse: [] };
  #pulse: PeerConnectionEvents | undefined;
  readonly transport: LinkedPeerTransport;

  constructor() {
    const connector: PeerConnector = {
      connect: (_hello, events, isPulse = false) => {
        if (isPulse) this.#pulse = events;
        else queueMicrotask(() => events.opened());
        const heard = isPulse ? this.heard.pulse : this.heard.usual;
        const waiting = (): number => (isPulse ? 0 : this.waitingBytes);
        return {
          get bufferedBytes() {
            return waiting();
          },
          send: (frame) => heard.push(typesOf(frame)),
          close: () => undefined,
        };
      },
      call: () => Promise.reject(new Error("not here")),
      openSnapshot: () => {
        throw new Error("not here");
      },
    };
    this.transport = new LinkedPeerTransport({
      identity: { cluster: "c", incarnation: 1, node: "a" },
      onPeerDown: () => undefined,
      limits: PEER_LIMITS,
      connector,
      clock: { nowMs: () => this.nowMs, after: () => () => undefined },
      random: () => 0,
    });
  }

  /** Advances time, sends the messages, and returns each stream's new frames. */
  async send(afterMs: number, ...messages: readonly PeerMessage[]): Promise<SlowPeer["heard"]> {
    this.nowMs += afterMs;
    this.transport.send("b", frameOf(messages));
    await Promise.resolve();
    return { usual: this.heard.usual.splice(0), pulse: this.heard.pulse.splice(0) };
  }

  openPulse(): void {
    this.#pulse?.opened();
  }

  refusePulse(): void {
    this.#pulse?.failed(new MeridianError("UNSUPPORTED", "no such method"));
  }
}

function typesOf({ messages = [] }: Encodable<IPeerFrame>): string {
  return messages.map(({ type }) => (type === 1 ? "append" : "heartbeat")).join(" ");
}

function frameOf(messages: readonly PeerMessage[]): PeerFrame {
  const none = { forwards: [], forwardAnswers: [], liveness: undefined, livenessAnswer: undefined };
  return { messages, ...none };
}

const envelope = { from: "a", to: "b", term: 1, commit: 0 };
const beat: PeerMessage = { ...envelope, type: "heartbeat", context: 0 };
const append: PeerMessage = { ...envelope, type: "append", index: 0, logTerm: 0, entries: [] };

test("heartbeats overtake entries on a slow network, and only there", async () => {
  const peer = new SlowPeer();
  expect(await peer.send(0, beat, append)).toEqual({ usual: ["heartbeat append"], pulse: [] });
  peer.waitingBytes = 1_000_000;
  expect(await peer.send(50, beat, append)).toEqual({ usual: ["heartbeat append"], pulse: [] });
  // Until the second stream has opened, every message also uses the main stream.
  expect((await peer.send(100, beat, append)).usual).toEqual(["heartbeat append"]);
  peer.openPulse();
  peer.heard.pulse.length = 0;
  expect(await peer.send(100, beat, append)).toEqual({ usual: ["append"], pulse: ["heartbeat"] });
  expect(await peer.send(100, beat)).toEqual({ usual: [], pulse: ["heartbeat"] });
  peer.waitingBytes = 0;
  expect(await peer.send(10_000, beat)).toEqual({ usual: ["heartbeat"], pulse: [] });
});

test("heartbeats overtake a large value that only the operating system still holds", async () => {
  const peer = new SlowPeer();
  const data = new Uint8Array(1_000_000);
  const value = { index: 1, term: 1, kind: "command", data } as const;
  await peer.send(0, beat);
  await peer.send(0, { ...append, entries: [value] });
  peer.openPulse();
  expect(await peer.send(300, beat)).toEqual({ usual: [], pulse: ["heartbeat"] });
  expect(await peer.send(9_000, beat)).toEqual({ usual: [], pulse: ["heartbeat"] });
  expect(await peer.send(1_000, beat)).toEqual({ usual: ["heartbeat"], pulse: [] });
});
