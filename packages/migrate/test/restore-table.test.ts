import { expect, test } from "vitest";
import { restoreTable } from "../src/restore/table.ts";

test("a missing zone is restored below an entry that leaves out its defaults", async () => {
  const root = { prefix: "/", consistency: "strict" } as const;
  const put: string[] = [];
  const meridian = {
    get: async () => ({ text: JSON.stringify([root]), stat: { version: 1 } }),
    exists: async () => ({ exists: false }),
    zones: { put: async (prefix: string) => put.push(prefix) },
  };
  await restoreTable(meridian as never, [root, { prefix: "/votes", consistency: "eventual" }]);
  expect(put).toEqual(["/votes"]);
});
