import { describe, expect, test } from "vitest";
import type { Meridian } from "../src/client.ts";
import type { Runtime } from "../src/runtime.ts";
import { everyCall } from "./fakes/every-call.ts";
import { FakeFleet } from "./fakes/fake-fleet.ts";
import { isGlobal } from "./fakes/scene.ts";

const isClosed = /the client has been closed/;
const web = { service: "web", address: "10.0.0.1", port: 80 };

/** A client, and what it has started and not ended. */
interface Observed {
  readonly fleet: FakeFleet;
  readonly client: Meridian;
  /** Where each pending timer was set. */
  readonly timers: () => readonly string[];
  readonly openChannels: () => number;
}

async function observed(): Promise<Observed> {
  const fleet = new FakeFleet();
  fleet.cluster("global").seed("/locks");
  const timers = new Set<Error>();
  const channels = new Set<object>();
  const after: Runtime["after"] = (delayMs, callback) => {
    const timer = new Error(`a timer of ${delayMs} ms`);
    timers.add(timer);
    const cancel = fleet.runtime.after(delayMs, () => {
      timers.delete(timer);
      callback();
    });
    return () => {
      timers.delete(timer);
      cancel();
    };
  };
  const client = await fleet.client({
    runtime: {
      after,
      nowMs: () => fleet.runtime.nowMs(),
      defer: (callback) => void after(0, callback),
      random: () => fleet.runtime.random(),
      randomBytes: (length) => fleet.runtime.randomBytes(length),
    },
    openChannel: (address) => {
      const channel = fleet.channel(address);
      const close = channel.close.bind(channel);
      channels.add(channel);
      return Object.assign(channel, { close: () => channels.delete(channel) && close() });
    },
  });
  const stacks = (): string[] => [...timers].map(({ stack = "" }) => stack);
  return { fleet, client, timers: stacks, openChannels: () => channels.size };
}

function ephemerals(fleet: FakeFleet): readonly string[] {
  const nodes = [...fleet.cluster("global").nodes];
  return nodes.filter(([, { stat }]) => stat.ephemeralOwner !== 0).map(([path]) => path);
}

const faults: Readonly<Record<string, (fleet: FakeFleet) => void>> = {
  healthy: () => undefined,
  "the global tier is down": (fleet) => fleet.select(isGlobal).forEach((it) => it.kill()),
  "all nodes are down": (fleet) => fleet.servers.forEach((it) => it.kill()),
  "all nodes hang": (fleet) => fleet.servers.forEach((it) => (it.isSilent = true)),
};

describe.each(Object.entries(faults))("%s", (_, fault) => {
  test.each([0, 3, 40, 1_700, 8_000])(
    "a client that closes %i ms into all calls ends them, and leaves no timer or stream",
    async (afterMs) => {
      const { fleet, client, timers, openChannels } = await observed();
      const calls = await everyCall(fleet, client);
      fault(fleet);
      const eventual = {
        "eventual set": () => client.set("/shared", ""),
        "eventual increment": () => client.counter("/shared/count").increment(),
        "quorum read": () => client.get("/shared", { consistency: "quorum" }),
        "hedged read": () => client.get("/shared", { hedgeMs: 5_000 }),
        "lone participant": () => client.doubleBarrier("/locks/lone", 2).enter(),
        "second writer": () => client.readWriteLock("/locks/prices").write(),
        "idle consumer": () => client.queue("/locks/empty").take({ deadlineMs: 60_000 }),
      };
      const open = new Set<string>();
      for (const [name, call] of Object.entries({ ...calls, ...eventual })) {
        if (name === "sibling") continue;
        open.add(name);
        const calling = async (): Promise<unknown> => await call({});
        void Promise.allSettled([calling()]).then(() => open.delete(name));
      }
      await fleet.runtime.run(afterMs);
      await fleet.runtime.until(client.close(), 6_000);
      await fleet.runtime.run(0);
      expect(timers()).toEqual([]);
      expect([...open]).toEqual([]);
      expect(openChannels()).toBe(0);
      const { unreleased } = await client.closed;
      const told = unreleased.flatMap(({ paths = [] }) => paths);
      const untold = ephemerals(fleet).filter((path) => !told.some((it) => path.startsWith(it)));
      expect(untold).toEqual([]);
      expect(unreleased.length === 0).toBe(fault === faults["healthy"]);
      await fleet.runtime.run(60_000);
      expect([timers(), openChannels()]).toEqual([[], 0]);
    },
  );
});

test("every call of a closed client says that it is closed, at once", async () => {
  const { fleet, client, timers, openChannels } = await observed();
  const calls = await everyCall(fleet, client);
  const cached = client.cachedSubtree("/locks");
  const near = await fleet.runtime.until(client.nearCache("/locks"));
  const watch = client.watch("/locks");
  const changes = client.changes();
  await fleet.runtime.until(client.close());
  const others = {
    "cached.get": () => cached.get("/locks"),
    "near.get": () => near.get("/locks"),
    "watch.ready": () => watch.ready,
    "changes.ready": () => changes.ready,
  };
  const wrong: string[] = [];
  for (const [name, call] of Object.entries({ ...calls, ...others })) {
    const calling = async (): Promise<unknown> => await call({});
    const outcome = String(
      await fleet.runtime.until(calling(), 0).catch((error: unknown) => error),
    );
    const isRight = isClosed.test(outcome) && (name in others || outcome.includes("SESSION_EXP"));
    if (!isRight) wrong.push(`${name}: ${outcome}`);
  }
  expect(wrong).toEqual([]);
  expect([timers(), openChannels()]).toEqual([[], 0]);
});

