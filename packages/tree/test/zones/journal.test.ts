import { expect, test } from "vitest";
import { Journal } from "../../src/zones/journal.ts";

const stamp = { ms: 1, counter: 0, region: "eu" };

test.each([
  ["number", { journalEntriesMax: 2, journalBytesMax: Infinity }],
  ["size", { journalEntriesMax: Infinity, journalBytesMax: 25_000 }],
])("a journal that is full by %s keeps the latest values", (_, limits) => {
  const journal = new Journal(limits);
  const data = new Uint8Array(10_000);
  for (const id of ["a", "b", "c"]) {
    journal.add({ id, path: "/a", data, stamp, reason: "later write", lostTo: stamp });
  }
  expect([...journal.entries()].map(({ id }) => id)).toEqual(["b", "c"]);
});
