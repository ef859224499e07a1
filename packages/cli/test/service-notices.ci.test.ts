import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { systemdUnit } from "@meridian/fleet/deployment";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { ServiceNotices } from "../src/server/service-notices.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "meridian-notices-"));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** Replaces `systemd-notify` with a program that records its arguments. */
function listen(): { readonly told: string; readonly environment: NodeJS.ProcessEnv } {
  const told = join(folder, "told");
  const program = join(folder, "systemd-notify");
  writeFileSync(told, "");
  writeFileSync(program, `#!/bin/sh\necho "$@" >> ${told}\n`);
  chmodSync(program, 0o755);
  const path = `${folder}:${process.env["PATH"] ?? ""}`;
  return { told, environment: { PATH: path, NOTIFY_SOCKET: "/run/notify" } };
}

test("systemd hears when the service is ready, that it lives, and when it stops", async () => {
  const { told, environment } = listen();
  const notices = new ServiceNotices({ ...environment, WATCHDOG_USEC: "20000" });
  notices.ready();
  const heard = (): string[] => readFileSync(told, "utf8").trim().split("\n");
  await vi.waitFor(() => expect(heard()).toContain(`--pid=${process.pid} WATCHDOG=1`), 60_000);
  notices.stopping();
  await vi.waitFor(() => expect(heard()).toContain(`--pid=${process.pid} STOPPING=1`), 60_000);
  expect(heard()).toContain(`--pid=${process.pid} READY=1`);
});

test("systemd restarts a node however often it fails", () => {
  // The limit is a key of [Unit]. In another section, systemd would ignore it.
  const [unit, service] = systemdUnit.split("[Service]");
  expect(unit).toContain("\nStartLimitIntervalSec=0\n");
  expect(service).toContain("\nRestart=on-failure\n");
});

test("systemd accepts the unit", (context) => {
  const isMissing = spawnSync("systemd-analyze", ["--version"]).error !== undefined;
  context.skip(isMissing, "needs systemd-analyze");
  const file = join(folder, "meridian@.service");
  writeFileSync(file, systemdUnit);
  const verify = ["verify", "--man=no", file];
  expect(spawnSync("systemd-analyze", verify, { encoding: "utf8" })).toMatchObject({
    status: 0,
    stderr: "",
  });
  // Verify that the check can fail.
  writeFileSync(file, systemdUnit.replace("Type=notify", "Type=unheard"));
  expect(spawnSync("systemd-analyze", verify, { encoding: "utf8" }).stderr).toContain("unheard");
});
