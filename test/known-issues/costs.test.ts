import { test, vi } from "vitest";
import { b, staged } from "../simulator/zones/staged.ts";
import { expectKnownIssue } from "./known-issue.ts";

test("a resync deletes no more znodes in one step than the region's heap can take", async () => {
  const { stage, client, done, run } = await staged();
  const paths = Array.from({ length: 1_000 }, (_, at) => `/z/${at}`);
  await done(client.multi(paths.map((path) => ({ kind: "create", path }))));
  await run(2_000);
  const { replica } = stage.group(b).leader!;
  // That is room for fewer than 600 changes.
  vi.spyOn(replica.proposals, "commandBytes", "get").mockReturnValue(1024 * 1024);
  let most = 0;
  replica.listen({
    onApplied(_index, { transactions }) {
      for (const { changes } of transactions) most = Math.max(most, changes.length);
    },
  });
  await done(client.multi(paths.map((path) => ({ kind: "delete", path }))));
  await run(10_000);
  const found = { left: replica.tree.stat("/z")?.numChildren, fits: most < 600 };
  expectKnownIssue("A resync deletes in one step", found, {
    right: { left: 0, fits: true },
    wrong: { left: 0, fits: false },
  });
});
