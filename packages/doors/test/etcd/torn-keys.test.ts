import { type Operation, Tree } from "@meridian/tree";
import { expect, test } from "vitest";
import { PastKeys } from "../../src/etcd/store/past-keys.ts";
import { readNow } from "../../src/etcd/store/present-keys.ts";

const table = [
  { prefix: "/", consistency: "regional", home: "us" },
  { prefix: "/etcd/moved", consistency: "regional", home: "eu" },
];

function apply(tree: Tree, operation: Operation): void {
  const command = { session: 0, sequence: 0, acknowledged: 0, timeMs: 1, operation };
  tree.apply(tree.appliedIndex + 1, 1, command);
}

test("keys that a large copy has torn are unavailable, and their revisions then compacted", () => {
  const [eu, tree] = [new Tree(), new Tree()];
  const founding = { regions: ["eu", "us"], zones: Buffer.from(JSON.stringify(table)) };
  apply(eu, { kind: "bootstrap", cluster: "eu", ...founding });
  apply(tree, { kind: "bootstrap", cluster: "us", ...founding });
  const puts = ["a", "z"].map((name) => {
    return { kind: "put", path: `/etcd/moved/${name}`, data: Buffer.from("1"), owner: 0 } as const;
  });
  apply(eu, { kind: "values", operations: puts });
  const common = { origin: "eu", incarnation: 1, index: eu.appliedIndex, heldBytesMax: 1 };
  const parts = [...eu.seed({ ownOnly: true, prefixes: [] }, 1)].map((range, at): Operation => {
    return { kind: "seed-remote", ...common, ...range, part: at + 1 };
  });
  const [place, all] = [
    { root: "/etcd", tree },
    { from: "/", to: "0" },
  ];

  for (const part of parts.slice(0, -1)) apply(tree, part);
  const amid = tree.appliedIndex;
  expect(() => readNow(place, all)).toThrow("only part of a resync of eu");
  expect(readNow(place, { from: "/own", to: "/own\0" })).toEqual([]);

  for (const part of parts.slice(-1)) apply(tree, part);
  expect(readNow(place, all).map(({ key }) => key)).toEqual(["/moved/a", "/moved/z"]);
  expect(() => new PastKeys(place, amid, all)).toThrow("compacted");
});
