/** After a move, `expired` means that nodes are gone. */
import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

async function staged() {
  const groups = ["red", "blue"].map((name) => groupIn(name, ["us-west"]));
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start(["/y", "/z"].map((prefix) => ({ prefix, consistency: "strict", home: "red" })));
  const { client, sessions } = stage.client("apac");
  const held = await stage.done(client.lock("/z/lock").acquire());
  const move = async (to: string) => {
    await stage.done(client.zones.move("/z", to));
    await stage.scene.run(2_000);
  };
  const lose = async (group: string) => {
    await stage.toggle(group, 0);
    await stage.scene.run(10_000);
  };
  const expired = () => sessions.filter((it) => it.state === "expired").map((it) => it.cluster);
  return { stage, client, held, move, lose, expired };
}

test("a client whose nodes in a zone are deleted hears nothing of its moves", async () => {
  const { stage, client, held, move, expired } = await staged();
  await stage.done(client.create("/y/stays", "", { ephemeral: true }));
  await move("blue");
  await stage.done(held.release());
  await stage.done(client.multi([{ kind: "create", path: "/z/e", ephemeral: true }]));
  await stage.done(client.multi([{ kind: "delete", path: "/z/e" }]));
  await move("global");
  await move("eu-west");
  expect(expired()).toEqual([]);
});

test("the loss of a former home expires nothing, and the lock can return there", async () => {
  const { stage, client, held, move, lose, expired } = await staged();
  await move("blue");
  await lose("red");
  await stage.mend();
  await stage.scene.run(10_000);
  await stage.done(client.set("/y", "1"));
  await move("red");
  await stage.scene.run(10_000);
  expect([expired(), held.isHeld]).toEqual([[], true]);
});

test.each(["red", "blue"])("the loss of a node with %s is reported", async (group) => {
  const { stage, client, held, move, lose, expired } = await staged();
  await stage.done(client.create("/y/stays", "", { ephemeral: true }));
  await move("blue");
  await lose(group);
  expect([expired(), held.lost.aborted]).toEqual([[group], group === "blue"]);
});

test("a move expires nothing after another client has deleted the session's node", async () => {
  const { stage, client, held, move, expired } = await staged();
  await stage.done(held.release());
  for (const home of ["blue", "eu-west"]) {
    await stage.done(client.create("/z/e", "", { ephemeral: true }));
    await stage.done(stage.client("eu-west").client.delete("/z/e"));
    await move(home);
  }
  expect(expired()).toEqual([]);
});
