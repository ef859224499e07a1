/** Checks that `lone.ci.test.ts` detects work that only a real socket or the real store shows. */
import { expect, test } from "vitest";
import { environmentOf, misfit } from "../simulator/plant.ts";
import { count, grown } from "./lone/cost.ts";

const syncOfFolder = {
  file: "packages/storage/src/level/table.ts",
  find: "if (changedMs !== undefined) await this.#syncNames(changedMs);",
  replace: `await (await open(this.#level.location, "r")).close();
    await this.#syncNames(changedMs ?? 0);`,
};

test("the guard sees a folder that is opened and synced for each write", async (context) => {
  context.skip(process.platform !== "linux", "needs /proc");
  expect(misfit(syncOfFolder)).toBeUndefined();
  const lines = grown(await count(), await count(environmentOf(syncOfFolder)));
  expect(lines).toContainEqual(expect.stringContaining("SDK write, follower: bytes"));
  expect(lines.filter((line) => line.includes("read"))).toEqual([]);
});
