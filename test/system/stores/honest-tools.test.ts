/** Three nodes and one region lose their parts, and no command passes for more than it knows. */
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { StorePlatform } from "./store-platform.ts";

const site = (region: string) => ({ region, voters: 1 });
let platform: StorePlatform;
const stderrOf = async (...args: readonly string[]) => (await platform.command(...args)).stderr;

beforeAll(async () => {
  platform = await StorePlatform.start({
    global: { primary: site("a"), secondary: site("b"), tertiary: site("c") },
    regions: { a: { voters: 1 } },
    processes: { c: ["c-global-1"], quorum: ["a-global-1", "b-global-1"], region: ["a-1"] },
  });
});
afterAll(() => platform[Symbol.asyncDispose]());

test("a bound stays, and a store at another home and swapped sites are named", async () => {
  await platform.create("app", "etcd", "--home", "a", "--quota", "1MiB");
  const quotas = await platform.must("quota", "set", "/stores/app", "--nodes", "9", "-o", "json");
  expect(quotas).toContain(`"nodesMax":9,"bytesMax":1048576`);
  expect(await stderrOf("zones")).toBe("");
  // A site without a regional cluster is no typo of a region that has one.
  await platform.must("store", "ls", "--region", "b");
  await platform.render({
    global: { primary: site("c"), secondary: site("b"), tertiary: site("a") },
    stores: { app: { protocol: "etcd", port: platform.storePort, home: "global" } },
  });
  const diff = await platform.must("fleet", "diff", join(platform.scratch.path, "fleet.yaml"));
  expect(diff).toContain("a-global-1: its site is primary");
  expect(diff).toContain("store app: home is a, but the file specifies global");
  await platform.render();
});

test("without the region, the score is partial and a watch that never began fails", async () => {
  await platform.stop("region");
  const { code, stdout } = await platform.command("check", "--for", "1s", "-o", "json");
  expect([code, stdout]).toEqual([8, expect.stringContaining('"cluster":"a","state":"failing"')]);
  for (const words of [["watch"], ["changes", "--prefix"]]) {
    const ended = await platform.command(...words, "/stores/app", "--timeout", "3s");
    expect(ended).toMatchObject({ code: 3, stdout: "" });
  }
  platform.run("region");
});

test("without a quorum, tables and backups say that they may be outdated", async () => {
  await platform.stop("quorum");
  // Either node may answer a command, and the region vouches for its mirror until that is stale.
  for (const node of platform.endpoints) {
    await until(`${node} doubts its tables`, 30_000, async () => {
      const warning = await stderrOf("zones", "--endpoints", node);
      return warning.includes("may be outdated") || undefined;
    });
  }
  await until("the region is back", 30_000, () => platform.must("put", "/regions/a/x", "1"));
  for (const words of [["topology"], ["group", "ls"], ["quota", "ls"]])
    expect(await stderrOf(...words)).toContain("may be outdated");
  const to = join(platform.scratch.path, "backup");
  await expect(platform.must("backup", "create", "--to", to)).rejects.toThrow(
    "may lack the last acknowledged writes of global",
  );
});
