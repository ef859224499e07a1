import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { Stage } from "../writers/stage.ts";

async function stageWith(seed: number): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/carts", consistency: "regional", home: "us-west" }]);
  // Leaves time for a fault between two steps of a move.
  stage.scene.link(stage.group("global").names, stage.group("eu-west").names, { delayMs: 200 });
  return stage;
}

function zoneOf(stage: Stage) {
  return stage.group("global").leader?.tree.ownership("/carts").zone;
}

test.each(["move", "moveLost"] as const)(
  "%s succeeds if the new home falls silent after the switch",
  async (method) => {
    const stage = await stageWith(1);
    await stage.scene.run(1_000);
    if (method === "moveLost") stage.cut("us-west", true);
    const steps: string[] = [];
    const options = { deadlineMs: 30_000, onStep: (step: string) => steps.push(step) };
    const moving = stage.client("apac").client.zones[method]("/carts", "eu-west", options);
    await stage.scene.until("it switches", () => zoneOf(stage)?.home === "eu-west", 30_000);
    stage.cut("eu-west", true);
    expect(await stage.done(moving)).toMatchObject({ from: "us-west", to: "eu-west" });
    expect(steps).not.toContain("started");
  },
);

test("a caller that loses the table's cluster during a move learns how to find out", async () => {
  const stage = await stageWith(2);
  const { client, name } = stage.client("apac");
  const moving = client.zones.move("/carts", "eu-west", { deadlineMs: 4_000 }).then(String, String);
  await stage.scene.until("it is sealed", () => zoneOf(stage)?.moving !== undefined);
  stage.scene.link([name], stage.group("global").names, { cut: true });
  expect(await stage.done(moving)).toMatch(/UNKNOWN.*meridian zone show \/carts/);
  expect(zoneOf(stage)?.home).toBe("eu-west");
});

test.each(["asked for", "sealed"])(
  "a caller that cancels a move once it is %s is in doubt",
  async (step) => {
    const stage = await stageWith(2);
    const { client } = stage.client("apac");
    stage.scene.link(stage.group("global").names, stage.group("eu-west").names, { delayMs: 100 });
    const caller = new AbortController();
    const options = { signal: caller.signal, onStep: () => caller.abort() };
    const moving = client.zones.move("/carts", "eu-west", options).then(String, String);
    await stage.scene.run(100);
    if (step === "asked for") caller.abort();
    expect(await stage.done(moving)).toMatch(/UNKNOWN.*canceled.*meridian zone show \/carts/);
    await stage.scene.until("it has moved", () => zoneOf(stage)?.home === "eu-west");
  },
);

test("a caller that cancels once its change has applied learns of the success", async () => {
  const stage = await stageWith(2);
  const { client, name } = stage.client("apac");
  stage.scene.link([name], stage.group("apac").names, { delayMs: 500 });
  const caller = new AbortController();
  const options = { signal: caller.signal };
  const change = client.zones.put("/carts", { edge: "none" }, options).then(() => "ok", String);
  await stage.scene.until("it applies", () => zoneOf(stage)?.edge === "none");
  await stage.scene.run(200);
  caller.abort();
  expect(await stage.done(change)).toBe("ok");
});

test("a move that could not even be asked for is not in doubt", async () => {
  const stage = await stageWith(3);
  const { client, name } = stage.client("apac");
  stage.scene.link([name], stage.group("global").names, { cut: true });
  const moving = client.zones.move("/carts", "eu-west", { deadlineMs: 4_000 }).then(String, String);
  expect(await stage.done(moving)).toMatch(/GLOBAL_UNAVAILABLE/);
  stage.scene.heal();
  await stage.scene.run(3_000);
  expect(zoneOf(stage)).toMatchObject({ home: "us-west" });
});

test("a move that is asked for again while it is sealed joins it, and tells its end", async () => {
  const stage = await stageWith(4);
  const first = stage.client("apac").client.zones.move("/carts", "eu-west").then(String, String);
  await stage.scene.until("it is sealed", () => zoneOf(stage)?.moving !== undefined);
  stage.cut("eu-west", true);
  const second = stage.client("us-west").client.zones.move("/carts", "eu-west");
  expect(await stage.done(second.then(String, String))).toMatch(/accepts writes again/);
  expect(await stage.done(first)).toMatch(/accepts writes again/);
});

test("a takeover does not begin to switch after its caller has given up", async () => {
  const stage = await stageWith(5);
  await stage.done(stage.client("us-west").client.create("/carts/n"));
  await stage.scene.run(1_000);
  stage.cut("us-west", true);
  const { zones } = stage.client("apac").client;
  const taking = zones.moveLost("/carts", "eu-west", { deadlineMs: 2_000 }).then(String, String);
  expect(await stage.done(taking)).toMatch(/UNKNOWN/);
  const shown = await stage.done(zones.show("/carts"));
  await stage.scene.run(10_000);
  expect(await stage.done(zones.show("/carts"))).toEqual(shown);
});

