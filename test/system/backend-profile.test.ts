/** `meridian dev --profile backends`: three regions on a real etcd, ZooKeeper and Consul. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join } from "node:path";

import type { BackendRoot } from "@meridian/admin";
import type { DevEvent } from "@meridian/devnet";
import { expect, test } from "vitest";

import { until } from "./support/condition.ts";
import { succeeds } from "./support/installed.ts";
import { Platform } from "./support/platform.ts";
import { meridian, root } from "./support/program.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";
import { Shell } from "./support/shell.ts";
import { backendSection, quickNpx, stepsOf, typed } from "./tour-steps.ts";

type Ready = Extract<DevEvent, { event: "ready" }>;

const profile = "backends";
const consulPrograms = join(homedir(), ".cache/meridian-programs/consul/bin");
const searchPath = [process.env["PATH"], consulPrograms].join(delimiter);

test("the tour breaks a backend, and writes go on", async (context) => {
  const hasEtcd = succeeds("etcd", "--version") && succeeds("etcdctl", "version");
  context.skip(!hasEtcd, "needs etcd: apt-get install etcd-server etcd-client");
  await using scratch = new Scratch("profile");
  const basePort = await claimPorts("platform");
  await using platform = await Platform.start(scratch, { profile, basePort });
  using shell = new Shell(root, { MERIDIAN_TOPOLOGY: join(platform.data, "topology.yaml") });
  await shell.run(quickNpx);
  const page = readFileSync(join(root, "docs/tour.md"), "utf8");
  const steps = stepsOf(page).filter(({ section }) => section === backendSection);
  expect(steps.length).toBeGreaterThan(5);
  for (const { line, prints } of steps) {
    // The page uses the ports of the default block, which starts at 7400.
    const here = line
      .replace("127.0.0.1:7407", `127.0.0.1:${basePort + 7}`)
      .replace("127.0.0.1:7851", platform.doorsOf("us-west").etcd);
    const { output, code } = await typed(shell, here, prints);
    expect(output, `typed: ${line}`).toContain(prints);
    expect(code, `${line}\n${output}`).toBe(0);
  }
});

test("backends stay on loopback, keep their data, and end with the platform", async (context) => {
  await using scratch = new Scratch("profile");
  const options = { profile, searchPath, basePort: await claimPorts("platform") } as const;
  await using first = await Platform.start(scratch, options);
  const { backends, missingBackends } = readyOf(first);
  const remedies = missingBackends.map(({ installation }) => installation).join("; ");
  context.skip(missingBackends.length > 0, `needs all three systems: ${remedies}`);
  context.skip(!succeeds("ss", "--version"), "needs ss: apt-get install iproute2");
  for (const { system, region, path } of backends) {
    expect(hostsOf(first.pidOf(system)), `hosts of ${system}`).toEqual(["127.0.0.1"]);
    await first.ok("put", `${path}/kept`, system, "--region", region);
  }
  const before = await rootsOf(first);
  expect(before.map(({ authority }) => authority)).toEqual(backends.map(({ store }) => store));
  expect(await first.stop("SIGINT")).toMatchObject({ code: 0 });
  await untilGone(first);

  await using second = await Platform.start(scratch, options);
  // Neither the stop nor the start counted as an incident.
  expect(await rootsOf(second)).toMatchObject(
    before.map(({ authority, epoch }) => ({ authority, epoch, stores: [{ state: "connected" }] })),
  );
  for (const { system, region, path, store } of backends) {
    expect(await second.ok("get", `${path}/kept`, "--region", region)).toBe(system);
    const own = await second.json<{ nodes: number }>("backends", "check", store);
    expect(own.nodes, `nodes in ${system}`).toBeGreaterThan(0);
  }
  await second.stop("SIGKILL");
  await untilGone(second);
});

test("a region whose system is not installed runs without a backend", async () => {
  await using scratch = new Scratch("profile");
  await using platform = await Platform.start(scratch, { profile, searchPath: scratch.path });
  const { backends, missingBackends } = readyOf(platform);
  expect(backends).toEqual([]);
  expect(missingBackends.map(({ system }) => system)).toEqual(["etcd", "zookeeper", "consul"]);
  await platform.ok("put", "/regions/us-west/etcd/app/hello", "world", "--region", "us-west");
  expect(await rootsOf(platform)).toEqual([]);
  const { stderr } = await platform.run("chaos", "kill", "etcd");
  expect(stderr).toContain("etcd is not installed: apt-get install");
});

test.for([["--secure"], ["--scenario", "partition"], ["--nodes", "1"]])(
  "%s is refused with this profile",
  async (flags) => {
    await using scratch = new Scratch("profile");
    const places = ["--data", scratch.path, "--base-port", `${await claimPorts("platform")}`];
    const { code, stderr } = await meridian(["dev", "--profile", profile, ...places, ...flags]);
    expect(code).toBe(2);
    expect(stderr).toContain(flags[0]);
  },
);

function readyOf(platform: Platform): Ready {
  return platform.events.of("ready")[0] as unknown as Ready;
}

async function rootsOf(platform: Platform): Promise<readonly BackendRoot[]> {
  const status = () => platform.json<{ backends: readonly BackendRoot[] }>("status");
  return (await until("the platform is healthy", 30_000, status)).backends;
}

async function untilGone(platform: Platform): Promise<void> {
  await until("all processes end", 10_000, () => platform.processes().length === 0 || undefined);
}

/** Returns the hosts that a process listens on, over TCP or UDP. */
function hostsOf(pid: number): readonly string[] {
  const lines = execFileSync("ss", ["-Hltunp"], { encoding: "utf8" }).split("\n");
  const own = lines.filter((line) => line.includes(`pid=${pid},`));
  const hosts = own.map((line) =>
    (line.split(/\s+/)[4] ?? "").replaceAll(/^\[::ffff:|]?:\d+$/g, ""),
  );
  return [...new Set(hosts)];
}
