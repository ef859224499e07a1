/** Waiters go on through a partition, also where their region takes other writes provisionally. */
import { expect, test } from "vitest";
import { Stage } from "./stage.ts";

test("a lock's waiter and a delayed offer outlast a partition", { timeout: 120_000 }, async () => {
  const stage = new Stage(3, { globalVoters: 1, regionalVoters: 1 });
  await stage.start([{ prefix: "/late", consistency: "strict", degraded: "provisional" }]);
  const [far, near] = [stage.client("apac").client, stage.client("us-west").client];
  const held = await stage.done(near.lock("/late/lock").acquire());
  const waiting = far.lock("/late/lock").acquire();
  await stage.scene.run(2_000);
  stage.cut("apac", true);
  await stage.scene.run(10_000);
  const offer = far.delayQueue("/late/jobs").offer("job", { delayMs: 1, deadlineMs: 90_000 });
  const outcomes = Promise.allSettled([waiting, offer]);
  await stage.scene.run(20_000);
  await stage.done(held.release());
  stage.scene.heal();
  expect(await stage.done(outcomes)).toMatchObject([
    { value: { isHeld: true } },
    { value: undefined },
  ]);
  expect(await stage.done(near.delayQueue("/late/jobs").size())).toBe(1);
});
