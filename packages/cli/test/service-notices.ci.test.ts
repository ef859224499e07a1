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
  writeFileSync(program, `#!/bin/sh\necho "$PPID $@" >> ${told}\n`);
  chmodSync(program, 0o755);
  const path = `${folder}:${process.env["PATH"] ?? ""}`;
  return { told, environment: { PATH: path, NOTIFY_SOCKET: "/run/notify" } };
}

test("systemd hears when the service is ready, that it lives, and when it stops", async () => {
  const { told, environment } = listen();
  const notices = new ServiceNotices({ ...environment, WATCHDOG_USEC: "200000" });
  const heard = (): string => readFileSync(told, "utf8");
  const hears = (state: string) =>
    vi.waitFor(() => expect(heard()).toContain(`--pid=${process.pid} ${state}`), 20_000);
  const isReady = vi.fn<() => Promise<boolean>>(() => Promise.resolve(false));
  const reported = notices.readyWhen(isReady);
  await hears("STATUS=");
  await vi.waitFor(() => expect(isReady.mock.calls.length).toBeGreaterThan(1), 20_000);
  expect(heard()).not.toContain("READY=1");
  isReady.mockResolvedValue(true);
  await reported;
  await hears("READY=1");
  await hears("WATCHDOG=1");
  notices.stopping();
  await hears("STOPPING=1");
  // One other process starts them all, since a fork of a large node holds its event loop.
  const parents = new Set(heard().match(/^\d+/gm));
  expect(parents.size).toBe(1);
  expect(parents).not.toContain(String(process.pid));
});

test("a service that stops before it is ready never reports that it is", async () => {
  const { told, environment } = listen();
  const notices = new ServiceNotices(environment);
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const reported = notices.readyWhen(() => promise);
  notices.stopping();
  resolve(true);
  await reported;
  await vi.waitFor(() => expect(readFileSync(told, "utf8")).toContain("STOPPING=1"), 20_000);
  expect(readFileSync(told, "utf8")).not.toContain("READY=1");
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
