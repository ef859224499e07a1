import { Store } from "@meridian/wire";
import { expect, test } from "vitest";

import { usesTable } from "../src/fleet/store-uses.ts";

const caller = `etcd:\n\u001b[2J${"x".repeat(60)}`;
const uses = [1, 2, 3, 4, 5].map((at) => {
  return { node: `eu-west-${at}`, resource: "watches", count: 100_000, caller, isAtLimit: true };
});
const store = Store.decode(Store.encode({ name: "payments", uses }));

test("the table of uses fits 80 columns", () => {
  const lines = usesTable(store, 80).trimEnd().split("\n");
  expect(lines.filter((line) => line.length <= 80)).toHaveLength(6);
  expect(usesTable(store, undefined)).toContain(String.raw`etcd:\n\x1b[2J`);
});
