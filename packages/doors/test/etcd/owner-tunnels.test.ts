import { type Attempt, type ClusterCallOptions, sleep, systemClock } from "@meridian/serving";
import { NodeClock, VirtualClock } from "@meridian/serving/harness";
import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import {
  type Delivery,
  OwnerTunnels,
  type OwnerOptions,
} from "../../src/etcd/forwarding/owner-tunnels.ts";
import { SharedWatches } from "../../src/etcd/forwarding/resumed-watches.ts";
import { retryOf, systemRuntime } from "../../src/runtime.ts";

test.each([
  [true, "try again"],
  [false, "no leader"],
])("a home that takes no stream, and has a leader (%s), yields `%s`", async (isFit, text) => {
  let nowMs = 0;
  const others = {
    call: () => Promise.reject(new MeridianError("REGION_UNAVAILABLE", "not yet")),
    view: { retry: () => retryOf(systemRuntime) },
    membersOf: () => [{ isFit }],
  };
  const node = { place: { cluster: "global", tier: "global" }, others };
  const options = {
    node,
    group: () => "eu",
    clock: { ...systemClock, nowMs: () => (nowMs += 2_000) },
  };
  const tunnels = new OwnerTunnels(options as unknown as OwnerOptions, new SharedWatches());
  const { signal } = new AbortController();
  const delivery = { isRepeatable: true, isStream: true, requiresLeader: true, signal };
  const served = tunnels.run({ ...delivery, lane: "watches" }, () => Promise.resolve());
  await expect(served.finally(() => tunnels.close())).rejects.toThrow(text);
});

/** Lines to one member, which accepts them. `deadlinesMs` collects the deadlines of the calls. */
function linesOn(clock: NodeClock, deadlinesMs: number[] = []): OwnerTunnels {
  const relay = ({ onFrame }: { onFrame: (frame: object) => void }) => {
    queueMicrotask(() => onFrame({ takesCalls: true, responses: [], revision: 0, term: 0 }));
    return { send: () => undefined, close: () => undefined };
  };
  const others = {
    call: (_: string, attempt: Attempt<unknown>, { deadlineAtMs, signal }: ClusterCallOptions) => {
      deadlinesMs.push(deadlineAtMs);
      return attempt({ node: "eu1", address: "eu1" } as never, { deadlineMs: 1, signal: signal! });
    },
    view: { retry: () => retryOf({ clock, random: () => 0.5 }) },
  };
  const node = { place: { cluster: "global", tier: "global" }, others };
  const options = { node, group: () => "eu", clock, connectionTo: () => ({ channel: { relay } }) };
  return new OwnerTunnels(options as unknown as OwnerOptions, new SharedWatches());
}

/** Runs a call whose attempts each fail after `attemptMs`, but for the fourth. */
async function runFailing(more: Partial<Delivery>, attemptMs: number) {
  const time = new VirtualClock();
  const clock = new NodeClock(time, 0);
  const deadlinesMs: number[] = [];
  const tunnels = linesOn(clock, deadlinesMs);
  const { signal } = new AbortController();
  const delivery = { lane: "calls", isRepeatable: true, requiresLeader: false, signal } as const;
  let attempts = 0;
  const served = tunnels.run({ ...delivery, ...more }, async () => {
    await sleep(clock, attemptMs);
    attempts += 1;
    if (attempts < 4) throw new MeridianError("NOT_LEADER", "the leader has changed");
    return "served";
  });
  const outcome = await time.settled(served.catch(({ message }: Error) => message));
  return { outcome, attempts, deadlineAtMs: deadlinesMs[0] };
}

test("no attempt begins after the caller's deadline", async () => {
  expect(await runFailing({ deadlineAtMs: 1_500 }, 1_000)).toEqual({
    outcome: "etcdserver: request timed out",
    attempts: 2,
    deadlineAtMs: 1_500,
  });
});

test.each([
  [true, "served"],
  [false, "etcdserver: no leader"],
])("a call that members keep for long (lasting: %s) ends as `%s`", async (isLasting, outcome) => {
  expect(await runFailing({ isLasting }, 3_000)).toMatchObject({ outcome });
});

test("short outages with a served call between them do not add up", async () => {
  const time = new VirtualClock();
  const clock = new NodeClock(time, 0);
  const tunnels = linesOn(clock);
  const { signal } = new AbortController();
  const delivery = { lane: "calls", isRepeatable: true, requiresLeader: true, signal } as const;
  for (let outage = 0; outage < 3; outage += 1) {
    const untilMs = clock.nowMs() + 500;
    const served = tunnels.run(delivery, async () => {
      if (clock.nowMs() < untilMs) throw new MeridianError("NOT_LEADER", "the store has moved");
      return await Promise.resolve("served");
    });
    expect(await time.settled(served)).toBe("served");
    await time.settled(sleep(clock, 1_500));
  }
});

test.for([
  [true, "served"],
  [false, "etcdserver: no leader"],
] as const)(
  "with an old mirror and a fit member (%s), a call ends as `%s`",
  async ([isFit, end]) => {
    const time = new VirtualClock();
    const clock = new NodeClock(time, 0);
    const refusal = new MeridianError("GLOBAL_UNAVAILABLE", "the leader has changed");
    const others = {
      call: async () => (clock.nowMs() < 500 ? await Promise.reject(refusal) : "served"),
      view: { retry: () => retryOf({ clock, random: () => 0.5 }) },
      membersOf: () => [{ isFit }],
    };
    const node = { place: { cluster: "eu", tier: "regional" }, others, ageMs: () => 4_000 };
    const options = { node, group: () => "global", clock };
    const tunnels = new OwnerTunnels(options as unknown as OwnerOptions, new SharedWatches());
    const { signal } = new AbortController();
    const delivery = { lane: "calls", isRepeatable: true, requiresLeader: true, signal } as const;
    const served = tunnels.run(delivery, () => Promise.resolve("unused"));
    expect(await time.settled(served.catch(({ message }: Error) => message))).toBe(end);
    tunnels.close();
  },
);
