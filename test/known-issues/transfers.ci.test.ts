/** Snapshots that a member cannot take. */
import { test } from "vitest";
import { Stage } from "../simulator/transfers/stage.ts";
import { expectKnownIssue } from "./known-issue.ts";

test("a leader waits longer and longer between transfers that fail", async () => {
  const stage = await Stage.start(5, 300_000);
  const { group, scene, receiver } = stage;
  await group.boot(receiver);
  stage.onStep = (side) => side === "sender" && group.trouble(receiver, { full: true });
  await scene.run(20_000);
  const isEager = stage.attempts.length > 20;
  expectKnownIssue("A transfer that fails is repeated without a pause", isEager, {
    right: false,
    wrong: true,
  });
});
