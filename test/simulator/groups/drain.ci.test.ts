import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

const cases = ["red", "blue"].flatMap((late) => [0, 500].map((pauseMs) => ({ late, pauseMs })));

test.each(cases)("watches survive the moves of several zones: %j", async ({ late, pauseMs }) => {
  const groups = [groupIn("red", ["us-west"]), groupIn("blue", ["apac"])];
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  const zones = ["/a", "/b", "/c"];
  await stage.start(zones.map((prefix) => ({ prefix, consistency: "strict", home: "red" })));
  const [{ client }, { client: writer }] = [stage.client("eu-west"), stage.client("apac")];
  stage.scene.link(stage.group("global").names, stage.group(late).names, { delayMs: 60 });
  for (const zone of zones) await stage.done(writer.lock(`${zone}/lock`).acquire());
  const nodes = ["/a/busy", "/a/quiet", "/c/busy"];
  for (const path of nodes) await stage.done(writer.create(path));
  const paths = [...nodes, ...nodes];
  const heard = paths.map((): unknown[] => []);
  for (const [at, path] of paths.entries()) {
    const watch = client.watch(path, { recursive: at >= nodes.length });
    await stage.done(watch.ready);
    void (async () => {
      for await (const { stat } of watch) heard[at]?.push(stat?.version);
    })().catch(({ code }) => heard[at]?.push(code));
  }
  let isOver = false;
  const writing = ["/a/busy", "/c/busy"].map(async (path) => {
    while (!isOver) {
      await Promise.all([1, 2].map(() => writer.set(path, "")));
      await stage.client("apac").runtime.pause(5);
    }
  });
  for (const zone of zones) {
    await stage.done(stage.client("us-west").client.zones.move(zone, "blue"));
    await stage.scene.run(pauseMs);
  }
  isOver = true;
  await stage.done(Promise.all(writing));
  await stage.scene.run(30_000);
  for (const [at, path] of paths.entries()) {
    const { stat } = await stage.done(writer.set(path, ""));
    await stage.scene.run(1_000);
    expect
      .soft([path, heard[at]?.at(-1), heard[at]?.length])
      .toEqual([path, stat.version, stat.version]);
  }
});
