import { expect, test } from "vitest";
import {
  type AccessList,
  type Applied,
  permission,
  type ProvisionalOperation,
} from "../../src/index.ts";
import { text } from "../support/bytes.ts";
import { Cluster, codeOf, create, set, type ZoneDraft, zones } from "../support/cluster.ts";

const table: readonly ZoneDraft[] = [
  ...zones,
  { prefix: "/late", consistency: "strict", degraded: "provisional" },
];

const annas: AccessList = [{ permissions: permission.read, scheme: "user", id: "anna" }];

/** A region that has mirrored `/late/a` and `/late/guarded`, which only anna may read. */
function region(): Cluster {
  const owner = new Cluster("global", { zones: table });
  const own = new Cluster("eu", { zones: table });
  owner.create("/late/a", "owned");
  owner.apply({ ...create("/late/guarded"), acl: annas });
  own.seed(owner);
  return own;
}

function take(own: Cluster, operation: ProvisionalOperation): Applied {
  return own.apply({ kind: "provisional", operation });
}

test("a provisional multi is taken as a whole, and later parts build on earlier ones", () => {
  const own = region();
  const multi = take(own, {
    kind: "multi",
    operations: [create("/late/new"), create("/late/new/child", "1"), set("/late/a", "2")],
  });
  expect(multi.result).toMatchObject({ kind: "multi", provisional: `eu-${own.index}` });
  expect(text(own.tree.provisionalNode("/late/new/child")?.node?.data)).toBe("1");
  const refused = take(own, {
    kind: "multi",
    operations: [set("/late/a", "3"), { kind: "delete", path: "/late/none", version: -1 }],
  });
  expect(refused.result).toMatchObject({ code: "NO_NODE", parts: [{ outcome: "undone" }, {}] });
  expect(text(own.tree.provisionalNode("/late/a")?.node?.data)).toBe("2");
  expect(own.tree.provisional.pendingCount).toBe(1);
});

test("access control lists hold for provisional writes", () => {
  const own = region();
  expect(codeOf(take(own, set("/late/guarded", "mine")))).toBe("PERMISSION_DENIED");
  expect(codeOf(take(own, create("/late/guarded/below")))).toBe("PERMISSION_DENIED");
  const listed = { ...create("/late/b"), acl: annas };
  expect(codeOf(take(own, listed))).toBe("UNSUPPORTED");
});

test("a write of an earlier release keeps its result when the log is replayed", () => {
  const own = region();
  const earlier = (operation: ProvisionalOperation) =>
    codeOf(own.apply({ kind: "provisional", operation }, { hasMirroredParents: true }));
  earlier({ ...create("/late/u/one"), parents: true });
  expect(earlier({ ...create("/late/u/two"), parents: false })).toBe("NO_NODE");
});
