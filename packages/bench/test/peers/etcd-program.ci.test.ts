import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

import { etcdProgram, findEtcd } from "../../src/peers/etcd-program.ts";

test("the newest etcd is preferred, and the variable to all", () => {
  const home = mkdtempSync(join(tmpdir(), "meridian-home-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  expect(etcdProgram({}, home)).toBe("/usr/bin/etcd");
  for (const version of ["3.6", "3.7"]) {
    const current = join(home, `.cache/meridian-programs/etcd-${version}/bin/etcd`);
    mkdirSync(dirname(current), { recursive: true });
    writeFileSync(current, "");
    expect(etcdProgram({}, home)).toBe(current);
  }
  expect(etcdProgram({ MERIDIAN_BENCH_ETCD: "/opt/etcd" }, home)).toBe("/opt/etcd");
});

test("a program that cannot run is reported with the remedy", () => {
  const reason = "cannot run /missing/etcd: check MERIDIAN_BENCH_ETCD";
  expect(findEtcd("/missing/etcd")).toEqual({ installed: false, reason });
});
