/** The real servers that the doors are compared with. Under `CI=true`, these tests may not skip. */
import { expect, test } from "vitest";

import { etcdProgram, findEtcd } from "../../packages/bench/src/peers/etcd-program.ts";
import { findZookeeper } from "../../packages/bench/src/peers/zookeeper-programs.ts";
import { control } from "../system/backends/real-etcd.ts";

const remedy = "see test/gate/README.md";

test("the control of the etcd door is etcd 3.6 or later", (context) => {
  context.skip(etcdProgram({}) !== control, `needs etcd 3.6: ${remedy}`);
  expect(findEtcd(control)).toMatchObject({ version: expect.stringMatching(/^3\.([6-9]|\d\d)/) });
});

test("the control of the ZooKeeper door is ZooKeeper 3.9", (context) => {
  const found = findZookeeper();
  context.skip(!found.installed || found.version < "3.9", `needs ZooKeeper 3.9: ${remedy}`);
  expect(found).toMatchObject({ version: expect.stringMatching(/^3\.9\./) });
});
