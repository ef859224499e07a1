/** Runs statements of docs/concepts and of the recovery tiers that span regions or take time. */
import type { Meridian } from "@meridian/client";
import { Consistency } from "@meridian/wire";
import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

const home = "/regions/eu-west";

interface Platform {
  readonly stage: Stage;
  readonly europe: Meridian;
  readonly asia: Meridian;
  /** Waits for an operation, and returns its error code or "none". */
  readonly codeOf: (work: Promise<unknown>) => Promise<string>;
}

async function started(zones: readonly object[] = [], regionalVoters = 1): Promise<Platform> {
  const stage = new Stage(7, { globalVoters: 1, regionalVoters });
  await stage.start(zones);
  await stage.scene.run(1_000);
  const codeOf = (work: Promise<unknown>): Promise<string> => {
    return stage.done(work.then(() => "none").catch((error: { code: string }) => error.code));
  };
  const [europe, asia] = [stage.client("eu-west").client, stage.client("apac").client];
  return { stage, europe, asia, codeOf };
}

function lose(stage: Stage, cluster: string): void {
  for (const name of stage.group(cluster).names) stage.group(cluster).crash(name);
}

test("one cluster serves a read at the level that its answer names, or refuses it", async () => {
  const { stage } = await started();
  const [node = ""] = stage.group("eu-west").names;
  const channel = stage.scene.network.openChannel("client-eu-west", node);
  const levelOf = (path: string, consistency: number): Promise<unknown> => {
    const answer = channel.execute({ get: { path }, consistency }, { deadlineMs: 5_000 });
    const level = answer.then(({ response }) => response?.consistency);
    return stage.done(level.catch((error: { code: string }) => error.code));
  };
  const { UNSPECIFIED, QUORUM, STRICT, EVENTUAL } = Consistency;
  expect(await levelOf(home, UNSPECIFIED)).toBe(STRICT);
  expect(await levelOf("/regions/apac", UNSPECIFIED)).toBe("MOVED");
  expect(await levelOf("/shared", UNSPECIFIED)).toBe(EVENTUAL);
  expect(await levelOf(home, QUORUM)).toBe(STRICT);
  expect(await levelOf("/regions/apac", QUORUM)).toBe("MOVED");
  expect(await levelOf("/shared", QUORUM)).toBe("UNSUPPORTED");
});

test("a strict read sees a write that was called before it, and not awaited", async () => {
  const { stage, asia } = await started();
  await stage.done(asia.create(`${home}/a`, "old"));
  const writing = asia.set(`${home}/a`, "new");
  const { text, receipt } = await stage.done(asia.get(`${home}/a`, { consistency: "strict" }));
  expect([text, receipt.stalenessMs]).toEqual(["new", 0]);
  await stage.done(writing);
});

test("a session's timeout is clamped to between 2 s and 120 s", async () => {
  const { stage, europe } = await started();
  for (const sessionTimeoutMs of [1_000, 500_000]) {
    await stage.done(europe.sibling({ sessionTimeoutMs }).set(home, ""));
  }
  const sessions = [...(stage.group("eu-west").leader?.tree.sessions() ?? [])];
  expect(sessions.map(({ timeoutMs }) => timeoutMs).toSorted((a, b) => a - b)).toEqual([
    2_000, 120_000,
  ]);
});

test("a session outlives its leader, and reports its connection meanwhile", async () => {
  const { stage, europe } = await started([], 3);
  await stage.done(europe.create(`${home}/me`, "", { ephemeral: true }));
  await stage.scene.run(1_000);
  const states: string[] = [];
  europe.onSession(({ state }) => states.push(state));
  const group = stage.group("eu-west");
  group.crash(group.leader?.place.node ?? "");
  await stage.done(europe.set(`${home}/me`, "still"));
  await stage.done(europe.close());
  expect([...new Set(states)]).toEqual(["detached", "attached", "closed"]);
});

test("a TTL node goes within 2 s after its time, counted from its last change", async () => {
  const { stage, europe } = await started();
  const path = `${home}/ticket`;
  const isThere = (): boolean => stage.group("eu-west").leader?.tree.get(path) !== undefined;
  await stage.done(europe.create(path, "", { ttlMs: 3_000 }));
  await stage.scene.run(2_000);
  await stage.done(europe.set(path, "again"));
  await stage.scene.run(2_900);
  expect(isThere()).toBe(true);
  await stage.scene.run(2_100);
  expect(isThere()).toBe(false);
});

