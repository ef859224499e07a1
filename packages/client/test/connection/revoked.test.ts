import { MeridianError } from "@meridian/wire";
import { describe, expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import type { ClientChannel } from "../../src/connection/channel.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import type { FakeServer } from "../fakes/fake-server.ts";
import { codeOf } from "../fakes/scene.ts";

const [strict, regional, lock] = ["/global/a", "/regions/us-west/a", "/locks/a"];
const refusal = new MeridianError("UNAUTHENTICATED", "the certificate is revoked");

/** A fleet in which `refuse` makes nodes cut a client's streams and refuse its new ones. */
function scene() {
  const fleet = new FakeFleet();
  for (const path of [strict, "/locks", lock]) fleet.cluster("global").seed(path);
  fleet.cluster("us-west").seed(regional);
  let refuses: (server: FakeServer) => boolean = () => false;
  const cuts = new Set<() => void>();
  const openChannel = (address: string): ClientChannel => {
    const server = fleet.server(address.slice(0, address.indexOf(":")));
    const channel = fleet.channel(address);
    const isRefused = (): boolean => refuses(server) && !server.isDown && !server.isSilent;
    const gated = <T extends { close(): void }>(open: () => T, end: (error: Error) => void): T => {
      const stream = open();
      const cut = (error: MeridianError): void => (stream.close(), end(error));
      if (isRefused()) {
        stream.close();
        fleet.runtime.after(2, () => end(refusal));
      } else cuts.add(() => isRefused() && cut(new MeridianError("REGION_UNAVAILABLE", "lost")));
      return stream;
    };
    return {
      topology: (options) => (isRefused() ? Promise.reject(refusal) : channel.topology(options)),
      status: (options) => (isRefused() ? Promise.reject(refusal) : channel.status(options)),
      close: () => channel.close(),
      follow: (to) => gated(() => channel.follow(to), to.onClose.bind(to)),
      session: (to) => gated(() => channel.session(to), to.onClose.bind(to)),
    };
  };
  const refuse = (which: typeof refuses): void => {
    refuses = which;
    for (const cut of cuts) cut();
  };
  return { fleet, openChannel, refuse };
}

async function drain(events: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of events);
}

const calls: Record<string, (client: Meridian) => Promise<unknown>> = {
  "strict write": (client) => client.set(strict, "x"),
  "regional write": (client) => client.set(regional, "x"),
  "strict read": (client) => client.get(strict),
  "regional read": (client) => client.get(regional),
  "eventual read": (client) => client.exists(strict, { consistency: "eventual" }),
  "hedged read": (client) => client.exists(strict, { consistency: "eventual", hedgeMs: 5 }),
  "quorum read": (client) => client.exists(strict, { consistency: "quorum" }),
  counter: (client) => client.counter("/global/count").add(1),
};

const waits: Record<string, (client: Meridian) => Promise<unknown>> = {
  "strict watch": (client) => drain(client.watch(strict, { consistency: "strict" })),
  "regional watch": (client) => drain(client.watch(regional)),
  "eventual watch": (client) => drain(client.watch(strict, { consistency: "eventual" })),
  "change stream": (client) => drain(client.changes({ cluster: "global" })),
  "cached subtree": (client) => drain(client.cachedSubtree(strict)),
  barrier: (client) => client.barrier(lock).wait(),
  queue: (client) => client.queue("/locks/queue").take(),
};

/** Starts every piece of work, and returns an object that receives their outcomes. */
function start(work: typeof calls, client: Meridian): Record<string, string> {
  const outcomes = all(work, "waiting");
  for (const [name, run] of Object.entries(work)) {
    void codeOf(run(client)).then((code) => (outcomes[name] = code));
  }
  return outcomes;
}

function all(work: typeof calls, outcome: string): Record<string, string> {
  return Object.fromEntries(Object.keys(work).map((name) => [name, outcome]));
}

/** A running client that has used every kind of call, and waits in every way. */
async function running() {
  const { fleet, openChannel, refuse } = scene();
  const client = await fleet.client({ openChannel });
  const round = async (): Promise<Record<string, string>> => {
    const outcomes = start(calls, client);
    await fleet.runtime.run(12_000);
    return outcomes;
  };
  const waiting = start(waits, client);
  expect(await round()).toEqual(all(calls, "none"));
  return { fleet, refuse, round, waiting };
}

describe.each(["nothing", "isDown", "isSilent"] as const)("with third nodes: %s", (fault) => {
  test("all work of a revoked client gets UNAUTHENTICATED, until it is reinstated", async () => {
    const { fleet, refuse, round, waiting } = await running();
    const third = fleet.select(({ place }) => place.node.endsWith("-3"));
    if (fault !== "nothing") for (const server of third) server[fault] = true;
    refuse(() => true);
    for (const _ of [1, 2, 3]) expect(await round()).toEqual(all(calls, "UNAUTHENTICATED"));
    expect(waiting).toEqual(all(waits, "UNAUTHENTICATED"));
    refuse(() => false);
    await round();
    expect(await round()).toEqual(all(calls, "none"));
  });
});

test.each(["global-us-east-1", "us-west-1", "us-west-2", "edge-us-west"])(
  "the refusal of %s alone ends nothing",
  async (node) => {
    const { refuse, round, waiting } = await running();
    refuse(({ place }) => place.node === node);
    for (const _ of [1, 2]) expect(await round()).toEqual(all(calls, "none"));
    expect(waiting).toEqual(all(waits, "waiting"));
  },
);

test("one node's refusal while the others are down is an outage, and ends no watch", async () => {
  const { fleet, openChannel, refuse } = scene();
  const client = await fleet.client({ openChannel });
  const waiting = start(waits, client);
  await fleet.runtime.run(1_000);
  for (const node of ["us-west-2", "us-west-3"]) fleet.server(node).isDown = true;
  refuse(({ place }) => place.node === "us-west-1");
  expect(await fleet.runtime.until(codeOf(client.set(regional, "x")))).toBe("REGION_UNAVAILABLE");
  expect(waiting).toEqual(all(waits, "waiting"));
});

test("a session that is let in again before it expires has no gap in its writes", async () => {
  const { fleet, openChannel, refuse } = scene();
  const client = await fleet.client({ openChannel });
  await fleet.runtime.until(client.create("/global/own", "", { ephemeral: true }));
  refuse(() => true);
  expect(await fleet.runtime.until(codeOf(client.set(strict, "1")))).toBe("UNAUTHENTICATED");
  refuse(() => false);
  await fleet.runtime.run(2_000);
  expect(await fleet.runtime.until(codeOf(client.set(strict, "2")))).toBe("none");
});

test("connecting tells a revoked client from one that a single endpoint refuses", async () => {
  const { fleet, openChannel, refuse } = scene();
  const endpoints = ["us-west-1:1", "us-west-2:1", "us-west-3:1"];
  fleet.server("us-west-3").isDown = true;
  refuse(() => true);
  expect(await codeOf(fleet.client({ openChannel, endpoints }))).toBe("UNAUTHENTICATED");
  refuse(({ place }) => place.node === "us-west-1");
  fleet.runtime.after(1_000, () => (fleet.server("us-west-3").isDown = false));
  const both = ["us-west-3:1", "us-west-1:1"];
  expect(await codeOf(fleet.client({ openChannel, endpoints: both }))).toBe("none");
});
