import { OtherClusters, systemClock } from "@meridian/serving";
import type { Channel } from "@meridian/transport";
import { type Encodable, type IServerFrame, MeridianError, ServerFrame } from "@meridian/wire";
import { expect, onTestFinished, test, vi } from "vitest";
import { ClusterStream } from "../../src/node/cluster-stream.ts";
import { dialerFor } from "../../src/node/clusters.ts";

const nothing = (): void => undefined;

/**
 * A door's session in a group that `us1` leads. A member's name begins with its region. The members
 * leave the first `ignored` hellos unanswered.
 */
async function opened(region: string, refusers: readonly string[], ignored: number = 0) {
  vi.useFakeTimers();
  const refusing = new Set(refusers);
  const state = { hosts: [] as string[], mayResume: true, hellos: 0, isOver: false };
  const channelTo = (node: string) => {
    const session: Channel["session"] = (handler) => {
      const reply = (frame: Encodable<IServerFrame>): void => {
        setTimeout(() => handler.onFrame(ServerFrame.decode(ServerFrame.encode(frame))));
      };
      return {
        bufferedBytes: 0,
        close: nothing,
        send({ hello, requests = [] }) {
          if (hello === undefined) return reply({ responses: requests.map(({ id }) => ({ id })) });
          state.hellos += 1;
          if (state.hellos <= ignored) return;
          if (refusing.has(node))
            return reply({ farewell: new MeridianError("NOT_LEADER", "not yet").toWire() });
          state.hosts.push(node);
          reply({ welcome: { node, leader: "us1", timeoutMs: 30_000, hasWholeReads: true } });
        },
      };
    };
    const members = () => Promise.resolve({ membership: { leader: "us1" } });
    return { session, members } as unknown as Channel;
  };
  const nodes = ["us1", "eu1", "eu2", "sa1"].map((node) => {
    const place = { node, region: node.slice(0, 2), cluster: "global", group: "" };
    return { ...place, role: "global-voter" as const, address: node, addressFrom: {} };
  });
  const own = { clock: systemClock, node: "door", region };
  const others = new OtherClusters({ random: () => 0.5, ...own, topology: () => nodes, channelTo });
  let id = 0;
  const stream = new ClusterStream(
    {
      clock: systemClock,
      random: Math.random,
      dial: dialerFor({ others, region }, "global"),
      responseTimeoutMs: 1_000,
      visitor: { address: "127.0.0.1:1", identities: [] },
      hello: { create: true, timeoutMs: 30_000 },
      nextId: () => (id += 1),
      mayResume: () => state.mayResume,
    },
    { welcome: nothing, events: nothing, ended: () => (state.isOver = true), failed: nothing },
  );
  onTestFinished(() => {
    stream.close();
    others.close();
    vi.useRealTimers();
  });
  await vi.advanceTimersByTimeAsync(100);
  const writeFor = async (seconds: number): Promise<void> => {
    let answers = 0;
    for (let second = 0; second < seconds; second += 1) {
      stream.submit({ set: { path: "/a" } }, () => (answers += 1));
      stream.flush();
      await vi.advanceTimersByTimeAsync(1_000);
    }
    expect(answers).toBe(seconds);
  };
  return { state, refusing, writeFor };
}

test.each([
  { region: "us", refusers: ["us1"], hosts: ["eu1", "us1"] },
  { region: "ap", refusers: ["us1"], hosts: ["eu1", "us1"] },
  { region: "sa", refusers: ["sa1", "us1"], hosts: ["eu1", "sa1"] },
  { region: "eu", refusers: ["eu1"], hosts: ["eu2"] },
  { region: "sa", refusers: ["sa1"], hosts: ["us1", "sa1"] },
])("a writer in $region that $refusers refused at first is served by $hosts", async (it) => {
  const { state, refusing, writeFor } = await opened(it.region, it.refusers);
  refusing.clear();
  await writeFor(60);
  expect(state.hosts).toEqual(it.hosts);
});

test("a hello that each member has left unanswered is offered again", async () => {
  const { state } = await opened("us", [], 4);
  await vi.advanceTimersByTimeAsync(10_000);
  expect([state.hosts.length, state.isOver]).toEqual([1, false]);
});

test("a hello that is never answered is given up within the session's timeout", async () => {
  const { state } = await opened("us", [], Infinity);
  await vi.advanceTimersByTimeAsync(29_000);
  expect(state.isOver).toBe(true);
});

test("a hello that all members refuse is not offered again", async () => {
  const { state } = await opened("us", ["us1", "eu1", "eu2", "sa1"]);
  expect([state.hellos, state.isOver]).toEqual([4, true]);
});

test("a writer that may not move yet moves later", async () => {
  const { state, refusing, writeFor } = await opened("us", ["us1"]);
  refusing.clear();
  state.mayResume = false;
  await writeFor(60);
  expect(state.hosts).toEqual(["eu1"]);
  state.mayResume = true;
  await writeFor(15);
  expect(state.hosts).toEqual(["eu1", "us1"]);
});

test("a leader that keeps refusing a writer is tried ever more rarely", async () => {
  const { state, writeFor } = await opened("us", ["us1"]);
  await writeFor(300);
  expect(state.hosts.length).toBeGreaterThan(2);
  expect(state.hosts.length).toBeLessThan(12);
});