test.each<[string, (client: Meridian) => Promise<unknown>]>([
  ["a lock", (client) => client.lock("/locks/a").acquire()],
  ["a permit", (client) => client.semaphore("/locks/s", 1).acquire()],
  ["a barrier", (client) => client.barrier("/locks/a").wait()],
  ["a double barrier", (client) => client.doubleBarrier("/locks/b", 2).enter()],
  ["an item", (client) => client.queue("/locks/q").take()],
  ["a member's name", (client) => client.membership("/locks/m").join({ name: "a" })],
])("a wait for %s says that its client was closed", async (_, wait) => {
  const { fleet, client } = await observed();
  const other = await fleet.client();
  await fleet.runtime.until(other.lock("/locks/a").acquire());
  await fleet.runtime.until(other.semaphore("/locks/s", 1).acquire());
  await fleet.runtime.until(other.membership("/locks/m").join({ name: "a" }));
  const outcome = wait(client).catch((error: unknown) => error);
  await fleet.runtime.run(1_500);
  await fleet.runtime.until(client.close());
  expect(String(await fleet.runtime.until(outcome, 0))).toMatch(isClosed);
});

/** Takes something, and returns how to give it back. */
type Holding = (client: Meridian) => Promise<{
  readonly held: AsyncDisposable & { readonly releaseError: Error | undefined };
  readonly release: () => Promise<void>;
}>;

const holdings: Readonly<Record<string, Holding>> = {
  lock: async (client) => {
    const held = await client.lock("/locks/a").acquire();
    return { held, release: () => held.release() };
  },
  permit: async (client) => {
    const held = await client.semaphore("/locks/a", 1).acquire();
    return { held, release: () => held.release() };
  },
  item: async (client) => {
    await client.queue("/locks/a").offer("");
    const held = await client.queue("/locks/a").take();
    return { held, release: () => held.release() };
  },
  member: async (client) => {
    const held = await client.membership("/locks/a").join({ name: "a" });
    return { held, release: () => held.leave() };
  },
  instance: async (client) => {
    const held = await client.discovery("/locks/a").register({ ...web, healthTtlMs: 15_000 });
    return { held, release: () => held.deregister() };
  },
};

describe.each(Object.entries(holdings))("a %s", (_, hold) => {
  type End = (client: Meridian, holding: Awaited<ReturnType<Holding>>) => PromiseLike<void>;
  const ends: [string, End][] = [
    ["close", (client) => client.close()],
    ["disposal of the client", (client) => client[Symbol.asyncDispose]()],
    ["release", (_client, { release }) => release()],
    ["disposal", (_client, { held }) => held[Symbol.asyncDispose]()],
  ];

  test("is free when any call that ends it resolves, whichever came first", async () => {
    for (const [firstName, first] of ends) {
      for (const [secondName, second] of ends) {
        const { fleet, client } = await observed();
        const holding = await fleet.runtime.until(hold(client));
        void first(client, holding);
        const left = Promise.resolve(second(client, holding)).then(() => ephemerals(fleet));
        expect(await fleet.runtime.until(left), `${secondName} after ${firstName}`).toEqual([]);
        await fleet.runtime.run(100);
        expect(holding.held.releaseError).toBeUndefined();
      }
    }
  });

  test("that is released twice does not release the next holder", async () => {
    const { fleet, client } = await observed();
    const { held, release } = await fleet.runtime.until(hold(client));
    await fleet.runtime.until(release());
    await fleet.runtime.until(hold(await fleet.client()));
    await fleet.runtime.until(Promise.resolve(held[Symbol.asyncDispose]()));
    expect(ephemerals(fleet)).toHaveLength(1);
  });

  test("that cannot be released says so, and so does its client", async () => {
    const { fleet, client } = await observed();
    const { held, release } = await fleet.runtime.until(hold(client));
    const paths = ephemerals(fleet);
    for (const server of fleet.select(isGlobal)) server.kill();
    await fleet.runtime.until(Promise.resolve(held[Symbol.asyncDispose]()));
    expect(held.releaseError).toMatchObject({ code: "DEADLINE", hint: "pending" });
    await fleet.runtime.until(Promise.all([client.close(), release()]));
    expect(held.releaseError?.message).toMatch(isClosed);
    expect(await client.closed).toMatchObject({ unreleased: [{ cluster: "global", paths }] });
  });
});

test("a connect that is canceled leaves no timer, and opens no further channel", async () => {
  const fleet = new FakeFleet();
  for (const server of fleet.servers.values()) server.isSilent = true;
  const stop = new AbortController();
  fleet.runtime.after(100, () => stop.abort(new Error("canceled")));
  await expect(fleet.client({ signal: stop.signal })).rejects.toThrow("canceled");
  expect(fleet.runtime.pending).toBe(0);
});

test("a sibling that closes last keeps the connections for the other's goodbye", async () => {
  const { fleet, client, openChannels } = await observed();
  const sibling = client.sibling();
  await fleet.runtime.until(client.lock("/locks/a").acquire());
  await fleet.runtime.until(Promise.all([client.close(), sibling.close()]));
  expect([ephemerals(fleet), await client.closed]).toEqual([[], { unreleased: [] }]);
  expect(openChannels()).toBe(0);
});

test("a close ends a session whose first answer is still on its way", async () => {
  const { fleet, client } = await observed();
  void Promise.allSettled([client.create("/locks/a", "", { ephemeral: true })]);
  await fleet.runtime.run(1);
  await fleet.runtime.until(client.close());
  await fleet.runtime.run(100);
  expect(ephemerals(fleet)).toEqual([]);
});
