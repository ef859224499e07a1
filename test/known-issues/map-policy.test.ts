/** A replicated map whose fields look like the documents of the policy `map`. */
import { expect, test } from "vitest";
import { staged } from "../simulator/zones/staged.ts";
import { expectKnownIssue } from "./known-issue.ts";

test("a change of the policy keeps a map's fields, or is refused", async () => {
  const { client, done, run } = await staged({ consistency: "eventual" });
  await done(client.replicatedMap("/z/numbers").set("a", 1));
  await done(client.replicatedMap("/z/objects").set("a", { x: 1 }));
  const change = (prefix: string) => done(client.zones.put(prefix, { conflict: "map" }));
  await expect(change("/z/numbers")).rejects.toMatchObject({ code: "BAD_ARGUMENTS" });

  await Promise.allSettled([change("/z/objects")]);
  await run(1_000);

  expect((await done(client.get("/z/objects/a"))).text).toBe('{"x":1}');
  const fields = await done(client.replicatedMap("/z/objects").entries());
  expectKnownIssue("A replicated map can read as empty under a new policy", [...fields.keys()], {
    right: ["a"],
    wrong: [],
  });
});
