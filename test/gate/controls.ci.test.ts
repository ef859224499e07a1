/** The real servers that the doors are compared with. Under `CI=true`, these tests may not skip. */
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";

import { java, zookeeperClassPath } from "@meridian/bench";
import { expect, test } from "vitest";

import { control } from "../system/backends/real-etcd.ts";

const remedy = "see test/gate/README.md";
const outputOf = (program: string, ...args: readonly string[]): string =>
  execFileSync(program, args, { encoding: "utf8" });

test("the control of the etcd door is etcd 3.6 or later", (context) => {
  context.skip(!existsSync(control), `needs etcd 3.6: ${remedy}`);
  expect(outputOf(control, "--version")).toMatch(/^etcd Version: 3\.([6-9]|\d\d)/);
});

test("the control of the ZooKeeper door is ZooKeeper 3.9", (context) => {
  context.skip(!zookeeperClassPath.includes("zookeeper-3.9"), `needs ZooKeeper 3.9: ${remedy}`);
  const main = "org.apache.zookeeper.version.VersionInfoMain";
  expect(outputOf(java, "-cp", zookeeperClassPath, main)).toContain("version 3.9.");
});
