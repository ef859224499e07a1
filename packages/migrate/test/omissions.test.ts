import type { SourceNode } from "@meridian/connectors";
import { expect, test } from "vitest";

import { omissionsOf } from "../src/omissions.ts";

function saidOf(node: Partial<SourceNode>): string {
  const nodes = [{ path: "/a", data: new Uint8Array(0), ...node }];
  return omissionsOf("zookeeper://old:2181", { kind: "whole", nodes })
    .flatMap(({ kind, message }) => (kind === "containers" ? [] : message))
    .join();
}

test.each([
  ["world", "anyone", /^$/],
  ["ip", "10.0.0.0/8", /^$/],
  ["ip", "::1", /^$/],
  ["ip", "0:0:0:0:0:0:0:1", /^$/],
  ["ip", "fd00::/64", /^$/],
  ["digest", `ann:${"a".repeat(27)}=`, /^$/],
  ["digest", `ann:${"a".repeat(43)}=`, /no longer match; see 1 znode: \/a/],
  ["x509", "CN=a\\+b,O=Acme", /match only if/],
  ["x509", "1.2.840.113549.1.9.1=#1610,CN=ann", /match only if/],
  ["x509", "CN=ann+OU=shop", /match only if/],
  ["sasl", "kafka", /match only/],
])("an import says whether the ACL %s:%s still matches", (scheme, id, said) => {
  expect(saidOf({ access: [{ scheme, id, permissions: 31 }] })).toMatch(said);
});

test("an import names the counters that it cannot keep", () => {
  expect(saidOf({ nextSequence: 2 ** 30 - 1 })).toBe("");
  for (const nextSequence of [2 ** 30, -5])
    expect(saidOf({ nextSequence })).toContain("start again");
});
