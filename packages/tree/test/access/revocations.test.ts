import { expect, test } from "vitest";
import { type Operation, revocationsPath, serialTarget } from "../../src/index.ts";
import { Cluster, create, set } from "../support/cluster.ts";

const ann = "meridian://shop/any/admin/ann";
const web = "meridian://shop/eu/client/web";
const node = "meridian://shop/eu/node/eu-1";

function listOf(...entries: readonly object[]): string {
  return JSON.stringify(entries.map((entry) => ({ atMs: 1, ...entry })));
}

/** Returns the error for a write to a tree with an empty revocation list, or "" on success. */
function refusalOf(operation: Operation, ...identities: readonly string[]): string {
  const cluster = new Cluster("global");
  expect(cluster.apply(create(revocationsPath, "[]")).result.kind).toBe("node");
  const { result } = cluster.apply(operation, { identities });
  return result.kind === "failed" ? `${result.code} ${result.message}` : "";
}

test("only admins change the list, also without access rules", () => {
  const change = set(revocationsPath, listOf({ target: "serial:1f" }));
  expect(refusalOf(change, ann)).toBe("");
  expect(refusalOf(change, "user:bob", "role:admin")).toBe("");
  expect(refusalOf(change, web)).toMatch(/^PERMISSION_DENIED .*admin role/);
  expect(refusalOf(change, "user:bob")).toMatch(/^PERMISSION_DENIED/);
});

test("the list is never deleted and has no children", () => {
  const deletion = { kind: "delete", path: revocationsPath, version: -1 } as const;
  expect(refusalOf(deletion, ann)).toMatch(/^BAD_ARGUMENTS .*reinstate/);
  expect(refusalOf(create(`${revocationsPath}/a`), ann)).toMatch(/^BAD_ARGUMENTS/);
});

test.each([ann, node])("ann revokes %s only by force", (target) => {
  expect(refusalOf(set(revocationsPath, listOf({ target })), ann)).toMatch(/force the revocation/);
  expect(refusalOf(set(revocationsPath, listOf({ target, forced: true })), ann)).toBe("");
});

test.each([
  "",
  "{}",
  "[null]",
  listOf({ target: "meridian://shop/*/admin/*" }),
  listOf({ target: "serial:001F" }),
  listOf({ target: web, atMs: 1e30 }),
  listOf({ target: web, reason: "x".repeat(201) }),
  listOf({ target: web, until: 1 }),
])("a malformed list is refused (%#)", (text) => {
  expect(refusalOf(set(revocationsPath, text), ann)).toMatch(/^BAD_ARGUMENTS/);
});

test("a serial number is the same as every tool prints it", () => {
  for (const text of ["0A1F", "0a:1f", "0xa1f", "serial=0A1F\n", "serial:a1f"]) {
    expect(serialTarget(text)).toBe("serial:a1f");
  }
  for (const text of ["", "ann", "f".repeat(65)]) expect(serialTarget(text)).toBeUndefined();
});
