import type { GroupMember } from "@meridian/replica";
import { type Group, Scene } from "@meridian/replica/harness";
import { expect, test } from "vitest";
import type { LeaseService } from "../../src/etcd/lease/lease.ts";
import type { LeaseRequest } from "../../src/etcd/protocol/messages.ts";
import type { StreamCall, StreamListener } from "../../src/etcd/server/call.ts";
import { callAs, servicesAt } from "./support/services.ts";

const plan = { cluster: "us-west", voters: 3 };
const ttlMs = 10_000;
/** clientv3's interval for repeating a renewal, and its delay before opening another stream. */
const retryMs = 500;

const services = new WeakMap<GroupMember, LeaseService>();

function leasesAt(group: Group, member: GroupMember): LeaseService {
  const known = services.get(member);
  if (known !== undefined) return known;
  const service = servicesAt(group, member).leases;
  services.set(member, service);
  return service;
}

/** A stream of lease renewals to one node. */
class Renewals {
  error: Error | undefined;
  readonly answers: { readonly TTL: number }[] = [];
  readonly #member: GroupMember;
  readonly #id: unknown;
  #listener: StreamListener<LeaseRequest> | undefined;

  constructor(group: Group, member: GroupMember, id: unknown) {
    this.#member = member;
    this.#id = id;
    const call: Pick<StreamCall<LeaseRequest, object>, "send" | "end" | "listen"> = {
      send: (answer) => this.answers.push(answer as { TTL: number }) > 0,
      end: (error) => (this.error = error),
      listen: (listener) => (this.#listener = listener),
    };
    leasesAt(group, member).keepAlive({ ...call, caller: callAs([]).request.caller } as StreamCall<
      LeaseRequest,
      object
    >);
  }

  /** Whether the stream is still open. It breaks when its node goes down. */
  isOpenIn({ members }: Group): boolean {
    return this.error === undefined && members.includes(this.#member);
  }

  send(): void {
    this.#listener?.onMessage({ ID: this.#id } as LeaseRequest);
  }
}

/**
 * Keeps a lease alive like clientv3: it renews every third of the TTL, at any node that responds.
 */
class Keeper {
  /** Longest interval between two responses. */
  silenceMs = 0;
  isLost = false;
  readonly #group: Group;
  readonly #id: unknown;
  #stream: Renewals | undefined;
  #turn = 0;
  #answeredMs = 0;
  #nextSendMs = 0;
  #nextStreamMs = 0;

  constructor(group: Group, id: unknown) {
    this.#group = group;
    this.#id = id;
  }

  look(nowMs: number): void {
    for (const { TTL } of this.#stream?.answers.splice(0) ?? []) {
      this.isLost ||= TTL <= 0;
      this.#answeredMs = nowMs;
      this.#nextSendMs = nowMs + ttlMs / 3;
    }
    this.silenceMs = Math.max(this.silenceMs, nowMs - this.#answeredMs);
    if (this.#stream?.isOpenIn(this.#group) === false) {
      this.#stream = undefined;
      this.#nextStreamMs = nowMs + retryMs;
    }
    if (this.#stream === undefined && nowMs >= this.#nextStreamMs) {
      const { members } = this.#group;
      const member = members[(this.#turn += 1) % members.length];
      if (member !== undefined) this.#stream = new Renewals(this.#group, member, this.#id);
    }
    if (nowMs < this.#nextSendMs) return;
    this.#stream?.send();
    this.#nextSendMs = nowMs + retryMs;
  }
}

test("leases live on while a leader is killed every ten seconds", async () => {
  const scene = new Scene(11, [plan]);
  const group = await scene.group(plan);
  const leader = await group.led();
  const granting = leasesAt(group, leader).grant({ TTL: ttlMs / 1_000, ID: 0 }, callAs([]));
  const { ID } = await scene.clock.settled(granting);
  const keepers = Array.from({ length: 3 }, () => new Keeper(group, ID));
  const stepMs = 250;
  let dead: string | undefined;
  for (let nowMs = 0; nowMs < 60_000; nowMs += stepMs) {
    await scene.run(stepMs);
    for (const keeper of keepers) keeper.look(nowMs);
    if (nowMs % 10_000 === 5_000 && group.leader !== undefined) {
      dead = group.leader.place.node;
      group.crash(dead, scene.random());
    }
    // A busy machine takes several seconds to start a process.
    if (nowMs % 10_000 === 9_000 && dead !== undefined) await group.boot(dead);
  }
  expect(keepers.map(({ isLost }) => isLost)).toEqual([false, false, false]);
  expect(Math.max(...keepers.map(({ silenceMs }) => silenceMs))).toBeLessThan(ttlMs * 0.7);
});

test("a node that cannot know whether a lease lives sends its client on soon", async () => {
  const scene = new Scene(12, [plan]);
  const group = await scene.group(plan);
  const leader = await group.led();
  const [near] = group.followers;
  if (near === undefined) throw new Error("three voters have followers");
  const known = new Renewals(group, near, { low: 77, high: 0, unsigned: false });
  scene.isolate(near.place.node);
  known.send();
  await scene.run(1_500);
  expect(known.error?.message).toContain("possibly due to previous leader failure");
  scene.heal();
  await scene.run(5_000);
  expect(leader.place.node).not.toBe(near.place.node);
  const again = new Renewals(group, near, { low: 77, high: 0, unsigned: false });
  again.send();
  await scene.run(200);
  expect(again.answers).toMatchObject([{ TTL: 0 }]);
});

test("every member tells the time left of a lease, also just after a renewal", async () => {
  const scene = new Scene(13, [plan]);
  const group = await scene.group(plan);
  const leader = await group.led();
  const { ID } = await scene.clock.settled(leasesAt(group, leader).grant({ TTL: 60 }, callAs([])));
  const left = (): Promise<object[]> => {
    const asked = group.members.map((member) =>
      leasesAt(group, member).timeToLive({ ID }, callAs([])),
    );
    return scene.clock.settled(Promise.all(asked));
  };
  await scene.run(20_500);
  expect(await left()).toMatchObject([{ TTL: 39 }, { TTL: 39 }, { TTL: 39 }]);
  const renewals = new Renewals(group, group.followers[0]!, ID);
  renewals.send();
  while (renewals.answers.length === 0) await scene.run(1);
  for (const answer of await left()) expect((answer as { TTL: number }).TTL).toBeGreaterThan(58);
});

/** Starts a cluster and grants a lease. The result includes the time of the grant. */
async function granted(TTL: number, voters: number) {
  const own = { ...plan, voters };
  const scene = new Scene(14, [own]);
  const group = await scene.group(own);
  const granting = leasesAt(group, await group.led()).grant({ TTL, ID: 0 }, callAs([]));
  const { ID } = await scene.clock.settled(granting);
  const restartLeader = async (): Promise<void> => {
    const { node } = (await group.led()).place;
    group.crash(node);
    await group.boot(node);
    await group.led();
    await scene.run(500);
  };
  const lives = (): boolean => group.members.some(({ tree }) => tree.sessionCount > 0);
  return { scene, group, ID, restartLeader, lives };
}

test("pauses of the leader add only themselves to a lease", async () => {
  const { scene, lives } = await granted(15, 1);
  const lived: boolean[] = [];
  for (let round = 0; round < 3; round += 1) {
    await scene.run(7_000);
    lived.push(lives());
    scene.clock.jump(5_000);
  }
  expect(lived).toEqual([true, true, false]);
});

test.each([1, 3])(
  "a long lease ends although leaders of %i voters keep changing",
  async (voters) => {
    const { scene, restartLeader, lives } = await granted(60, voters);
    const lived: boolean[] = [];
    for (let round = 0; round < 3; round += 1) {
      await scene.run(27_000);
      lived.push(lives());
      await restartLeader();
    }
    expect(lived).toEqual([true, true, false]);
  },
);

test.each([24_000, 24_100, 24_200, 24_300, 50_000])(
  "a renewal after %i ms holds in full at the next leader",
  async (silentMs) => {
    const { scene, group, ID, restartLeader, lives } = await granted(60, 3);
    await scene.run(silentMs);
    const renewals = new Renewals(group, group.followers[0]!, ID);
    renewals.send();
    await scene.until("the renewal is answered", () => renewals.answers.length > 0);
    await restartLeader();
    await scene.run(57_000);
    expect([renewals.answers[0]?.TTL, lives()]).toEqual([60, true]);
  },
);

test("the renewals of a stream are answered in their order", async () => {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  await group.led();
  await scene.run(1_000);
  const leases = leasesAt(group, group.followers[0]!);
  // A long lease, a short one and an unknown one each take their own time.
  await scene.clock.settled(leases.grant({ ID: 1, TTL: 600 }, callAs([])));
  await scene.clock.settled(leases.grant({ ID: 2, TTL: 5 }, callAs([])));
  const heard: unknown[] = [];
  leases.keepAlive({
    caller: callAs([]).caller,
    send: ({ TTL }: { TTL: number }) => heard.push(TTL) > 0,
    end: (error?: Error) => heard.push(error ?? "end"),
    listen(listener: StreamListener<LeaseRequest>) {
      for (const ID of [1, 3, 2, 1, 3]) listener.onMessage({ ID });
      listener.onEnd();
    },
  } as never);
  await scene.until("the stream ends", () => heard.length === 6, 10_000);
  expect(heard).toEqual([600, 0, 5, 600, 0, "end"]);
});

test("a renewal waits for a leader that is about to be back", async () => {
  const scene = new Scene(12, [plan]);
  const group = await scene.group(plan);
  await group.led();
  const near = group.followers[0]!;
  const { ID } = await scene.clock.settled(leasesAt(group, near).grant({ TTL: 9 }, callAs([])));
  await scene.run(1_000);
  scene.isolate(near.place.node);
  await scene.until("the contact is too old", () => !near.vouches);
  const renewals = new Renewals(group, near, ID);
  renewals.send();
  scene.heal();
  await scene.run(1_500);
  expect(renewals).toMatchObject({ error: undefined, answers: [{ TTL: 9 }] });
});
