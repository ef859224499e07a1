/** Creates that also make their missing ancestors. */
import { type Operation, Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { expectKnownIssue } from "./known-issue.ts";

const issued = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, identities: ["ip:10.0.0.2"] };
const data = new Uint8Array(1);
const create = { kind: "create", data, mode: "persistent", ttlMs: 0, parents: true } as const;

test("a create with parents needs the right to create below the nearest ancestor", () => {
  const tree = new Tree();
  const outcomeOf = (operation: Operation): string => {
    const { result } = tree.apply(tree.appliedIndex + 1, 1, { ...issued, operation });
    return result.kind === "failed" ? result.code : "done";
  };
  const zones = Buffer.from(JSON.stringify([{ prefix: "/", consistency: "regional", home: "eu" }]));
  outcomeOf({ kind: "bootstrap", cluster: "eu", regions: ["eu"], zones });
  outcomeOf({ ...create, path: "/a", acl: [{ permissions: 31, scheme: "ip", id: "10.0.0.1" }] });
  expect(outcomeOf({ ...create, path: "/a/b" })).toBe("PERMISSION_DENIED");
  const outcome = outcomeOf({ ...create, path: "/a/b/c" });
  expectKnownIssue("A create with `parents` passes the ACL of an ancestor", outcome, {
    right: "PERMISSION_DENIED",
    wrong: "done",
  });
});
