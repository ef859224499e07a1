/** Gives the rendered units to `systemd-analyze`, which loads them as systemd does. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { expect, test, type TestContext } from "vitest";

import { rendered } from "../src/deployment/rendering.ts";
import { parseFleet } from "../src/file.ts";

const head = 'platform: shop\naddress: "{node}.example.net:7400"\nregions: { eu: {} }\n';
const node = "meridian@eu-1.service";
const agent = "meridian-backup-eu.service";

/** Verifies a unit on a machine with a disk at `disk`, and returns its settings as parsed. */
function loaded(context: TestContext, unit: string, lines: string, disk = "/srv"): string {
  const isMissing = spawnSync("systemd-analyze", ["--version"]).error !== undefined;
  context.skip(isMissing, "needs systemd-analyze");
  const folder = mkdtempSync(join(tmpdir(), "meridian-unit-"));
  context.onTestFinished(() => rmSync(folder, { recursive: true }));
  const escape = ["--path", "--suffix=mount", disk];
  const name = spawnSync("systemd-escape", escape, { encoding: "utf8" }).stdout.trim();
  const mount = { path: `systemd/${name}`, text: `[Mount]\nWhat=tmpfs\nWhere=${disk}\n` };
  const files = rendered(parseFleet("fleet.yaml", head + lines), "systemd", "");
  for (const { path, text } of [mount, ...files]) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  const verify = (level: string) => {
    const env = { ...process.env, SYSTEMD_LOG_LEVEL: level };
    Object.assign(env, { SYSTEMD_UNIT_PATH: `${folder}/systemd:` });
    return spawnSync("systemd-analyze", ["verify", "--man=no", unit], { env, encoding: "utf8" });
  };
  expect(verify("info")).toMatchObject({ status: 0, stderr: "" });
  // At this level, systemd prints the settings as it has parsed them.
  return verify("debug").stdout.split(`-> Unit ${unit}:`)[1]?.split("-> Unit ")[0] ?? "";
}

test.for([
  [{ to: '/mnt/100% "b"/{region}', keep: "7d" }, 'ReadWritePaths: -/mnt/100% "b"\n'],
  [
    { to: "s3://b/{region}", key: "/keys/a b", awsConfig: "/keys/%i {region}" },
    "Environment: AWS_CONFIG_FILE=/keys/%i eu\n",
  ],
] as const)("systemd reads the agent's unit for %j as it is meant", ([backup, read], context) => {
  expect(loaded(context, agent, `backup: ${JSON.stringify(backup)}`)).toContain(read);
});

test("a failed mount fails a command of the agent's unit, which systemd repeats", (context) => {
  const settings = loaded(context, agent, 'backup: { to: "/srv/backups/{region}" }');
  expect(settings).not.toContain("Requires: srv.mount");
  expect(settings).toMatch(/ExecStartPre:\n.*systemd-run .*RequiresMountsFor=.*\/srv\/backups/);
  expect(settings).toContain("Restart: always");
});

test.for([
  ["/srv/100% a/{node}", "/srv", "srv.mount"],
  [
    "/var/lib/meridian/{node}",
    "/var/lib/meridian/eu-1",
    String.raw`var-lib-meridian-eu\x2d1.mount`,
  ],
  ["/var/lib/meridian/ssd/{node}", "/var/lib/meridian/ssd", "var-lib-meridian-ssd.mount"],
] as const)("a node with its data in %s waits for a disk at %s", ([data, disk, mount], context) => {
  const settings = loaded(context, node, `data: ${data}`, disk);
  expect(settings).toContain(`Requires: ${mount}`);
  expect(settings).toContain(`After: ${mount}`);
});

test("a node whose mount has failed is started again, until an operator stops it", (context) => {
  const retry = "meridian-retry@eu-1.service";
  expect(loaded(context, node, "")).toContain(`OnFailure: ${retry}`);
  const settings = loaded(context, retry, "");
  expect(settings).toContain(`systemctl start ${node}`);
  expect(settings).toContain("Restart: on-failure");
  expect(settings).toContain(`PartOf: ${node}`);
});
