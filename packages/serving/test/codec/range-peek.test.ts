import type { Operation, ValueOperation } from "@meridian/tree";
import { expect, test } from "vitest";
import { encodeCommand, mayDeleteRange } from "../../src/index.ts";

const range = { root: "/kv", range: { from: "/a", to: "/b" } };
const clear: ValueOperation = { kind: "clear-keys", ...range };
const operand = { target: "version", orders: 1, operand: 0n } as const;
const values = (...operations: ValueOperation[]): Operation => ({ kind: "values", operations });
const encoded = (operation: Operation): Uint8Array => {
  const issued = { session: 2 ** 50, sequence: 300, acknowledged: 0, timeMs: 1.8e12 };
  return encodeCommand({ ...issued, identities: ["user:a"], operation });
};
const put = (data: Uint8Array): ValueOperation => ({ kind: "put", path: "/kv/a", data, owner: 7 });

test.for<[string, Operation, boolean]>([
  ["a range delete", values(clear), true],
  ["one behind a long put", values(put(new Uint8Array(20_000)), clear), true],
  ["a comparison of a range", values({ kind: "compare-keys", ...range, test: operand }), false],
  ["a put whose value looks like a range delete", values(put(encoded(values(clear)))), false],
  ["a set", { kind: "set", path: "/a", data: Uint8Array.of(0x32, 0), version: -1 }, false],
])("the bytes of %s show whether it deletes a range", ([, operation, deletes]) => {
  expect(mayDeleteRange(encoded(operation))).toBe(deletes);
});
