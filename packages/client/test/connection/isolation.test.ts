import { expect, test } from "vitest";
import { refused } from "../fakes/fake-cluster.ts";
import { FakeFleet } from "../fakes/fake-fleet.ts";
import { attached, codeOf, isGlobal } from "../fakes/scene.ts";

test("in an isolated region strict operations end in time, and later ones fail fast", async () => {
  const { fleet, client } = await attached();
  const { runtime } = fleet;
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  await runtime.run(6_000);
  const startMs = runtime.nowMs();
  const read = codeOf(client.get("/global/a", { deadlineMs: 8_000 }));
  expect(await runtime.until(read)).toBe("GLOBAL_UNAVAILABLE");
  expect(runtime.nowMs() - startMs).toBeLessThanOrEqual(8_010);
  const laterMs = runtime.nowMs();
  for (let n = 0; n < 10; n += 1) {
    const operation = n % 2 === 0 ? client.get("/global/a") : client.set("/global/a", "x");
    expect(await runtime.until(codeOf(operation))).toBe("GLOBAL_UNAVAILABLE");
  }
  expect(runtime.nowMs() - laterMs).toBeLessThan(100);
});

test.each(["silent", "without a leader"])(
  "where the region knows that it is cut off, strict operations end within 2 s: %s",
  async (how) => {
    const fleet = new FakeFleet();
    fleet.cluster("global").seed("/global/a");
    const { runtime } = fleet;
    for (const server of fleet.select(isGlobal)) {
      if (how === "silent") server.isSilent = true;
      else server.script = () => refused("GLOBAL_UNAVAILABLE");
      server.leaderSeen = "";
    }
    for (const server of fleet.select(({ place }) => place.cluster === "us-west")) {
      server.partitionState = "ISOLATED";
    }
    const client = await fleet.client();
    const startMs = runtime.nowMs();
    const strict = { consistency: "strict" } as const;
    const first = [codeOf(client.set("/global/a", "x")), codeOf(client.get("/global/a", strict))];
    const codes = await runtime.until(Promise.all(first));
    expect(codes).toEqual(["GLOBAL_UNAVAILABLE", "GLOBAL_UNAVAILABLE"]);
    expect(runtime.nowMs() - startMs).toBeLessThanOrEqual(2_000);
    // The partition has healed, and the next operations detect that.
    for (const server of fleet.select(isGlobal)) {
      server.isSilent = false;
      server.script = undefined;
      server.leaderSeen = undefined;
    }
    await runtime.run(3_000);
    await runtime.until(client.set("/global/a", "y"));
    expect((await runtime.until(client.get("/global/a", strict))).text).toBe("y");
  },
);

/** All regions are isolated, and only the tier's members in `heard` respond, without a leader. */
async function withoutLeader(from: string, heard: readonly string[], mirrored?: string) {
  const fleet = new FakeFleet();
  fleet.cluster("global").seed("/global/a");
  // A caller in a region without a cluster counts us-west as its own.
  Object.assign(fleet.server("witness-1").place, { region: "us-central" });
  const client = await fleet.client({ region: from });
  for (const server of fleet.select(({ place }) => place.cluster === "global")) {
    server.isSilent = !heard.includes(server.place.region);
    server.leaderSeen = "";
    server.script = () => refused("GLOBAL_UNAVAILABLE");
  }
  for (const server of fleet.select(() => true)) {
    server.partitionState = "ISOLATED";
    server.currentAtMs = fleet.runtime.nowMs() - 5_000;
    server.heardCluster = mirrored;
  }
  const read = () => codeOf(client.get("/global/a", { consistency: "strict", deadlineMs: 60_000 }));
  return { fleet, read };
}

test.each([
  { hears: "a voter elsewhere", from: "us-west", heard: ["eu-central"], code: "none" },
  { hears: "a witness", from: "eu-central", heard: ["eu-central", "us-central"], code: "none" },
  { hears: "another region", from: "us-west", heard: [], mirrored: "apac", code: "none" },
  { hears: "a group", from: "us-west", heard: [], mirrored: "jobs", code: "GLOBAL_UNAVAILABLE" },
  { hears: "its voters", from: "eu-central", heard: ["eu-central"], code: "GLOBAL_UNAVAILABLE" },
])(
  "a failover takes 30 s, and the isolated region hears only $hears: $code",
  async ({ from, heard, mirrored, code }) => {
    const { fleet, read } = await withoutLeader(from, heard, mirrored);
    const outcome = read();
    await fleet.runtime.run(30_000);
    for (const server of fleet.select(isGlobal)) {
      server.isSilent = false;
      server.script = undefined;
      server.leaderSeen = undefined;
    }
    expect(await fleet.runtime.until(outcome)).toBe(code);
  },
);

