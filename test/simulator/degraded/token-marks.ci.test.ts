/** Causal tokens whose positions alone would let a mirror answer with an older value. */
import { withRouting } from "@meridian/calls";
import { randomOf } from "@meridian/replica/harness";
import { CallOptions, Consistency, errorCodeName, Request, Response } from "@meridian/wire";
import { describe, expect, test, vi } from "vitest";
import { EventTrace } from "../trace.ts";
import { knownAfterMs } from "./faults.ts";
import { World, worldRegions } from "./world.ts";

vi.setConfig({ testTimeout: 120_000 });

const [east, second, third] = worldRegions as [string, string, string];
const levels = {
  strict: Consistency.STRICT,
  regional: Consistency.REGIONAL,
  eventual: Consistency.EVENTUAL,
  quorum: Consistency.QUORUM,
};
type Level = keyof typeof levels;

/** A caller in one region. A read yields the value or the error's code. */
interface Caller {
  /** Returns the causal token. */
  set(path: string, text: string): Promise<string>;
  get(path: string, level: Level, token: string): Promise<string>;
}

/** A platform whose zone /z has the znode /z/a. */
async function started(way: "the SDK" | "plain gRPC", zone: object) {
  const world = new World(1, randomOf(1), false, new EventTrace());
  const { tiers } = world;
  const { scene } = tiers;
  const done = <T>(work: Promise<T>): Promise<T> => scene.clock.settled(work);
  tiers.extend = (services, { others, sessions, clock, topology, place }) => {
    const connectionTo = (address: string) => {
      return { channel: scene.network.openChannel(place.node, address), release: () => undefined };
    };
    return withRouting(services, sessions, {
      others,
      clock,
      topology: () => topology,
      connectionTo,
    });
  };
  await tiers.start();
  const { client: admin } = await done(world.connect("admin", east, 120_000));
  await done(admin.zones.put("/z", zone));
  await scene.run(500);
  await done(admin.create("/z/a", "old"));
  await scene.run(500);
  const cut = async (region: string, isCut: boolean = true): Promise<void> => {
    const others = worldRegions.filter((it) => it !== region).flatMap((it) => tiers.within(it));
    scene.link(tiers.within(region), others, { cut: isCut });
    await scene.run(knownAfterMs + 3_000);
  };
  const callers = [];
  for (const region of worldRegions)
    callers.push(way === "the SDK" ? await done(sdkIn(world, region)) : plainIn(world, region));
  return { world, admin, done, cut, scene, callers: callers as [Caller, Caller, Caller] };
}

async function sdkIn(world: World, region: string): Promise<Caller> {
  const { clock } = world.tiers.scene;
  const { client } = await world.connect(`app-${region}`, region, 120_000);
  await client.get("/z/a", { consistency: "regional" });
  return {
    async set(path, text) {
      await clock.settled(client.set(path, text));
      return client.token;
    },
    async get(path, consistency, token) {
      const reader = client.sibling({ token });
      const answer = reader.get(path, { consistency }).then(
        ({ text }) => text,
        ({ code }: { code: string }) => code,
      );
      return await clock.settled(answer.finally(() => void reader.close()));
    },
  };
}

function plainIn({ tiers }: World, region: string): Caller {
  const { scene } = tiers;
  const { coordination } = tiers.group(region).life(tiers.group(region).names[0]!).part.services();
  const execute = async (asked: object, token: string) => {
    const caller = {
      address: "app",
      identities: [],
      deadlineMs: 8_000,
      signal: new AbortController().signal,
    };
    const options = CallOptions.decode(CallOptions.encode({ token }));
    const call = coordination!.execute(
      Request.decode(Request.encode(asked)),
      caller as never,
      options,
    );
    const answer = await scene.clock.settled(Promise.resolve(call));
    return { ...Response.decode(Response.encode(answer.response)), token: answer.token ?? "" };
  };
  return {
    async set(path, text) {
      const { error, token } = await execute(
        { set: { path, data: Buffer.from(text), version: -1 } },
        "",
      );
      expect(error).toBeUndefined();
      return token;
    },
    async get(path, level, token) {
      const { error, node } = await execute({ get: { path }, consistency: levels[level] }, token);
      return error ? errorCodeName(error.code) : Buffer.from(node?.data ?? []).toString();
    },
  };
}

