/**
 * Creates the fixture for a release: `node write-fixture.ts CHECKOUT ARCHIVE`, where
 * CHECKOUT is a built checkout of the release. Its client writes to its servers. The archive holds
 * their data directories and `contents.json`, which records what readers observed.
 */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type * as client from "@meridian/client";

import { readEverything, writeEverything, writeMany } from "./contents.ts";
import { endpointsOf, writeConfigs } from "./nodes.ts";

const [checkout = "", archive = ""] = process.argv.slice(2).map((path) => resolve(path));
const basePort = Number(process.env["MERIDIAN_BASE_PORT"] ?? 23_200);
const program = join(checkout, "packages/cli/bin/meridian.js");
const sdk = (await import(join(checkout, "packages/client/dist/index.js"))) as typeof client;

const scratch = mkdtempSync(join(tmpdir(), "meridian-fixture-"));
const server = spawn(process.execPath, [program, ...writeConfigs(scratch, basePort)], {
  stdio: "inherit",
});
process.once("exit", () => server.kill("SIGKILL"));
async function connectTo(region: string): Promise<client.Meridian> {
  const options = { sessionTimeoutMs: 3_600_000, deadlineMs: 60_000, strictDeadlineMs: 60_000 };
  for (let tries = 1; ; tries += 1) {
    try {
      return await sdk.connect({ region, endpoints: endpointsOf(region, basePort), ...options });
    } catch (error) {
      if (tries === 20) throw error;
      await sleep(1_000); // The cluster is still bootstrapping.
    }
  }
}
const env = {
  ...process.env,
  MERIDIAN_ENDPOINTS: endpointsOf("us-west", basePort).join(","),
  MERIDIAN_REGION: "us-west",
};
const ask = (...args: readonly string[]): unknown =>
  JSON.parse(execFileSync(process.execPath, [program, ...args, "-o", "json"], { env }).toString());

const west = await connectTo("us-west");
const east = await connectTo("eu-west");
await writeEverything(west, east);
await writeMany(west);
ask("quota", "set", "/regions/us-west/jobs", "--nodes", "10");
await west.get("/meridian/quotas", { consistency: "strict" });
const watch = west.watch("/regions/us-west", { recursive: true });
await watch.ready;
const watchToken = watch.token;
for (const name of ["x", "y", "z"]) await west.create(`/regions/us-west/last-${name}`, name);
// Let mirrors and eventual zones converge.
await sleep(5_000);
const contents = {
  token: west.token,
  watchToken,
  nodes: { "us-west": await readEverything(west), "eu-west": await readEverything(east) },
  sessions: ask("sessions"),
  quotas: ask("quota", "ls"),
  zones: ask("zones"),
};
server.kill("SIGTERM");
await once(server, "exit");

writeFileSync(join(scratch, "contents.json"), `${JSON.stringify(contents)}\n`);
execFileSync("tar", ["-C", scratch, "--sort=name", "-czf", archive, "data", "contents.json"]);
rmSync(scratch, { recursive: true });
process.exit();