test("a takeover does not wait for the new home beyond its caller's deadline", async () => {
  const stage = await stageWith(6);
  await stage.done(stage.client("us-west").client.create("/carts/n"));
  await stage.scene.run(1_000);
  stage.cut("us-west", true);
  const { zones } = stage.client("apac").client;
  const taking = zones.moveLost("/carts", "eu-west", { deadlineMs: 6_000 });
  await stage.scene.until("it switches", () => zoneOf(stage)?.home === "eu-west", 30_000);
  stage.cut("eu-west", true);
  expect(await stage.done(taking)).toMatchObject({ from: "us-west", to: "eu-west" });
});

test("a refusal is no verdict while an earlier attempt goes on at another member", async () => {
  const fates: string[] = [];
  for (const place of [0, 1, 2]) {
    const stage = new Stage(7, { globalVoters: 3, regionalVoters: 1 });
    await stage.start([{ prefix: "/carts", consistency: "regional", home: "us-west" }]);
    await stage.scene.run(1_000);
    const { client, name } = stage.client("apac");
    // Only one member takes the home for lost, and the client loses that member meanwhile.
    const member = stage.group("global").names.slice(place, place + 1);
    const silent = ["us-west", "apac"].flatMap((region) => stage.group(region).names);
    stage.scene.link(member, silent, { cut: true });
    const taking = client.zones.moveLost("/carts", "eu-west").catch(String);
    await stage.scene.run(200);
    stage.scene.link(member, [name], { cut: true });
    const fate = await stage.done(taking);
    await stage.scene.run(10_000);
    if (zoneOf(stage)?.home === "eu-west") fates.push(JSON.stringify(fate));
  }
  expect(fates).toEqual([expect.stringMatching(/UNKNOWN.*meridian zone show/)]);
});

test("nor is it after a narrower residency has made the caller reconnect", async () => {
  const stage = await stageWith(9);
  const { client } = stage.client("us-west");
  const { zones } = client;
  // The global tier gets the zone into its history, from which it must later remove it.
  await stage.done(zones.move("/carts", "global"));
  await stage.done(client.create("/carts/n"));
  await stage.done(zones.move("/carts", "us-west"));
  await stage.scene.run(40_000);
  // The first attempt waits for its new home, while another operator rules that home out.
  stage.scene.link(stage.group("global").names, stage.group("eu-west").names, { delayMs: 1_000 });
  const moving = stage.client("apac").client.zones.move("/carts", "eu-west").then(String, String);
  await stage.scene.run(300);
  await stage.done(zones.put("/carts", { residency: ["us-west"] }));
  expect(await stage.done(moving)).toMatch(/UNKNOWN.*may be stored only in us-west.*zone show/);
  await stage.scene.run(10_000);
  expect(await stage.done(zones.show("/carts"))).toMatchObject({ home: "us-west" });
});

test("a caller that misses the answer to a region's removal is left in doubt", async () => {
  const stage = new Stage(8, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const { client, name } = stage.client("apac");
  const { names, leader } = stage.group("global");
  stage.scene.link(names, stage.group("eu-west").names, { delayMs: 200 });
  const removal = client.regions.remove("eu-west").then(String, String);
  await stage.scene.run(200);
  stage.scene.link([name], names, { cut: true });
  const fate = await stage.done(removal);
  expect(leader?.tree.isRemoved("eu-west")).toBe(true);
  expect(fate).toMatch(/UNKNOWN.*repeat the request/);
});

test("a move to a group is refused if its zone is removed during the first copy", async () => {
  const stage = new Stage(9, {
    globalVoters: 1,
    regionalVoters: 1,
    groups: [groupIn("red", ["apac"])],
  });
  await stage.start();
  const { zones } = stage.client("apac").client;
  stage.scene.link(stage.group("global").names, stage.group("red").names, { delayMs: 10 });
  const fates = new Set<string>();
  for (let delayMs = 0; delayMs <= 120; delayMs += 8) {
    const prefix = `/z${delayMs}`;
    await stage.done(zones.put(prefix, { consistency: "strict" }));
    const moving = zones.move(prefix, "red").then(
      () => "moved",
      ({ code }) => code,
    );
    await stage.scene.run(delayMs);
    await stage.done(Promise.allSettled([stage.client("us-west").client.zones.remove(prefix)]));
    fates.add(await stage.done(moving));
  }
  expect(fates).toEqual(new Set(["BAD_ARGUMENTS"]));
});

test("a move names the residency that has come to exclude its new home", async () => {
  const stage = new Stage(9, { globalVoters: 1, regionalVoters: 1 });
  await stage.start();
  const { client } = stage.client("us-west");
  stage.scene.link(stage.group("global").names, stage.group("apac").names, { delayMs: 40 });
  const fates = new Set<string>();
  for (let delayMs = 0; delayMs <= 600; delayMs += 40) {
    const prefix = `/z${delayMs}`;
    await stage.done(client.zones.put(prefix, { consistency: "strict" }));
    const moving = client.zones.move(prefix, "apac").then(
      () => "moved",
      ({ message }) => /may be stored only in|excludes the home/.exec(message)?.[0] ?? message,
    );
    await stage.scene.run(delayMs);
    const narrowed = { residency: ["us-east", "eu-west", "us-west"] };
    await stage.done(
      Promise.allSettled([stage.client("eu-west").client.zones.put(prefix, narrowed)]),
    );
    fates.add(await stage.done(moving));
  }
  expect(fates).toEqual(new Set(["may be stored only in", "excludes the home", "moved"]));
});