test.each([
  { outage: "has no quorum", heard: ["eu-central"] },
  { outage: "is silent", heard: [] },
])("if the tier $outage for several regions, later operations fail fast", async ({ heard }) => {
  const { fleet, read } = await withoutLeader("us-west", heard, "apac");
  const first = read();
  await fleet.runtime.run(8_000);
  const startMs = fleet.runtime.nowMs();
  // One of them may be the probe.
  expect(await fleet.runtime.until(Promise.race([read(), read()]))).toBe("GLOBAL_UNAVAILABLE");
  expect(fleet.runtime.nowMs() - startMs).toBeLessThan(100);
  expect(await fleet.runtime.until(first)).toBe("GLOBAL_UNAVAILABLE");
});

test.each([
  { hears: "a voter elsewhere", heard: ["eu-central"] },
  { hears: "a witness", heard: ["us-central"] },
  { hears: "another region", heard: [] },
])("after a minute, a client that hears $hears expects no failover", async ({ heard }) => {
  const { fleet, read } = await withoutLeader("us-west", heard, "apac");
  await fleet.runtime.run(60_000);
  const startMs = fleet.runtime.nowMs();
  expect(await fleet.runtime.until(read())).toBe("GLOBAL_UNAVAILABLE");
  expect(fleet.runtime.nowMs() - startMs).toBeLessThanOrEqual(2_000);
});

test("a member elsewhere that knows a leader counts, however long the isolation", async () => {
  const { fleet, read } = await withoutLeader("us-west", ["eu-central"]);
  await fleet.runtime.run(60_000);
  for (const server of fleet.select(isGlobal)) server.leaderSeen = "global-eu-central-1";
  const outcome = read();
  await fleet.runtime.run(4_000);
  for (const server of fleet.select(isGlobal)) server.script = undefined;
  expect(await fleet.runtime.until(outcome)).toBe("none");
});

test("if the region has restarted, a member elsewhere knows the outage's length", async () => {
  const { fleet, read } = await withoutLeader("us-west", ["eu-central"]);
  for (const server of fleet.select(({ place }) => place.cluster === "us-west")) {
    server.currentAtMs = -(2 ** 40);
  }
  const outcome = read();
  await fleet.runtime.run(4_000);
  for (const server of fleet.select(isGlobal)) server.script = undefined;
  expect(await fleet.runtime.until(outcome)).toBe("none");
});

test("a member elsewhere that has just refused counts, even if its status is late", async () => {
  const fleet = new FakeFleet();
  fleet.cluster("global").seed("/global/a");
  const client = await fleet.client();
  for (const server of fleet.select(isGlobal)) {
    server.script = () => refused("GLOBAL_UNAVAILABLE");
    server.status = () => new Promise(() => undefined) as never;
  }
  for (const server of fleet.select(() => true)) server.partitionState = "ISOLATED";
  const read = codeOf(client.get("/global/a", { consistency: "strict" }));
  await fleet.runtime.run(4_000);
  for (const server of fleet.select(isGlobal)) server.script = undefined;
  expect(await fleet.runtime.until(read)).toBe("none");
});

test("where the region is connected, strict operations wait for a failover", async () => {
  const { fleet, client } = await attached();
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  const read = client.get("/global/a", { consistency: "strict" });
  await fleet.runtime.run(4_000);
  for (const server of fleet.select(isGlobal)) server.isSilent = false;
  expect((await fleet.runtime.until(read)).text).toBe("first");
});

test("it closes by itself when the way is free again", async () => {
  const { fleet, client } = await attached();
  const { runtime } = fleet;
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  await runtime.until(codeOf(client.set("/global/a", "x")));
  expect(await runtime.until(codeOf(client.set("/global/a", "x")))).toBe("GLOBAL_UNAVAILABLE");
  for (const server of fleet.select(isGlobal)) server.isSilent = false;
  await runtime.run(5_000);
  await runtime.until(client.set("/global/a", "y"));
});

test("a region continues at full speed while the global tier is away", async () => {
  const { fleet, client } = await attached();
  fleet.cluster("us-west").seed("/regions/us-west/a");
  for (const server of fleet.select(isGlobal)) server.isSilent = true;
  const lost = codeOf(client.set("/global/a", "x"));
  const startMs = fleet.runtime.nowMs();
  await fleet.runtime.until(client.set("/regions/us-west/a", "y"));
  expect(fleet.runtime.nowMs() - startMs).toBeLessThan(50);
  expect(await fleet.runtime.until(lost)).toBe("UNKNOWN");
});

test("a write at home does not wait for one to another region that is silent", async () => {
  const fleet = new FakeFleet();
  const { runtime } = fleet;
  const client = await fleet.client();
  for (const region of ["us-west", "eu-west"]) {
    fleet.cluster(region).seed(`/regions/${region}/a`);
    await runtime.until(client.set(`/regions/${region}/a`, "first"));
  }
  for (const server of fleet.select(({ place }) => place.cluster === "eu-west")) {
    server.isSilent = true;
  }
  const away = codeOf(client.set("/regions/eu-west/a", "x"));
  const startMs = runtime.nowMs();
  await runtime.until(client.set("/regions/us-west/a", "x"));
  expect(runtime.nowMs() - startMs).toBeLessThan(200);
  expect(await runtime.until(away)).not.toBe("none");
});
