/** Runs `.ci/image`, which builds `deploy/Dockerfile` and starts a node from it. */
import { execFileSync, spawnSync } from "node:child_process";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";

import { root } from "../system/support/program.ts";

const programs = join(homedir(), ".cache/meridian-programs");

test("a node from the image keeps its data in a volume, as its own user", (context) => {
  const hasTools = spawnSync("buildah", ["--version"]).status === 0;
  context.skip(!hasTools, "needs buildah: apt-get install buildah debootstrap");
  context.skip(!process.version.startsWith("v26."), "needs Node 26, which the image has");
  const node = resolve(process.execPath, "../..");
  const cache = execFileSync("npm", ["config", "get", "cache"], { encoding: "utf8" }).trim();
  const asRoot = process.getuid?.() === 0 ? [] : ["sudo", "-n"];
  const command = [...asRoot, "timeout", "900", join(root, ".ci/image"), programs, cache, node];
  const { status, stdout, stderr } = spawnSync("env", command, { encoding: "utf8" });
  expect(status === 0 ? "" : stdout + stderr).toBe("");
  expect(stdout).toContain("the value after a restart is hello");
});
