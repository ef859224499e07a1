import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { rendered } from "../src/deployment/rendering.ts";
import { parseFleet } from "../src/file.ts";

const head = 'platform: shop\naddress: "{node}.example.net:7400"\nregions: { eu: {} }\n';

test.for([
  [{ to: '/mnt/100% "b"/{region}', keep: "7d" }, 'ReadWritePaths: /mnt/100% "b"\n'],
  [
    { to: "s3://b/{region}", key: "/keys/a b", awsConfig: "/keys/%i {region}" },
    "Environment: AWS_CONFIG_FILE=/keys/%i eu\n",
  ],
] as const)("systemd reads the agent's unit for %j as it is meant", ([backup, read], context) => {
  const isMissing = spawnSync("systemd-analyze", ["--version"]).error !== undefined;
  context.skip(isMissing, "needs systemd-analyze");
  const fleet = parseFleet("fleet.yaml", `${head}backup: ${JSON.stringify(backup)}`);
  const { text = "" } = rendered(fleet, "systemd", "").at(-1) ?? {};
  const folder = mkdtempSync(join(tmpdir(), "meridian-unit-"));
  context.onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "meridian-backup-eu.service");
  writeFileSync(file, text);
  const verify = (level: string) => {
    const env = { ...process.env, SYSTEMD_LOG_LEVEL: level };
    return spawnSync("systemd-analyze", ["verify", "--man=no", file], { env, encoding: "utf8" });
  };
  expect(verify("info")).toMatchObject({ status: 0, stderr: "" });
  // At this level, systemd prints the settings as it has parsed them.
  expect(verify("debug").stdout).toContain(read);
});
