/** Where a watch can resume after its zone has changed. */
import { expect, test } from "vitest";
import { groupIn } from "../groups/plans.ts";
import { homeIn } from "./policy.ts";
import { a, b, c, eventsOf, staged } from "./staged.ts";

test("a watch resumes at a new home that is far behind in the log of the old one", async () => {
  const { done, run, link, at } = await staged(homeIn("red"), { groups: [groupIn("red", [b])] });
  link(a, "red", { cut: true });
  await done(at(c).create("/z/part"));
  const events = eventsOf(at(c).watch("/z/part", { recursive: true, consistency: "strict" }));
  await run(1_000);
  await done(at(c).zones.put("/z/part", homeIn(a)));
  await done(at(c).create("/z/part/n"));
  await run(8_000);
  expect(events.at(-1)).toBe("created /z/part/n");
});