test("sets and maps need a zone that cannot lose their concurrent changes", async () => {
  const policies = ["lww", "set", "map", "fww"];
  const { europe, codeOf } = await started(
    policies.map((conflict) => ({ prefix: `/${conflict}`, consistency: "eventual", conflict })),
  );
  const found: string[] = [];
  for (const zone of ["/global", home, ...policies.map((conflict) => `/${conflict}`)]) {
    const set = await codeOf(europe.replicatedSet(`${zone}/s`).add(1));
    found.push(`${set} ${await codeOf(europe.replicatedMap(`${zone}/m`).set("a", 1))}`);
  }
  const [both, neither] = ["none none", "UNSUPPORTED UNSUPPORTED"];
  expect(found).toEqual([both, both, both, "none UNSUPPORTED", "UNSUPPORTED none", neither]);
});

test("in an eventual zone, each node of a multi competes with other regions alone", async () => {
  const { stage, europe, asia } = await started();
  const paths = ["/shared/a", "/shared/b"];
  stage.cut("apac", true);
  await stage.done(europe.multi(paths.map((path) => ({ kind: "create", path, data: "multi" }))));
  await stage.scene.run(100);
  await stage.done(asia.create("/shared/b", "later"));
  stage.cut("apac", false);
  await stage.scene.until("the regions agree", () => stage.isLevel("/shared"));
  const read = paths.map(async (path) => (await europe.get(path)).text);
  expect(await stage.done(Promise.all(read))).toEqual(["multi", "later"]);
});

test("a quota reaches a region that was cut off when it is back", async () => {
  const { stage, europe, asia, codeOf } = await started();
  stage.cut("apac", true);
  const quotas = JSON.stringify([{ path: "/regions/apac", nodesMax: 2 }]);
  await stage.done(europe.create("/meridian/quotas", quotas));
  for (const name of ["a", "b"]) await stage.done(asia.create(`/regions/apac/${name}`));
  stage.cut("apac", false);
  await stage.scene.run(10_000);
  expect(await codeOf(asia.create("/regions/apac/c"))).toBe("QUOTA_EXCEEDED");
  expect((await stage.done(asia.children("/regions/apac"))).names).toEqual(["a", "b"]);
});

test("a provisional write beyond a quota ends REJECTED, and fww takes none", async () => {
  const late = { consistency: "strict", degraded: "provisional" };
  const { stage, europe, asia, codeOf } = await started([
    { prefix: "/late", ...late },
    { prefix: "/first", ...late, conflict: "fww" },
  ]);
  stage.cut("apac", true);
  await stage.scene.run(6_000);
  const written = await stage.done(asia.create("/late/a"));
  expect(await codeOf(asia.create("/first/a"))).toBe("UNSUPPORTED");
  await stage.done(europe.create("/meridian/quotas", '[{"path":"/late","nodesMax":1}]'));
  await stage.scene.run(1_000);
  stage.cut("apac", false);
  expect(await stage.done(written.settled)).toBe("REJECTED");
});

test("pilot light: a takeover waits for the cluster that owns the zone table", async () => {
  const zone = { prefix: "/orders", consistency: "regional", home: "eu-west" };
  const { stage, europe, asia, codeOf } = await started([zone]);
  await stage.done(europe.create("/orders/1"));
  await stage.scene.run(1_000);
  lose(stage, "eu-west");
  lose(stage, "global");
  expect(await codeOf(asia.zones.moveLost("/orders"))).toBe("GLOBAL_UNAVAILABLE");
  for (const name of stage.group("global").names) await stage.group("global").boot(name);
  await stage.scene.run(10_000);
  await stage.done(asia.zones.moveLost("/orders"));
  await stage.done(asia.set("/orders/1", "paid"));
});

test("active-active: a lost region's clients read on, and its writes arrive later", async () => {
  const { stage, europe, asia } = await started();
  await stage.done(europe.create("/shared/a", "copied"));
  await stage.scene.run(1_000);
  const { client: reader } = await stage.connect("eu-west", "reader");
  stage.cut("eu-west", true);
  await stage.done(europe.create("/shared/b", "stranded"));
  lose(stage, "eu-west");
  expect((await stage.done(reader.get("/shared/a"))).text).toBe("copied");
  await stage.done(asia.set("/shared/a", "elsewhere"));
  await stage.mend();
  await stage.scene.until("the regions agree", () => stage.isLevel("/shared"));
  expect((await stage.done(asia.get("/shared/b"))).text).toBe("stranded");
});
