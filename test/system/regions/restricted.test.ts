/**
 * Restricted data stays in its home across a restore, and remote doors do not report it missing.
 */
import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

import { expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { Scratch } from "../support/scratch.ts";
import { SmallRegions } from "./small-regions.ts";

const secret = "QWERTZ-CANARY";

/** Returns the node's files that contain the secret. */
function filesWithSecret(scratch: Scratch, node: string): readonly string[] {
  return readdirSync(join(scratch.path, node), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((file) => readFileSync(file).includes(secret));
}

test("a restore makes the zones first, and leaves out what would lose its residency", async () => {
  await using place = new Scratch("restricted-backup");
  const backups = join(place.path, "backups");
  {
    await using scratch = new Scratch("restricted-old");
    await using platform = await SmallRegions.start(scratch, ["a", "b", "c"]);
    const a = await platform.client("a");
    await a.zones.put("/patients", { home: "a", residency: ["a"] });
    await a.zones.put("/shared/staff", { residency: ["a", "c"] });
    await a.zones.put("/gone", { home: "c", residency: ["a", "c"] });
    for (const zone of ["/patients", "/shared/staff", "/gone"]) await a.create(`${zone}/1`, secret);
    await a.get("/gone/1", { consistency: "regional" });
    expect((await platform.run("backup", "create", "--to", backups)).code).toBe(0);
  }
  await using scratch = new Scratch("restricted-new");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const part = await platform.run("backup", "restore", "--to", backups, "--path", "/patients");
  expect(part).toMatchObject({ code: 8, stderr: expect.stringContaining("residency to a,") });
  const whole = await platform.run("backup", "restore", "--to", backups);
  expect(whole).toMatchObject({ code: 8, stderr: expect.stringContaining("/gone: skipped") });
  expect(whole.stderr).toContain("there is no region c: give");
  const a = await platform.client("a");
  expect((await a.get("/patients/1")).text).toBe(secret);
  await a.create("/regions/a/last");
  await (await platform.client("b")).get("/regions/a/last", { after: a.token });
  for (const node of ["global-1", "b-1"]) expect(filesWithSecret(scratch, node)).toEqual([]);
});

test("a restriction clears the disk, and the etcd door refuses the keys", async (context) => {
  context.skip(!succeeds("etcdctl", "version"), "needs etcdctl: apt-get install etcd-client");
  await using scratch = new Scratch("restricted-door");
  await using platform = await SmallRegions.start(scratch, ["a", "b"]);
  const etcdctl = (...args: readonly string[]): Promise<string> => {
    const endpoints = ["--endpoints", platform.address("a", "etcd")];
    return promisify(execFile)("etcdctl", [...endpoints, ...args], { timeout: 10_000 }).then(
      ({ stdout }) => stdout,
      (error: unknown) => String(error),
    );
  };
  const a = await platform.client("a");
  await a.zones.put("/doors/p", { home: "b" });
  // Both regions must learn of the zone first.
  await until("the key is written", 40_000, async () => {
    return (await etcdctl("put", "/p/k", secret)) === "OK\n" || undefined;
  });
  expect(await etcdctl("put", "/p.open", "1")).toBe("OK\n");
  expect(filesWithSecret(scratch, "a-1")).not.toEqual([]);
  await a.zones.put("/doors/p", { residency: ["b"] });
  await until("the disk is clear", 20_000, () => {
    return filesWithSecret(scratch, "a-1").length === 0 || undefined;
  });
  for (const command of ["get /p/k", "get --prefix /", "del /p/k", "put /p/k 2"]) {
    expect(await etcdctl(...command.split(" "))).toContain("zone /doors/p is restricted to b");
  }
  expect(await etcdctl("watch", "/p/k")).toMatch(/PermissionDenied .* is restricted to b/u);
  expect(await etcdctl("get", "--prefix", "/p.")).toBe("/p.open\n1\n");
  await a.zones.put("/doors/p", { outside: "refused" });
  expect(await etcdctl("get", "--prefix", "/")).toContain("is restricted to b");
  expect(await etcdctl("del", "--prefix", "/")).toContain("is restricted to b");
});
