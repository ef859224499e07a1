import { describe, expect, test } from "vitest";
import type { Meridian } from "../../src/client.ts";
import { refused } from "../fakes/fake-cluster.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { codeOf } from "../fakes/scene.ts";

describe.each(["eventual", "regional", "quorum"] as const)("a %s read", (consistency) => {
  /** Cuts apac off after a write there, and reads with the write's token in us-west. */
  async function readUnmet(deadlineMs: number | undefined, fault: (fleet: FakeFleet) => void) {
    const fleet = new FakeFleet();
    const { runtime } = fleet;
    const path = "/regions/apac";
    fleet.cluster("apac").seed(path);
    const writer = await fleet.client({ region: "apac" });
    const reader = await fleet.client();
    await runtime.until(reader.get(path, { consistency }));
    for (const server of fleet.select(({ place }) => place.cluster !== "apac"))
      server.freeze("apac");
    await runtime.until(writer.set(path, "milk"));
    for (const server of fleet.select(({ place }) => place.cluster === "apac"))
      server.isSilent = true;
    fault(fleet);
    const beganMs = runtime.nowMs();
    const reading = reader.get(path, { consistency, deadlineMs, after: writer.token });
    return { code: await runtime.until(codeOf(reading)), tookMs: runtime.nowMs() - beganMs };
  }

  test.each([30, 300, 1_000, 3_000, 5_000, undefined])(
    "whose token is not met fails with STALE within a deadline of %s ms",
    async (deadlineMs) => {
      const { code, tookMs } = await readUnmet(deadlineMs, () => undefined);
      expect(code).toBe("STALE");
      expect(tookMs).toBeLessThanOrEqual(deadlineMs ?? 10_000);
    },
  );

  test("with a token is not called stale if no node answers", async () => {
    const silence = (fleet: FakeFleet) => fleet.servers.forEach((it) => (it.isSilent = true));
    expect((await readUnmet(1_000, silence)).code).toBe("REGION_UNAVAILABLE");
  });
});

describe.each([
  { nodes: "edge-us-west", path: "/regions/us-west", consistency: "eventual", home: "us-west" },
  { nodes: "us-west-", path: "/regions/apac", consistency: "regional", home: "apac" },
] as const)("a replica at $nodes that is behind", ({ nodes, path, consistency, home }) => {
  async function lagging() {
    const fleet = new FakeFleet();
    const { runtime } = fleet;
    fleet.cluster(home).seed(path);
    fleet.cluster("global").seed("/global/flag");
    const client: Meridian = await fleet.client();
    await runtime.until(client.get(path, { consistency }));
    const replicas = fleet.select(({ place }) => place.node.startsWith(nodes));
    for (const server of replicas) server.freeze(home);
    const readOwnWrite = async (): Promise<{ isWaiting: boolean; isNear: boolean }> => {
      const text = String(runtime.nowMs());
      await runtime.until(client.set(path, text));
      const beganMs = runtime.nowMs();
      const read = await runtime.until(client.get(path, { consistency }));
      expect(read.text).toBe(text);
      const isNear = read.receipt.servedBy.node.startsWith(nodes);
      return { isWaiting: runtime.nowMs() - beganMs > 100, isNear };
    };
    expect(await readOwnWrite()).toEqual({ isWaiting: true, isNear: false });
    return { fleet, client, replicas, readOwnWrite };
  }

  test("delays one read, and gets reads again as soon as it has caught up", async () => {
    const { fleet, replicas, readOwnWrite } = await lagging();
    for (const pauseMs of [0, 0, 700, 2_000, 30_000]) {
      await fleet.runtime.run(pauseMs);
      expect(await readOwnWrite()).toEqual({ isWaiting: false, isNear: false });
    }
    for (const server of replicas) server.thaw(home);
    await fleet.runtime.run(10);
    expect(await readOwnWrite()).toEqual({ isWaiting: false, isNear: true });
  });

  test("delays one watch, and then no other watch or read", async () => {
    const { fleet, client, replicas, readOwnWrite } = await lagging();
    const { runtime } = fleet;
    await runtime.run(65_000);
    for (const server of replicas) {
      server.script = ({ id, watch, deadlineMs }) => {
        if (watch === undefined) return undefined;
        runtime.after(deadlineMs || 10_000, () => {
          for (const stream of server.streams) stream.respond(id, refused("STALE"));
        });
        return "drop";
      };
    }
    await runtime.until(client.watch(path, { consistency }).ready, 2_100);
    await runtime.until(client.watch(path, { consistency }).ready, 100);
    expect(await readOwnWrite()).toEqual({ isWaiting: false, isNear: false });
  });

  test("still serves the zones of other clusters", async () => {
    const { fleet, client } = await lagging();
    const { receipt } = await fleet.runtime.until(client.get("/global/flag", { consistency }));
    expect(receipt.servedBy.node).toContain(nodes);
  });

  test("is left alone once the client has stopped reading", async () => {
    const { fleet, replicas } = await lagging();
    const requests = (): number => replicas.flatMap(({ seen }) => seen).length;
    await fleet.runtime.run(65_000);
    const before = requests();
    await fleet.runtime.run(30_000);
    expect(requests()).toBe(before);
  });
});
