import { expect, test } from "vitest";
import { parseStores, type StoreRecord, storesText } from "../../src/index.ts";
import { laterSettings } from "../../src/stores/store-record.ts";

const plain: StoreRecord = {
  id: "1",
  name: "s",
  protocol: "etcd",
  root: "/s",
  port: 1,
  state: "serving",
};
const later = { ...plain, autoCompaction: { retentionMs: 1_000 } };

test.each([plain, later, { ...later, restored: { id: "r", count: 1 } }])(
  "the table keeps %j",
  (record) => {
    expect(parseStores(storesText([record]))).toEqual([record]);
  },
);

test("no later setting adds a key that 0.5.0 refuses, and an unset one adds nothing", () => {
  const all = { ...plain, ...Object.fromEntries(laterSettings.map((key) => [key, true])) };
  const [stored = {}] = JSON.parse(storesText([all])) as readonly object[];
  expect(Object.keys(stored)).toEqual([...Object.keys(plain), "restored"]);
  expect(storesText([{ ...plain, autoCompaction: undefined }])).toBe(JSON.stringify([plain]));
});

test("a known setting is validated, and that of a later release is passed over", () => {
  const parsed = (settings: object) =>
    parseStores(JSON.stringify([{ ...plain, restored: { settings } }]));
  expect(parsed({ autoCompaction: { retentionMs: 1 } })).toContain("at least 1 s");
  expect(parsed({ colour: "red", root: "/other" })).toEqual([plain]);
});
