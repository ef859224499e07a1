import { type ClusterCallOptions, OtherClusters, sleep } from "@meridian/serving";
import type { CallOptions, Channel } from "@meridian/transport";
import { MeridianError, type MeridianErrorCode } from "@meridian/wire";
import { expect, test } from "vitest";
import { NodeClock, VirtualClock } from "../harness/index.ts";

/** The global tier as a node in `eu` sees it. A member's name begins with its region. */
function platform(
  roundTripsMs: Record<string, number> = { ap1: 200, us1: 80, eu1: 2, eu2: 4 },
  { leader = "eu1", mayPass = false, vias = ["sa"] } = {},
) {
  const time = new VirtualClock();
  const [clock, far] = [new NodeClock(time, 0), new NodeClock(time, 0)];
  const frozen = new Set<string>();
  const dead = new Set<string>();
  const leaderless = new Set<string>();
  const refusals = new Map<string, MeridianErrorCode>();
  const seen = { probes: 0, detourProbes: 0, tickets: 0, requests: [] as string[] };
  const reach = async (node: string, { deadlineMs = 0 }: CallOptions): Promise<void> => {
    const isFrozen = frozen.has(node);
    await sleep(far, isFrozen ? deadlineMs : (roundTripsMs[node] ?? 0));
    await sleep(clock, 0);
    if (isFrozen) throw new MeridianError("DEADLINE", "no response");
  };
  const channelTo = (node: string) => {
    const members = async (options: CallOptions, { waitMs: heldMs }: { waitMs: number }) => {
      seen.probes += 1;
      if (node.includes(">")) seen.detourProbes += 1;
      if (dead.has(node)) throw new MeridianError("REGION_UNAVAILABLE", "connection refused");
      await sleep(far, heldMs);
      await reach(node, options);
      return { membership: { heldMs, ticket: {}, leader: leaderless.has(node) ? "" : leader } };
    };
    const forward = (_: unknown, options: CallOptions) =>
      reach(node, options).then(() => ({ response: { count: { count: 1 } } }));
    return { members, forward } as unknown as Channel;
  };
  const nodes = Object.keys(roundTripsMs).map((node) => {
    const place = { node, region: node.slice(0, 2), cluster: "global", group: "" };
    return { ...place, role: "global-voter" as const, address: node, addressFrom: {} };
  });
  for (const region of vias)
    nodes.push({
      ...nodes[0]!,
      node: `${region}1`,
      address: `${region}1`,
      region,
      cluster: region,
    });
  const own = { clock, node: "door", region: "eu", mayPass: () => mayPass };
  const others = new OtherClusters({ random: () => 0.5, ...own, topology: () => nodes, channelTo });
  const call = (options: Partial<ClusterCallOptions> = {}): Promise<string> => {
    const bounds = { deadlineAtMs: clock.nowMs() + 20_000, isRepeatable: false, ...options };
    const outcome = others.call(
      "global",
      async ({ address: node }, given) => {
        seen.requests.push(node);
        if (given.ticket) seen.tickets += 1;
        await reach(node, given);
        const refusal = refusals.get(node);
        if (refusal !== undefined) throw new MeridianError(refusal, "refused");
        return node;
      },
      bounds,
    );
    return time.settled(outcome.catch((error: MeridianError) => error.code));
  };
  const order = (): string[] => others.membersOf("global").map(({ node }) => node);
  const warm = (forMs = 1_000): Promise<void> => (order(), time.run(forMs));
  return { others, time, clock, frozen, dead, leaderless, refusals, seen, call, order, warm };
}

test("members rank by health, then region, then distance", async () => {
  const { order, warm, frozen, leaderless } = platform();
  await warm();
  expect(order()).toEqual(["eu1", "eu2", "us1", "ap1"]);
  frozen.add("eu1");
  leaderless.add("eu2");
  await warm(2_000);
  expect(order()).toEqual(["us1", "ap1", "eu2", "eu1"]);
  frozen.clear();
  leaderless.clear();
  await warm(6_000);
  expect(order()).toEqual(["eu1", "eu2", "us1", "ap1"]);
});

test("a write goes to a distant leader, even on first use, and a local read does not", async () => {
  const { call } = platform({ ap1: 200, us1: 80 }, { leader: "ap1" });
  expect([await call(), await call({ isLocal: true })]).toEqual(["ap1", "us1"]);
});

test.each([
  [true, "sa1>global"],
  [false, "GLOBAL_UNAVAILABLE"],
])("a cut leads to a detour, if one is permitted (%s), until it heals", async (mayPass, end) => {
  const { call, warm, frozen } = platform({ us1: 80 }, { leader: "us1", mayPass });
  frozen.add("us1");
  expect([await call(), await call({ isDirect: true })]).toEqual([end, "GLOBAL_UNAVAILABLE"]);
  frozen.clear();
  await warm(6_000);
  expect(await call()).toBe("us1");
});

