/** The global tier falls silent while a zone is sealed. */
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

/** A client holds a lock in /z, which is sealed for its move from `red`. */
async function sealed(to = "blue") {
  const groups = ["red", "blue"].map((name) => groupIn(name, ["us-west"], 3));
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([{ prefix: "/z", consistency: "strict", home: "red" }]);
  const [{ scene }, holder, { client }] = [stage, stage.client("apac"), stage.client("us-west")];
  const names = (cluster: string) => stage.group(cluster).names;
  const held = await stage.done(holder.client.lock("/z/lock").acquire());
  const until = async (cluster: string, home: string, isMoving: boolean) => {
    const { tree } = await stage.group(cluster).led();
    await scene.until("the table has arrived", () => {
      const { zone } = tree.ownership("/z");
      return zone.home === home && isMoving === (zone.moving !== undefined);
    });
  };
  client.zones.move("/z", to).catch(String);
  await until("red", "red", true);
  return { stage, scene, holder, client, held, names, until };
}

test.each(["blue", "eu-west"])("a lock outlasts a stalled move to %s", async (to) => {
  const { stage, scene, held, names } = await sealed(to);
  scene.isolate(names("global")[0]!);
  await scene.run(30_000);
  expect(stage.group("red").leader?.tree.ownership("/z").zone.moving?.to).toBe(to);
  expect(held.isHeld).toBe(true);
  await stage.mend();
  await scene.run(20_000);
  expect(held.isHeld).toBe(true);
});

test.each([true, false])(
  "a holder gives up in time if only the new home hears of the switch (reachable: %s)",
  async (isReachable) => {
    const { stage, scene, holder, held, names, until } = await sealed();
    // The holder must have read the sealed table, and no later one.
    scene.link(names("global"), [...names("red"), ...names("blue")], { delayMs: 300 });
    await until("global", "blue", false);
    holder.withholdsTopology = true;
    scene.isolate(names("global")[0]!);
    await scene.run(15_000);
    expect(held.isHeld).toBe(true);
    scene.link([...names("red"), ...(isReachable ? [] : [holder.name])], names("blue"), {
      cut: true,
    });
    scene.link(names("global"), names("blue"), { cut: false });
    const { tree } = await stage.group("blue").led();
    await scene.until("the lock is free", () => tree.countBelow("/z/lock") !== 1);
    expect(stage.group("red").leader?.tree.ownership("/z").cluster).toBe("red");
    expect(held.isHeld).toBe(false);
  },
);

test("calls that time out name the move", async () => {
  const { stage, scene, holder, names } = await sealed();
  scene.isolate(names("global")[0]!);
  scene.link([holder.name], names("red"), { delayMs: 80 });
  await scene.run(1_000);
  const { client } = holder;
  for (const call of [
    () => client.get("/z"),
    () => client.set("/z", "1"),
    () => client.counter("/z/count").add(1),
    () => client.queue("/z/queue").offer("1"),
  ]) {
    expect(await stage.done(call().then(String, String))).toMatch(/is moving/);
  }
});