test.each(["watch", "change stream"])(
  "the resume token of a %s names its zone table",
  async (kind) => {
    const zone = { consistency: "regional", home: east };
    const { world, admin, done, cut, scene, callers } = await started("the SDK", zone);
    const [, writer, reader] = callers;
    await cut(third);
    await done(admin.zones.put("/z/new", { ...zone, home: second }));
    await scene.run(2_000);
    const { client } = await done(world.connect("follower", second, 120_000));
    const stream = kind === "watch" ? client.watch("/z/new") : client.changes({ prefix: "/z/new" });
    await done(stream.ready);
    await writer.set("/z/new", "new");
    const tokenOfWrite = async (): Promise<string> => {
      for await (const event of stream) {
        const changes = "changes" in event ? event.changes : [event];
        if (changes.some(({ text }) => text === "new")) return event.token;
      }
      return "";
    };
    expect(await reader.get("/z/new", "regional", await done(tokenOfWrite()))).toBe("STALE");
  },
);

describe.each(["the SDK", "plain gRPC"] as const)("through %s", (way) => {
  const homeIn = (home: string) => ({ consistency: "regional", home }) as const;

  test("a region that has missed a move refuses a token from the new home", async () => {
    const { admin, done, cut, scene, callers } = await started(way, homeIn(east));
    const [, writer, reader] = callers;
    await done(admin.create(`/regions/${third}/own`, "here"));
    await cut(third);
    await done(admin.zones.move("/z", second));
    await scene.run(2_000);
    const token = await writer.set("/z/a", "new");
    expect(await reader.get("/z/a", "regional", "")).toBe("old");
    expect(await reader.get("/z/a", "regional", token)).toBe("STALE");
    expect(await reader.get("/z/a", "eventual", token)).toBe("STALE");
    expect(await reader.get(`/regions/${third}/own`, "regional", token)).toBe("here");
    await cut(third, false);
    expect(await reader.get("/z/a", "regional", token)).toBe("new");
  });

  test("a region that has missed a new zone refuses a token from its home", async () => {
    const { admin, done, cut, scene, callers } = await started(way, homeIn(east));
    const [, writer, reader] = callers;
    await cut(third);
    await done(admin.zones.put("/z/new", homeIn(second)));
    await scene.run(2_000);
    const token = await writer.set("/z/new", "new");
    expect(await reader.get("/z/new", "regional", token)).toBe("STALE");
  });

  test("the token of a pending write shows it, or is refused", async () => {
    const zone = { consistency: "strict", degraded: "provisional" };
    const { cut, callers } = await started(way, zone);
    const [far, , near] = callers;
    await cut(third);
    const token = await near.set("/z/a", "new");
    expect(await near.get("/z/a", "regional", token)).toBe("new");
    expect(await far.get("/z/a", "regional", "")).toBe("old");
    for (const level of ["regional", "eventual", "quorum", "strict"] as const)
      expect([level, await far.get("/z/a", level, token)]).toEqual([level, "STALE"]);
    await cut(third, false);
    for (const caller of callers)
      for (const level of ["regional", "quorum", "strict"] as const)
        expect([level, await caller.get("/z/a", level, token)]).toEqual([level, "new"]);
  });
});

test("once its write has settled, a client's token no longer needs its region", async () => {
  const zone = { consistency: "strict", degraded: "provisional" };
  const { cut, callers } = await started("the SDK", zone);
  const [far, , near] = callers;
  await cut(third);
  await near.set("/z/a", "new");
  await cut(third, false);
  const token = await near.set(`/regions/${third}`, "later");
  await cut(third);
  expect(await far.get("/z/a", "regional", token)).toBe("new");
});