test("members without a leader lead to a detour, but not during an election", async () => {
  const { call, order, warm, frozen, leaderless } = platform(
    { us1: 80, eu1: 2 },
    { leader: "us1", mayPass: true },
  );
  frozen.add("us1");
  leaderless.add("eu1");
  await warm(4_000);
  expect(order()).toEqual(["eu1", "us1"]);
  await warm(3_000);
  expect(await call()).toBe("sa1>global");
});

test("a detour that served an earlier cut gets no write before it has answered again", async () => {
  const { call, warm, frozen, seen } = platform({ us1: 80 }, { leader: "us1", mayPass: true });
  frozen.add("us1");
  expect(await call()).toBe("sa1>global");
  frozen.clear();
  await warm(6_000);
  frozen.add("us1").add("sa1>global");
  await warm(2_000);
  expect([await call(), seen.requests]).toEqual(["GLOBAL_UNAVAILABLE", ["sa1>global"]]);
});

test("the detours to a dead cluster are probed in turn, however many calls fail", async () => {
  const vias = ["aa", "bb", "cc", "dd", "ee", "ff", "gg", "hh"];
  const { call, warm, dead, seen } = platform({ us1: 80 }, { leader: "us1", mayPass: true, vias });
  for (const address of ["us1", ...vias.map((it) => `${it}1>global`)]) dead.add(address);
  for (let tick = 0; tick < 40; tick += 1) {
    expect(await call()).toBe("GLOBAL_UNAVAILABLE");
    await warm(250);
  }
  expect(seen.detourProbes).toBeLessThanOrEqual(vias.length + 40);
  dead.delete("cc1>global");
  await warm(250 * (vias.length + 1));
  expect(await call()).toBe("cc1>global");
});

test("a node that only carries detours probes none of its own", async () => {
  const { call, time, dead, seen } = platform({ us1: 80 }, { leader: "us1", mayPass: true });
  dead.add("us1");
  expect(await call({ isDirect: true })).toBe("GLOBAL_UNAVAILABLE");
  await time.run(10_000);
  expect(seen.detourProbes).toBe(0);
  expect(await call()).toBe("sa1>global");
});

test("a write is not sent to a frozen member, even on first use", async () => {
  const { call, frozen, seen } = platform();
  frozen.add("eu1").add("eu2");
  expect(await call()).toBe("us1");
  expect(seen.requests).toEqual(["us1"]);
});

test("a lost cluster refuses a write without sending it, and then at once", async () => {
  const { call, frozen, seen, time } = platform({ us1: 80, us2: 80 });
  frozen.add("us1").add("us2");
  expect(await call()).toBe("GLOBAL_UNAVAILABLE");
  const sinceMs = time.nowMs();
  expect(await call()).toBe("GLOBAL_UNAVAILABLE");
  expect([time.nowMs() - sinceMs, seen.requests]).toEqual([0, []]);
});

test.each([
  [false, "UNKNOWN", ["eu1"]],
  [true, "eu2", ["eu1", "eu2"]],
])(
  "after its member freezes, a request (repeatable: %s) gets %s",
  async (isRepeatable, end, to) => {
    const { call, warm, frozen, seen } = platform();
    await warm();
    frozen.add("eu1");
    expect([await call({ isRepeatable }), seen.requests]).toEqual([end, to]);
  },
);

test("a repeated write that no member serves is unknown, and a read is refused", async () => {
  const { call, refusals } = platform({ eu1: 2, eu2: 4 });
  refusals.set("eu1", "UNKNOWN").set("eu2", "NOT_LEADER");
  expect(await call({ isRepeatable: true })).toBe("UNKNOWN");
  expect(await call({ isRepeatable: true, isRead: true })).toBe("GLOBAL_UNAVAILABLE");
});

test("only a refusal that another member may not share moves a write on", async () => {
  const { call, warm, refusals, seen } = platform();
  await warm();
  refusals.set("eu1", "NOT_LEADER").set("eu2", "NO_NODE");
  expect([await call(), await call()]).toEqual(["NO_NODE", "NO_NODE"]);
  expect(seen.requests).toEqual(["eu1", "eu2", "eu2"]);
});

test("neither a slow link nor a pause of this node is taken for a loss", async () => {
  const { call, clock, time } = platform({ ap1: 2_500 });
  expect(await call()).toBe("ap1");
  time.after(100, () => clock.pause());
  time.after(15_000, () => clock.resume());
  expect(await call()).toBe("ap1");
});

