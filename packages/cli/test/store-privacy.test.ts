import type { StoreRecord } from "@meridian/tree";
import { expect, test } from "vitest";

import { openNativePort, strictestOf } from "../src/fleet/store-privacy.ts";

const store = (id: string, ...allow: string[]) =>
  ({ id, name: "s", root: "/stores/s", ...(allow.length > 0 && { allow }) }) as StoreRecord;

test.for([
  ["closed since", store("1"), store("1", "web"), ["web"]],
  ["brought back, and closed", store("1"), store("2", "web"), ["web"]],
  ["opened since", store("1", "web"), store("1"), ["web"]],
  ["narrowed since", store("1", "web", "api"), store("1", "web"), ["web"]],
  ["widened since", store("1", "web"), store("1", "web", "api"), ["web"]],
  ["given to other clients", store("1", "web"), store("1", "api"), ["api"]],
  ["replaced by another team's", store("1", "web"), store("2", "api"), ["web"]],
] as const)("a saved store that was %s has the stricter privacy", ([, saved, live, allow]) => {
  expect(strictestOf(saved, [live])?.allow).toEqual(allow);
});

test("only an open store with authentication gets the warning of the native port", () => {
  const content = (enabled: boolean) => ({
    nodes: [{ path: "/%!accounts", data: Buffer.from(JSON.stringify({ enabled })) }],
  });
  expect(openNativePort(store("1"), content(true))).toHaveLength(1);
  expect(openNativePort(store("1"), content(false))).toEqual([]);
  expect(openNativePort(store("1", "web"), content(true))).toEqual([]);
});
