import { MeridianError } from "@meridian/wire";
import { expect, test } from "vitest";
import type { RecipeContext } from "../../../src/recipes/recipe-context.ts";
import { editValue } from "../../../src/recipes/shared-values/edit-value.ts";

test("an edit that may have been made ends with UNKNOWN, also when its time is over", async () => {
  const caller = new AbortController();
  const node = { text: "1", data: Buffer.from("1"), stat: { version: 0, dataLength: 1 } };
  const context = {
    client: {
      get: () => Promise.resolve(node),
      set: () => {
        caller.abort(new Error("given up"));
        return Promise.reject(new MeridianError("UNKNOWN", "it was sent"));
      },
    },
    runtime: { after: () => () => undefined, random: () => 0 },
    router: { policyOf: () => ({ consistency: "eventual", conflict: "map" }), pinOf: () => "a" },
    deadlineMs: 1_000,
  } as unknown as RecipeContext;
  const edited = editValue(
    context,
    { path: "/a", use: "map", edit: () => "2" },
    { signal: caller.signal },
  );
  await expect(edited).rejects.toMatchObject({ code: "UNKNOWN" });
});
