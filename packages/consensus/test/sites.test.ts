import { expect, test } from "vitest";
import { type Configuration, membersOf, type Message, type NodeId } from "../src/index.ts";
import { hierarchy } from "./exploration/scope.ts";
import { bytes } from "./support/codec.ts";
import { Member } from "./support/member.ts";
import { seeded } from "./support/random.ts";

const timing = { electionTicks: 1000, electionJitterTicks: 0, heartbeatTicks: 1, leaseTicks: 10 };
const site = (name: string, count: number) => [1, 2, 3].slice(0, count).map((it) => name + it);
const layout = (count: number) =>
  hierarchy({ a: site("a", count), b: site("b", count), c: site("c", count) });

/** Members whose messages arrive at once within a site, and one crossing later between sites. */
class Sites {
  readonly members = new Map<NodeId, Member>();
  readonly sent: Message[] = [];
  readonly reads = new Map<NodeId, number | undefined>();
  readonly down = new Set<NodeId>();
  isLost: (message: Message) => boolean = ({ to }) => this.down.has(to);
  #flights: Message[] = [];

  constructor(configuration: Configuration, leaseMs?: number) {
    for (const id of membersOf(configuration)) {
      const member = new Member(
        { id, configuration, timing, random: seeded(1), leaseMs },
        {
          send: (message) => void (this.sent.push(message), this.#flights.push(message)),
          apply: () => undefined,
          install: () => undefined,
          read: ({ index }) => void this.reads.set(id, index),
        },
      );
      member.start();
      this.members.set(id, member);
    }
    this.pass(timing.leaseTicks);
    this.raft("a1").campaign();
    this.pass(timing.leaseTicks);
    if (this.raft("a1").status().role !== "leader") throw new Error("a1 was not elected");
    this.raft("b1").reportClients();
    this.pass(1);
  }

  raft(id: NodeId) {
    return this.members.get(id)!.raft;
  }

  pass(ticks: number): void {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const { raft } of this.members.values()) raft.tick();
      this.crossings(() => this.#flights.length === 0);
    }
  }

  crossings(isDone: () => boolean): number {
    for (let count = 0; count < 20; count += 1) {
      while (this.#deliver(({ from, to }) => from[0] === to[0]));
      if (isDone()) return count;
      this.#deliver(() => true);
    }
    return Infinity;
  }

  /** Counts the way to the leader too. */
  write(at: NodeId): number {
    this.raft("a1").propose([bytes("x")]);
    return 1 + this.crossings(() => this.raft(at).commitIndex === this.raft("a1").lastIndex);
  }

  read(at: NodeId): number {
    this.reads.delete(at);
    this.raft(at).readIndex(this.sent.length);
    return this.crossings(() => this.reads.get(at) !== undefined);
  }

  #deliver(isDue: (message: Message) => boolean): boolean {
    for (const member of this.members.values())
      while (member.collect() !== undefined || member.writes.length > 0) member.completeWrites(1);
    const due = this.#flights.filter(isDue);
    this.#flights = this.#flights.filter((message) => !isDue(message));
    for (const message of due) if (!this.isLost(message)) this.raft(message.to).step(message);
    return due.length > 0;
  }
}

test.each([1, 3])("with %i voters a site, a subscriber waits for two crossings", (count) => {
  const sites = new Sites(layout(count));
  expect([sites.write("b1"), sites.read("b1")]).toEqual([2, 2]);
  expect([sites.write("c1"), sites.read("c1")]).toEqual([4, 4]);
});

test.each([1, 3])("with %i voters a site, the leader reads what a follower committed", (count) => {
  const sites = new Sites(layout(count));
  sites.write("b1");
  const { commitIndex } = sites.raft("b1");
  expect(sites.raft("a1")).toMatchObject({
    commitIndex: commitIndex - 1,
    acknowledgedIndex: commitIndex,
  });
  expect(sites.read("a1")).toBe(2);
  expect(sites.reads.get("a1")).toBe(commitIndex);
});

test.each([
  { down: ["a2", "b2"], crossings: 2 },
  { down: ["b2", "b3"], crossings: 4 },
  { down: ["a2", "a3"], crossings: 4 },
])("without $down, a subscriber waits for $crossings crossings", ({ down, crossings }) => {
  const sites = new Sites(layout(3));
  for (const id of down) sites.down.add(id);
  expect([sites.write("b1"), sites.read("b1")]).toEqual([crossings, crossings]);
});

test("a read outlasts any lag of its follower's log", () => {
  const sites = new Sites(layout(1));
  sites.isLost = ({ type, to }) => type === "append" && to === "b1";
  sites.write("c1");
  sites.raft("b1").readIndex(1);
  sites.pass(timing.electionTicks + 1);
  sites.isLost = () => false;
  sites.pass(2);
  expect(sites.reads.get("b1")).toBe(sites.raft("a1").lastIndex);
});

test("no permit is given during a change of members", () => {
  const sites = new Sites(layout(1));
  sites.down.add("d1");
  sites.raft("a1").proposeConfiguration({ ...layout(1), learners: ["d1"] });
  expect([sites.write("b1"), sites.write("b1")]).toEqual([4, 2]);
});

test("a subscription ends unless the voter reports clients again", () => {
  const sites = new Sites(layout(3));
  sites.pass(20 * timing.leaseTicks);
  expect(sites.write("b1")).toBe(4);
  sites.raft("b1").reportClients();
  sites.pass(1);
  expect(sites.write("b1")).toBe(2);
});

test.each([
  ["in one site", hierarchy({ all: ["a1", "b1", "c1"] }), undefined],
  ["if the leader's site is a quorum", hierarchy({ "a:3": ["a1"], b: ["b1"] }), undefined],
  ["if two sites are no quorum", hierarchy({ a: ["a1"], b: ["b1"], "c:2": ["c1"] }), undefined],
  ["for a witness", { ...layout(1), witnesses: ["b1"] }, undefined],
  ["with leases", layout(1), 50],
] as const)("no message is added %s", (_, configuration, leaseMs) => {
  const sites = new Sites(configuration, leaseMs);
  expect(sites.write("b1") + sites.read("b1")).toBeLessThanOrEqual(8);
  const added = sites.sent.filter(({ type }) => /subscribe|permit|stored|confirm/.test(type));
  expect(added).toEqual([]);
});
