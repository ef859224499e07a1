/** A write during a partition brings deleted ancestors back, which go with their last child. */
import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

test.for([1, 127, 300])(
  "a recursive delete removes revived parents, with %d znodes below them",
  { timeout: 120_000 },
  async (count) => {
    const stage = new Stage(16, { globalVoters: 1, regionalVoters: 1 });
    await stage.start([{ prefix: "/rate", consistency: "eventual" }]);
    const [far, near] = [stage.client("apac").client, stage.client("us-west").client];
    const { scene } = stage;
    await stage.done(near.create("/rate/1/user", "", { parents: true }));
    await scene.run(2_000);
    stage.cut("apac", true);
    const paths = Array.from({ length: count }, (_, at) => `/rate/1/user/${at}`);
    await stage.done(Promise.all(paths.map((path) => far.create(path))));
    await stage.done(near.delete("/rate/1", { recursive: true }));
    scene.heal();
    await scene.run(10_000);
    expect((await stage.done(near.children("/rate/1/user"))).names).toHaveLength(count);
    await stage.done(near.delete("/rate/1", { recursive: true }));
    expect((await stage.done(near.exists("/rate/1"))).exists).toBe(false);
  },
);
