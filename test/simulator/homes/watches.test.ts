/** Watches whose paths belong to several clusters, at once or one after another. */
import type { Meridian, Watch } from "@meridian/client";
import { expect, test } from "vitest";
import { Stage, writerRegions } from "../writers/stage.ts";

async function stageWith(seed: number): Promise<Stage> {
  const stage = new Stage(seed, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/carts", consistency: "regional", home: "us-west" }]);
  return stage;
}

/** Collects the data of a watch's events, and the code of the error that ends it. */
function record(watch: Watch): readonly string[] {
  const told: string[] = [];
  void (async () => {
    for await (const { text = "" } of watch) told.push(text);
  })().catch((error: { code: string }) => told.push(error.code));
  return told;
}

/** What a watch from a token reports in each region. */
async function resumed(stage: Stage, path: string, from: string): Promise<readonly string[]> {
  const told = stage.clients.map(({ client }) => record(client.watch(path, { from })));
  await stage.scene.run(2_000);
  return told.map((texts) => texts.join());
}

async function tour(stage: Stage, client: Meridian, zone: string, homes: readonly string[]) {
  for (const home of homes) {
    await stage.done(client.zones.move(zone, home));
    await stage.done(client.set(`${zone}/n`, home));
    await stage.scene.run(1_000);
  }
}

const everywhere = (told: string): readonly string[] => writerRegions.map(() => told);
const tours: readonly [string, readonly string[]][] = [
  ["/carts", ["eu-west", "apac"]],
  ["/carts", ["eu-west", "us-west"]],
  ["/carts", ["eu-west", "apac", "us-west"]],
  ["/regions/us-west", ["eu-west", "us-west"]],
];

test.each(tours)(
  "a watch that resumes after %s moved to %j reports each home's writes",
  async (zone, homes) => {
    const stage = await stageWith(7);
    const { client } = stage.client("apac");
    const path = `${zone}/n`;
    await stage.done(client.create(path));
    await stage.scene.run(3_000);
    const first = client.watch(path);
    await stage.done(first.ready);
    await stage.scene.run(3_000);
    first.close();
    await stage.done(client.set(path, "first"));
    await tour(stage, client, zone, homes);
    expect(await resumed(stage, path, first.token)).toEqual(everywhere(`first,${homes.join()}`));
  },
);

test.each(tours)("so does a watch from a write's token (%s, %j)", async (zone, homes) => {
  const stage = await stageWith(7);
  const [{ client }, { client: mover }] = [stage.client("us-west"), stage.client("apac")];
  const path = `${zone}/n`;
  await stage.done(client.create(path));
  await stage.scene.run(3_000);
  const from = client.token;
  await tour(stage, mover, zone, homes);
  expect(await resumed(stage, path, from)).toEqual(everywhere(homes.join()));
  await stage.done(client.get(path, { consistency: "strict" }));
  const { token } = client;
  await stage.done(mover.set(path, "next"));
  expect(await resumed(stage, path, token)).toEqual(everywhere("next"));
});

test("a watch that leaves a region which has not heard of a move skips no write", async () => {
  const stage = await stageWith(7);
  const [{ client }, { client: mover }] = [stage.client("apac"), stage.client("us-west")];
  await stage.done(mover.create("/carts/n"));
  await stage.scene.run(3_000);
  const first = client.watch("/carts/n");
  await stage.done(first.ready);
  stage.scene.link(stage.group("apac").names, stage.group("global").names, { cut: true });
  await tour(stage, mover, "/carts", ["eu-west"]);
  await stage.scene.run(15_000);
  expect(await resumed(stage, "/carts/n", first.token)).toEqual(["", "eu-west", "eu-west"]);
});

test("a watch resumes after a move without the history of the old home", async () => {
  const stage = await stageWith(7);
  const [{ client }, { client: mover }] = [stage.client("apac"), stage.client("us-west")];
  await stage.done(mover.create("/carts/n"));
  await stage.scene.run(3_000);
  const first = client.watch("/carts/n");
  const told = record(first);
  await tour(stage, mover, "/carts", ["eu-west"]);
  // The restart begins the history at a snapshot.
  for (let step = 0; step < 150; step += 1) await stage.done(client.set("/regions/apac", ""));
  await stage.scene.run(15_000);
  await stage.toggle("apac", 0);
  await stage.mend();
  await stage.done(mover.set("/carts/n", "later"));
  await stage.scene.run(15_000);
  expect(told).toEqual(["eu-west", "later"]);
});

test.each(["/", "/regions"])("a strict watch of %s reports the zones below it", async (path) => {
  const stage = await stageWith(7);
  const { client } = stage.client("apac");
  await stage.scene.run(3_000);
  const watch = client.watch(path, { recursive: true, consistency: "strict" });
  await stage.done(watch.ready);
  const told = record(watch);
  const paths = ["/global", "/regions/apac", "/regions/us-west", "/shared"];
  for (const zone of paths) {
    await stage.done(client.create(`${zone}/n`, zone));
    await stage.scene.run(1_000);
  }
  expect(told).toEqual(paths.filter((zone) => zone.startsWith(path)));
});

test("a watch at the global tier goes on in a region when a zone appears below it", async () => {
  const stage = await stageWith(7);
  const { client } = stage.client("apac");
  const watch = client.watch("/global", { recursive: true, consistency: "strict" });
  await stage.done(watch.ready);
  const told = record(watch);
  const { zones } = stage.client("eu-west").client;
  await stage.done(zones.put("/global/own", { consistency: "regional", home: "eu-west" }));
  await stage.scene.run(15_000);
  await stage.done(client.create("/global/own/n", "below"));
  await stage.scene.run(3_000);
  expect(told).toEqual(["", "below"]);
});

test("a strict watch goes to a region that may hold every zone below it", async () => {
  const stage = await stageWith(7);
  const { client } = stage.client("apac");
  const restrict = async (home: string): Promise<void> => {
    const zone = { consistency: "regional", home, residency: [home] } as const;
    await stage.done(client.zones.put(`/global/${home}`, zone));
    await stage.scene.run(3_000);
  };
  await restrict("eu-west");
  const watch = client.watch("/global", { recursive: true, consistency: "strict" });
  await stage.done(watch.ready);
  const told = record(watch);
  await stage.done(client.create("/global/eu-west/n", "restricted"));
  await restrict("us-west");
  await stage.scene.run(10_000);
  expect([told[0], told.at(-1)]).toEqual(["restricted", "UNSUPPORTED"]);
});
