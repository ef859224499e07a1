import { describe, expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import { refused } from "../fakes/fake-cluster.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

type Loss = "killed" | "silent";

const regions = ["us-west", "eu-west", "apac"];

/** A fleet with /shared/a in every region, and a client in us-west that has written it. */
async function scene() {
  const fleet = new FakeFleet();
  fleet.addedZones.push({ prefix: "/shared/s", consistency: "eventual", conflict: "lww" });
  fleet.addedZones.push({ prefix: "/shared/m", consistency: "eventual", conflict: "map" });
  for (const region of regions) fleet.cluster(region).seed("/shared/a");
  const client = await fleet.client();
  const nodesOf = (region: string) => fleet.select(({ place }) => place.cluster === region);
  const until = <T>(promise: Promise<T>): Promise<T> => fleet.runtime.until(promise);
  await until(client.set("/shared/a", "first"));
  await fleet.runtime.run(100);
  return {
    fleet,
    client,
    until,
    nodesOf,
    lose: (region: string, loss: Loss): void => {
      for (const server of nodesOf(region)) {
        if (loss === "killed") server.kill();
        else server.isSilent = true;
      }
    },
    restore: (region: string): void => {
      for (const server of nodesOf(region))
        Object.assign(server, { isDown: false, isSilent: false });
    },
    /** Keeps the further writes of `origin` from reaching `region`. */
    detach: (region: string, origin: string): void => {
      for (const server of nodesOf(region)) server.freeze(origin);
    },
    /** Writes until a write succeeds, and returns the region that took it. */
    writeOn: async (writer: Meridian = client): Promise<string> => {
      for (;;) {
        const written = await until(writer.set("/shared/a", "next").catch(() => undefined));
        if (written !== undefined) return written.receipt.servedBy.region;
        await fleet.runtime.run(1);
      }
    },
    textIn: (region: string, path: string): string | undefined => {
      const node = fleet.cluster(region).nodes.get(path);
      return node && Buffer.from(node.data).toString().split("\n")[0];
    },
  };
}

describe.each<Loss>(["killed", "silent"])("when its region is %s", (loss) => {
  test("a running and a new client write elsewhere within 2 s, and return", async () => {
    const { fleet, lose, restore, writeOn } = await scene();
    lose("us-west", loss);
    let sinceMs = fleet.runtime.nowMs();
    expect(await writeOn()).toBe("eu-west");
    expect(fleet.runtime.nowMs() - sinceMs).toBeLessThan(2_000);
    sinceMs = fleet.runtime.nowMs();
    expect(await writeOn(await fleet.client())).toBe("eu-west");
    expect(fleet.runtime.nowMs() - sinceMs).toBeLessThan(2_000);
    await fleet.runtime.run(30_000);
    restore("us-west");
    for (let turn = 0; turn < 10; turn += 1) {
      await writeOn();
      await fleet.runtime.run(500);
    }
    expect(await writeOn()).toBe("us-west");
  });

  test("pipelined writes stay in order there and back, and none is applied twice", async () => {
    const { fleet, client, until, lose, restore } = await scene();
    const applied: number[] = [];
    for (const region of regions) {
      fleet.cluster(region).listeners.add((changes) => {
        applied.push(...changes.map(({ path }) => Number(path.split("/").at(-1))));
      });
    }
    const codes: Promise<string>[] = [];
    for (let number = 0; number < 2_000; number += 1) {
      if (number === 100) lose("us-west", loss);
      if (number === 700) restore("us-west");
      codes.push(codeOf(client.create(`/shared/${number}`)));
      await fleet.runtime.run(5);
    }
    const told = await until(Promise.all(codes));
    expect(applied).toEqual([...new Set(applied)].toSorted((a, b) => a - b));
    expect(told.filter((code, at) => code !== "UNKNOWN" && !applied.includes(at))).toEqual([]);
    expect(fleet.cluster("eu-west").nodes.has("/shared/600")).toBe(true);
    expect(fleet.cluster("us-west").nodes.has("/shared/1999")).toBe(true);
  });

  test("a counter goes on elsewhere, and a lost update is not repeated", async () => {
    const { fleet, client, until, nodesOf, lose, detach, textIn } = await scene();
    detach("eu-west", "us-west");
    const counter = client.counter("/shared/n");
    await until(counter.add(1));
    const doubtful = codeOf(counter.add(10));
    while (textIn("us-west", "/shared/n/us-west") !== "11") await fleet.runtime.run(0.5);
    // The node has applied the update. Its answer is lost.
    for (const server of nodesOf("us-west")) server.isSilent = true;
    await fleet.runtime.run(5);
    lose("us-west", loss);
    expect(await until(doubtful)).toBe("UNKNOWN");
    await until(counter.add(100));
    expect(textIn("eu-west", "/shared/n/eu-west")).toBe("100");
    expect(textIn("eu-west", "/shared/n/us-west")).toBeUndefined();
  });

  test("a set and a map go on", async () => {
    const { client, until, lose, detach } = await scene();
    const [set, map] = [client.replicatedSet("/shared/s"), client.replicatedMap("/shared/m")];
    detach("eu-west", "us-west");
    await until(set.add("lost"));
    lose("us-west", loss);
    await until(Promise.all([set.add("x"), map.set("k", 1)]));
    expect(await until(codeOf(set.delete("lost", { deadlineMs: 5_000 })))).not.toBe("none");
    client.forget("us-west");
    expect([await until(set.values()), await until(map.get("k"))]).toEqual([["x"], 1]);
  });
});

describe.each<Loss>(["killed", "silent"])("a counter whose region is %s", (loss) => {
  test("an addition returns its own count, although its region stops taking writes", async () => {
    const { fleet, client, until, lose, restore, detach, writeOn } = await scene();
    lose("us-west", loss);
    expect(await writeOn()).toBe("eu-west");
    restore("us-west");
    detach("us-west", "eu-west");
    fleet.latencyMs = 30;
    // Additions are under way at each of their steps when us-west is found to be back.
    const sums: Promise<number | string>[] = [];
    for (let number = 0; number < 100; number += 1) {
      const sum = client.counter(`/shared/n${number}`).add(2);
      sums.push(sum.catch(({ message }: Error) => message));
      await fleet.runtime.run(20);
    }
    expect(new Set(await until(Promise.all(sums)))).toEqual(new Set([2]));
  });

  test("an addition returns the sum, although its region is lost before that is read", async () => {
    const { fleet, client, until, lose, detach, textIn } = await scene();
    detach("eu-west", "us-west");
    const sum = client.counter("/shared/n").add(2);
    while (textIn("us-west", "/shared/n/us-west") !== "2") await fleet.runtime.run(0.5);
    await fleet.runtime.run(fleet.latencyMs + 0.5);
    lose("us-west", loss);
    expect(await until(sum)).toBe(2);
  });
});

test("a version from a lost region does not match another value elsewhere", async () => {
  const { fleet, client, until, lose, detach, writeOn, textIn } = await scene();
  for (const region of ["eu-west", "apac"]) detach(region, "us-west");
  const { stat } = await until(client.set("/shared/a", "only in the west"));
  await until(client.create("/shared/b"));
  lose("us-west", "killed");
  await writeOn();
  await writeOn();
  const { version } = stat;
  expect(fleet.cluster("eu-west").nodes.get("/shared/a")?.stat.version).toBe(version);
  const refusals = [
    client.set("/shared/a", "blind", { version }),
    client.delete("/shared/a", { version }),
    client.multi([{ kind: "check", path: "/shared/a", version }]),
    client.set("/shared/b", "exists"),
    client.get("/shared/b"),
  ];
  expect(await until(Promise.all(refusals.map(codeOf)))).toEqual([
    ...Array.from({ length: 4 }, () => "STALE"),
    expect.stringMatching(/STALE|DEADLINE/),
  ]);
  const told = await fleet.client();
  expect(await until(codeOf(told.set("/shared/a", "blind", { version })))).toBe("STALE");
  expect(textIn("eu-west", "/shared/a")).toBe("next");
});

test("conditional writes go on in a region that has all that the client has seen", async () => {
  const { client, until, lose, writeOn } = await scene();
  lose("us-west", "killed");
  await writeOn();
  const { stat } = await until(client.get("/shared/a"));
  const { receipt } = await until(client.set("/shared/a", "b", { version: stat.version }));
  expect(receipt.servedBy.region).toBe("eu-west");
  await until(client.siblings("/shared/a").resolve("c"));
});

test("writes return only once their region has those that were made elsewhere", async () => {
  const { fleet, nodesOf, lose, restore, detach, writeOn } = await scene();
  detach("us-west", "eu-west");
  lose("us-west", "killed");
  await writeOn();
  restore("us-west");
  const takers = async (): Promise<readonly string[]> => {
    const regionsOfWrites: string[] = [];
    for (let turn = 0; turn < 20; turn += 1) {
      regionsOfWrites.push(await writeOn());
      await fleet.runtime.run(300);
    }
    return regionsOfWrites;
  };
  expect(await takers()).not.toContain("us-west");
  for (const server of nodesOf("us-west")) server.thaw("eu-west");
  expect((await takers()).at(-1)).toBe("us-west");
});

test("no part of a write goes to a region that may not hold it", async () => {
  const { fleet, until, nodesOf, lose } = await scene();
  const residency = ["us-west", "apac"];
  fleet.addedZones.push({ prefix: "/shared/kept", consistency: "eventual", residency });
  const client = await fleet.client();
  lose("us-west", "killed");
  const create = (path: string) => ({ kind: "create", path }) as const;
  const { receipt } = await until(client.multi([create("/shared/b"), create("/shared/kept")]));
  expect(receipt.servedBy.region).toBe("apac");
  const mixed = client.multi([create("/shared/c"), create("/regions/us-west/c")]);
  expect(await until(codeOf(mixed))).toBe("REGION_UNAVAILABLE");
  expect(nodesOf("eu-west").flatMap(({ seen }) => seen)).toEqual([]);
});

test("a client stays through an election, but not without a quorum", async () => {
  const { fleet, client, until, nodesOf, writeOn } = await scene();
  const lead = (isLed: boolean): void => {
    for (const server of nodesOf("us-west")) {
      server.leaderSeen = isLed ? undefined : "";
      server.script = isLed ? undefined : () => refused("NOT_LEADER");
    }
  };
  lead(false);
  const waiting = client.set("/shared/a", "b");
  await fleet.runtime.run(3_000);
  lead(true);
  expect((await until(waiting)).receipt.servedBy.region).toBe("us-west");
  await fleet.runtime.run(10_000);
  lead(false);
  expect(await writeOn()).toBe("eu-west");
});

test("a client that hears no region gives none up", async () => {
  const { fleet, client, until, lose, restore } = await scene();
  for (const region of regions) lose(region, "silent");
  const waiting = client.set("/shared/a", "b");
  await fleet.runtime.run(4_000);
  for (const region of regions) restore(region);
  expect((await until(waiting)).receipt.servedBy.region).toBe("us-west");
});

test.each<Loss>(["killed", "silent"])(
  "an idle client's first call after a takeover from a %s home reaches the new one",
  async (loss) => {
    const { fleet, until, lose } = await scene();
    const [writer, reader] = [await fleet.client(), await fleet.client()];
    await fleet.runtime.run(3_000);
    lose("apac", loss);
    const prefix = "/regions/apac";
    const moved = { from: "apac", isLost: true, fence: 1_000 };
    fleet.addedZones.push({ prefix, consistency: "regional", home: "eu-west", moved });
    fleet.ownerOf = () => "eu-west";
    fleet.cluster("eu-west").seed(prefix);
    const calls = [writer.set(prefix, "b"), reader.get(prefix, { consistency: "strict" })];
    expect(await until(Promise.all(calls.map(codeOf)))).toEqual(["none", "none"]);
  },
);
