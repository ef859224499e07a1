/** What a deleted store leaves to the next one. */
import { expect, test, vi } from "vitest";
import { storeStage } from "../simulator/store-life/store-stage.ts";
import { a, b, c } from "../simulator/zones/staged.ts";
import { expectKnownIssue } from "./known-issue.ts";

/** A platform whose upgrade from 0.4.0 is not finalized. */
async function upgrading() {
  const made = await storeStage();
  for (const cluster of ["global", a, b, c]) {
    const leader = await made.stage.group(cluster).led();
    vi.spyOn(leader, "lacking", "get").mockReturnValue(new Set(["store-states"]));
  }
  return made;
}

test("before finalizing, an interrupted deletion leaves no key to the next store", async () => {
  const { stage, client, done, run, create, remove, list, treeOf } = await upgrading();
  await create("s");
  await done(client.create("/stores/s/key", "of the first team"));
  stage.cut(a, true);
  await expect(remove("s", true)).rejects.toThrow(a);
  stage.cut(a, false);
  await run(30_000);
  expect(await list()).toEqual([]);
  await create("s");
  const isInherited = treeOf(a).stat("/stores/s/key") !== undefined;
  expectKnownIssue("Before finalizing, an interrupted deletion leaves the data", isInherited, {
    right: false,
    wrong: true,
  });
});

test("before finalizing, a new store does not get a deleted store's port", async () => {
  const { create, remove } = await upgrading();
  const deleted = await create("s");
  await remove("s", true);
  const { port } = await create("t");
  expectKnownIssue("A new store can get a deleted store's port", port === deleted.port, {
    right: false,
    wrong: true,
  });
});
