import { unconfirmedPath } from "@meridian/tree";
import { expect, test } from "vitest";
import { certified, GuardedNode } from "./guarded-node.ts";

const read = { get: { path: "/app" } };
const web = certified("eu", "client", "web");

test.for([
  ["a client", web, "PERMISSION_DENIED"],
  ["a caller without an identity", { ...web, identities: [] }, "PERMISSION_DENIED"],
  ["ZooKeeper's superuser", { ...web, identities: ["super:zookeeper"] }, "PERMISSION_DENIED"],
  ["an admin", certified("eu", "admin", "ops"), ""],
  ["a node", certified("eu", "node", "eu-2"), ""],
] as const)("an unconfirmed restore decides every request of %s", async ([, caller, code]) => {
  const node = new GuardedNode();
  node.putTable(unconfirmedPath, "");
  // No time passes before the first request.
  const answers = [
    await node.call(caller, read),
    node.watch(caller, { path: "/app" }),
    node.follow(caller, 0),
    await node.stream(caller, read),
  ];
  expect(answers.map((it) => it.code)).toEqual([code, code, code, code]);
});

test("a watch and a change stream end when the record of a restore arrives", async () => {
  const node = new GuardedNode();
  const open = [node.watch(web, { path: "/app" }), node.follow(web, 0)];
  await node.settle();
  node.putTable(unconfirmedPath, "");
  await node.settle();
  for (const { text } of open) expect(text).toContain("meridian access confirm");
});
