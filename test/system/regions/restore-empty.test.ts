/** Deletes every data directory of a platform, and restores everything from a backup. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";

import { connect, type Meridian } from "@meridian/client";
import { expect, test } from "vitest";

import { readEverything } from "../../compatibility/contents.ts";
import { endpointsOf, writeConfigs } from "../../compatibility/nodes.ts";
import { until } from "../support/condition.ts";
import { cleanEnvironment, meridian, meridianOk, program } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const home = "/regions/us-west";

test("all is there as it was at a moment, in the next incarnation", async () => {
  await using scratch = new Scratch("restore");
  const port = await claimPorts("servers");
  const flags = writeConfigs(scratch.path, port);
  const backups = join(scratch.path, "backups");
  const endpoints = endpointsOf("us-west", port);
  const environment = { MERIDIAN_ENDPOINTS: endpoints.join(","), MERIDIAN_REGION: "us-west" };

  const first = started(flags);
  const before = await clientIn("us-west", port);
  await writeSome(before);
  await until("a copy of eu-west", 30_000, async () => {
    const { stdout } = await meridian(
      ["backup", "create", "--to", `${backups}-trial`, "-o", "json"],
      { environment },
    );
    return stdout.includes("uncopied") ? undefined : true;
  });
  const follow = ["backup", "create", "--follow", "--to", backups];
  const copying = new RunningCommand(follow, environment);
  await until(
    "the backup follows",
    30_000,
    () => copying.stderr.includes("is complete") || undefined,
  );
  const good = await before.set("/global/flags/dark", "on");
  const stored = await readEverything(before);
  const late = await until("a later millisecond", 5_000, async () => {
    const { stat } = await before.set(`${home}/jobs`, "too late");
    return stat.mtimeMs > good.stat.mtimeMs ? stat : undefined;
  });
  await until("the backup has the last write", 30_000, async () => {
    return (await copiedUntilMs(backups)) >= late.mtimeMs || undefined;
  });
  copying.signal("SIGINT");
  expect(await copying.ended).toBe(0);
  const { token } = before;
  await before.close();
  first.kill("SIGKILL");
  await once(first, "exit");
  rmSync(join(scratch.path, "data"), { recursive: true });

  const at = new Date(good.stat.mtimeMs).toISOString();
  started([...flags, "--restore", backups, "--at", at]);
  await using after = await clientIn("us-west", port);
  expect(await incarnations(environment)).toEqual([2, 2, 2]);
  const found = new Map((await readEverything(after)).map((node) => [node.path, node]));
  for (const node of stored) {
    // Sessions are gone, along with their ephemeral nodes.
    if (node.path === `${home}/own` || node.path === home) continue;
    const { cversion = 0 } = found.get(node.path)?.stat ?? {};
    expect(found.get(node.path)).toMatchObject({ ...node, stat: { ...node.stat, cversion } });
    // Each skipped sequence number counts twice.
    expect(cversion % 20_000_000).toBe(node.stat.cversion);
  }
  expect(found.has(`${home}/own`)).toBe(false);
  expect(await after.get(`${home}/jobs`)).toMatchObject({ text: "" });
  // A write conditional on a pre-restore version works, and no number is issued twice.
  const next = await after.set("/global/flags/dark", "off", { version: good.stat.version });
  expect(next.stat.mzxid).toBeGreaterThan(2 ** 30);
  const job = await after.create(`${home}/jobs/job-`, "", { sequential: true });
  expect(job.path).toBe(`${home}/jobs/job-0010000001`);
  // Clients that saw the lost history get an error.
  await using witness = await connect({ region: "us-west", endpoints, token });
  await expect(witness.get(home)).rejects.toMatchObject({ code: "CAUSALITY_LOST" });
  await using east = await clientIn("eu-west", port);
  expect(await east.get("/shared/colour")).toMatchObject({ text: "red" });
});

function started(flags: readonly string[]): ChildProcess {
  return spawn(process.execPath, [program, ...flags], {
    env: cleanEnvironment(),
    stdio: ["ignore", "inherit", "inherit"],
  });
}

/** Returns a client in a region, once strict data can be read there. */
function clientIn(region: string, port: number): Promise<Meridian> {
  return until(`a node in ${region}`, 30_000, async () => {
    const client = await connect({ region, endpoints: endpointsOf(region, port) });
    await client.get("/meridian/zones", { consistency: "strict" });
    return client;
  });
}

async function writeSome(client: Meridian): Promise<void> {
  await client.create("/global/flags/dark", "on", { parents: true });
  await client.set("/global/flags/dark", "off");
  await client.create("/shared/colour", "red");
  await client.create(`${home}/jobs`, "");
  await client.create(`${home}/jobs/job-`, "", { sequential: true });
  await client.create(`${home}/own`, "", { ephemeral: true });
}

async function copiedUntilMs(backups: string): Promise<number> {
  const told = await meridianOk(["backup", "ls", "--to", backups, "-o", "json"]);
  const { backups: found } = JSON.parse(told) as {
    readonly backups: readonly { readonly until: string }[];
  };
  return Date.parse(found[0]?.until ?? "");
}

/** The incarnations of all clusters. */
async function incarnations(
  environment: Readonly<Record<string, string>>,
): Promise<readonly number[]> {
  const output = await until("the platform is healthy", 30_000, () => {
    return meridianOk(["status", "-o", "json"], { environment });
  });
  const { clusters } = JSON.parse(output) as {
    readonly clusters: Readonly<Record<string, { readonly incarnation: number }>>;
  };
  return Object.values(clusters).map(({ incarnation }) => incarnation);
}
