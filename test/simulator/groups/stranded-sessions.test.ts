import { expect, test } from "vitest";
import { Stage } from "../writers/stage.ts";
import { groupIn } from "./plans.ts";

/** By this record, the old home refuses an earlier SDK that was disconnected during the move. */
test("an old home knows where a session's lock went, even without its copy", async () => {
  const groups = [groupIn("jobs", ["us-west"])];
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([{ prefix: "/z", consistency: "strict" }]);
  const { client } = stage.client("us-west");
  await stage.done(client.create("/z/held", "", { ephemeral: true }));
  const { stat } = await stage.done(client.get("/z/held"));
  await stage.done(client.zones.move("/z", "jobs"));
  await stage.scene.run(30_000);
  const { tree } = stage.group("global").leader!;
  expect(tree.get("/z/held")).toBeUndefined();
  expect(tree.branchesOf(stat.ephemeralOwner).clusters).toEqual(["jobs"]);
});

test("a lease and a session keep their timeouts at a home that grants shorter ones", async () => {
  const groups = [groupIn("jobs", ["us-west"])];
  const stage = new Stage(1, { globalVoters: 1, regionalVoters: 1, groups });
  await stage.start([]);
  const sessions = ["kept", "else"].map((mark, at) => {
    return { sessionId: at + 1, secret: Buffer.from(mark.padEnd(16)), timeoutMs: 900_000 };
  });
  const { others } = await stage.group("global").led();
  await stage.done(others.execute("jobs", { keepSessions: { sessions, open: true } }));
  const { tree } = await stage.group("jobs").led();
  expect([1, 2].map((id) => tree.session(id)?.timeoutMs)).toEqual([900_000, 900_000]);
});
