/** Values that a restore cannot tell from plain znodes, in a zone that has changed its layout. */
import { expect, test } from "vitest";
import {
  changedSinceBackup,
  lww,
  strict,
} from "../simulator/zones/restoring/changed-since-backup.ts";
import { expectKnownIssue } from "./known-issue.ts";

test("a restore brings a map's fields back, or refuses them", async () => {
  const { client, done, restore } = await changedSinceBackup(lww, strict, async (it) => {
    await it.replicatedMap("/z/m").set("milk", 2);
  });
  const { refused, unrestored } = await restore();
  expect(unrestored).toMatchObject([{ reason: expect.stringContaining("reads as 0 or empty") }]);

  const fields = await done(client.replicatedMap("/z/m").entries());
  const found = refused.length > 0 || fields.has("milk");
  expectKnownIssue("A restored counter, set or map can read as empty", found, {
    right: true,
    wrong: false,
  });
});

test("the backup of a subtree brings a counter back, or says that it does not", async () => {
  const { client, done, restore } = await changedSinceBackup(lww, strict, async (it) => {
    await it.counter("/z/c").add(5);
  });
  const { refused, unrestored } = await restore({ hasTable: false });

  const value = await done(client.counter("/z/c").get());
  const found = refused.length + unrestored.length > 0 || value === 5;
  expectKnownIssue("A restored counter, set or map can read as empty", found, {
    right: true,
    wrong: false,
  });
});
