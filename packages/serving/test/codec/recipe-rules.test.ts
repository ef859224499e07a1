import type { Operation } from "@meridian/tree";
import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/codec/command-codec.ts";

const named = { path: "/a", version: -1, created: { czxid: 5, ctimeMs: 1_700_000_000_000 } };
const data = Buffer.from("1");
const claim = { path: "/q/items/item-0000000001/claim", data, ttlMs: 0, parents: false };

test.for<Operation>([
  { kind: "set", data, ...named },
  { kind: "delete", ...named },
  { kind: "multi", operations: [{ kind: "check", ...named }] },
  { kind: "provisional", operation: { kind: "delete", ...named } },
  { kind: "create", mode: "ephemeral", ...claim },
])("the log says whether a $kind has the rules of recipes", (operation) => {
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
  const decoded = decodeCommand(encodeCommand(command));
  expect(decoded.lacksRecipeRules).toBeUndefined();
  expect(JSON.stringify(decoded.operation).includes('"czxid":5')).toBe(operation.kind !== "create");
  const earlier = encodeCommand({ ...command, lacksRecipeRules: true });
  expect(decodeCommand(earlier).lacksRecipeRules).toBe(true);
});