test("a cluster is probed only while clients use it", async () => {
  const { call, seen, time } = platform();
  expect(await call({ isRepeatable: true, isOwnWork: true })).toBe("eu1");
  expect(seen.probes).toBe(0);
  await call();
  await time.run(60_000);
  expect(time.pending).toBe(0);
});

test("a repeatable call leaves a leaderless member once another has a leader", async () => {
  const { others, time, leaderless, warm } = platform();
  await warm();
  const [bounds, asked] = [{ deadlineAtMs: Infinity, isRepeatable: true }, [] as string[]];
  const outcome = others.call(
    "global",
    ({ node }) => (asked.push(node) === 1 ? new Promise<string>(() => {}) : Promise.resolve(node)),
    bounds,
  );
  for (const node of ["ap1", "us1", "eu1", "eu2"]) leaderless.add(node);
  await time.run(3_000);
  expect(asked).toEqual(["eu1"]);
  leaderless.delete("us1");
  expect(await time.settled(outcome)).toBe("us1");
});

test.each([true, false])("a silent cluster is given up within 2 s (known: %s)", async (isKnown) => {
  const { call, clock, frozen, seen, warm } = platform({ ap1: 150, us1: 80, eu1: 2, eu2: 4 });
  if (isKnown) await warm(40_000);
  for (const node of ["ap1", "us1", "eu1", "eu2"]) frozen.add(node);
  const options = { isRepeatable: true, isSilent: () => true };
  const sinceMs = clock.nowMs();
  expect(await call(options)).toBe("GLOBAL_UNAVAILABLE");
  expect(clock.nowMs() - sinceMs).toBeLessThanOrEqual(2_000);
  expect(seen.requests).toEqual([]);
  frozen.clear();
  await warm(6_000);
  expect(await call(options)).toBe("eu1");
});

test.each([
  [1_000, "eu1"],
  [15_000, "UNKNOWN"],
])("a write at a member that misses the new leader for %i ms ends as %s", async (forMs, end) => {
  const { others, time, clock, leaderless, warm } = platform();
  await warm();
  const asked: string[] = [];
  const attempt = async ({ node }: { node: string }): Promise<string> => {
    asked.push(node);
    leaderless.add(node);
    await sleep(clock, forMs);
    leaderless.clear();
    await sleep(clock, 10_000);
    return node;
  };
  const outcome = others.call("global", attempt, { deadlineAtMs: Infinity, isRepeatable: false });
  expect(await time.settled(outcome.catch(({ code }: MeridianError) => code))).toBe(end);
  expect(asked).toEqual(["eu1"]);
});

test("a call leaves a deposed leader although the others have refused it", async () => {
  const { others, time, leaderless, warm } = platform({ eu1: 2, us1: 80 });
  await warm();
  leaderless.add("us1");
  const refusal = new MeridianError("NOT_LEADER", "an election is under way");
  const outcome = others.call(
    "global",
    ({ node }) => (node === "eu1" ? Promise.reject(refusal) : new Promise(() => {})),
    { deadlineAtMs: 30_000, isRepeatable: true },
  );
  await expect(time.settled(outcome)).rejects.toMatchObject({ code: "UNKNOWN" });
});

test("a write's response is not fetched by a detour, whose end may ignore tickets", async () => {
  const options = { leader: "us1", mayPass: true };
  const { call, warm, frozen, seen } = platform({ us1: 80 }, options);
  await warm();
  frozen.add("us1");
  expect([await call({ takesTicket: true }), seen.requests]).toEqual(["UNKNOWN", ["us1"]]);
});

test("a write to a far member takes a ticket even while that has no leader", async () => {
  const { call, warm, leaderless, seen } = platform({ us1: 80 }, { leader: "us1" });
  leaderless.add("us1");
  await warm();
  await call({ takesTicket: true });
  expect(seen.tickets).toBe(1);
});

test.each([0, 1, 2, 3, 4])("a call that is cancelled after %i steps is not sent", async (steps) => {
  const { call, warm, seen } = platform();
  await warm();
  const left = new AbortController();
  const outcome = call({ signal: left.signal });
  for (let step = 0; step < steps; step += 1) await Promise.resolve();
  const sent = seen.requests.length;
  left.abort();
  await outcome;
  expect(seen.requests).toHaveLength(sent);
});

test("a stream that is costly to leave outlasts a short stall of its member", async () => {
  const { others, time, warm, frozen } = platform();
  await warm();
  const left: boolean[] = [];
  for (const isCostly of [false, true]) {
    const onSilent = (): void => void left.push(isCostly);
    others
      .membersOf("global")[0]
      ?.attend({ isCostly: () => isCostly, onSilent })
      .expect();
  }
  frozen.add("eu1");
  await time.run(2_500);
  expect(left).toEqual([false]);
  await time.run(1_000);
  expect(left).toEqual([false, true]);
});
