/** Tests single-region platforms: `meridian dev --profile small` and a lone `meridian server`. */
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "./support/condition.ts";
import { blocksOf } from "./page-examples.ts";
import { processesNaming, residentBytes } from "./support/process-table.ts";
import { cleanEnvironment, meridian, meridianOk, program } from "./support/program.ts";
import { RunningCommand } from "./support/running-command.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

/** Maximum memory for an idle small platform, in bytes. */
const memoryMax = 150 * 1024 * 1024;

let scratch: Scratch;

beforeAll(() => {
  scratch = new Scratch("small");
});

afterAll(async () => {
  await scratch[Symbol.asyncDispose]();
});

interface Ready {
  readonly event: "ready";
  readonly topology: string;
  readonly endpoints: { readonly regional: Readonly<Record<string, readonly string[]>> };
  readonly pids: Readonly<Record<string, number>>;
  readonly metrics: Readonly<Record<string, string>>;
}

/** Backdates a new node's metrics history, so that it appears to cover two days. */
function ageHistory(data: string): void {
  const file = join(data, "growth.jsonl");
  const sample = JSON.parse(readFileSync(file, "utf8")) as { readonly atMs: number };
  const hours = Array.from({ length: 48 }, (_, at) => sample.atMs - (48 - at) * 3_600_000);
  const lines = hours.map((atMs) => `${JSON.stringify({ ...sample, atMs })}\n`);
  writeFileSync(file, lines.join(""));
}

/** Starts a small platform and waits until it is serving. */
async function started(data: string, ...flags: readonly string[]) {
  const port = await claimPorts("platform");
  const places = ["--data", join(scratch.path, data), "--base-port", `${port}`];
  const args = ["dev", "--profile", "small", "--headless", ...places, ...flags];
  // Any other build of the command deletes this one's compiled code from a shared cache.
  const platform = new RunningCommand(args, { XDG_CACHE_HOME: join(scratch.path, "cache") });
  const ready = await until("the platform is ready", 20_000, () => {
    const events = platform.lines.map((line) => JSON.parse(line) as Ready);
    const found = events.find(({ event }) => event === "ready");
    if (found === undefined) throw new Error(`so far:\n${platform.stdout}${platform.stderr}`);
    return found;
  });
  const environment = { MERIDIAN_TOPOLOGY: ready.topology };
  const run = (...words: readonly string[]) => meridianOk(words, { environment });
  return { platform, ready, run };
}

test("three voters in one process serve every path, and keep it through a restart", async () => {
  const first = await started("three");
  const { pids, endpoints } = first.ready;
  expect(Object.keys(pids)).toEqual(["local-1", "local-2", "local-3"]);
  expect(new Set(Object.values(pids)).size).toBe(1);
  expect(endpoints.regional["local"]).toHaveLength(3);
  const { run } = first;
  await run("set", "/services/web", "10.0.0.7", "--create");
  await run("create", "/global/flags/dark-mode", "on");
  expect(await run("lock", "/locks/a", "--", "echo", "held")).toBe("held\n");
  expect(await run("elect", "/election/a", "--", "echo", "leads")).toBe("leads\n");
  expect(await run("get", "/services/web", "--consistency", "strict")).toBe("10.0.0.7");
  await run("put", "/old/a/b", "1");
  await run("rm", "-r", "/old");
  const exported = await run("changes", "--from", "beginning", "--once", "--prefix", "/services");
  expect(exported).toMatch(/created +\/services\/web .*\nsnapshot ends/);
  const names = ["election", "global", "locks", "meridian", "regions", "services", "shared"];
  expect(await run("ls", "/")).toBe(names.map((name) => `${name}\n`).join(""));
  first.platform.signal("SIGTERM");
  expect(await first.platform.ended).toBe(0);
  for (const node of Object.keys(pids)) ageHistory(join(scratch.path, "three/nodes", node, "data"));

  const again = await started("three");
  expect(await again.run("get", "/services/web")).toBe("10.0.0.7");
  // A first start also compiles the program, and malloc returns those 45 MB when it chooses.
  const processes = processesNaming(join(scratch.path, "three"));
  expect(residentBytes(processes)).toBeLessThan(memoryMax);
  const growth = await again.run("plan", "grow");
  expect(growth).toMatch(/^disk +local-\d +\d+\.\d MB/m);
  expect(growth).toMatch(/^tree +local-\d +0\.0 MB +\S+ MB +[1-9]\S+ MB/m);
  const metrics = await fetch(again.ready.metrics["local-1"] ?? "");
  expect(await metrics.text()).toMatch(/^meridian_disk_free_bytes \d{6,}/m);
  await again.run("chaos", "kill", "local-2");
  await again.run("set", "/services/web", "10.0.0.8");
  const events = await until("its loss is an event", 20_000, async () => {
    // A member that does not respond makes the list incomplete.
    const { stdout } = await meridian(["events"], {
      environment: { MERIDIAN_TOPOLOGY: again.ready.topology },
    });
    return stdout.includes("local-2 is not responding to its leader") ? stdout : undefined;
  });
  expect(events).toContain("became the leader of local, term 1 (the cluster started)");
  await again.run("chaos", "restart", "local-2");
  again.platform.signal("SIGTERM");
  expect(await again.platform.ended).toBe(0);
});

test("a game day kills the leader, loses no write, and leaves a whole platform", async () => {
  const { platform, ready } = await started("gameday", "--nodes", "3");
  const file = join(scratch.path, "day.yaml");
  // Every game day ends by restarting the leader and waiting until the platform is healthy.
  writeFileSync(file, blocksOf("operating/game-days.md", "Game days", "yaml").join(""));
  const environment = { MERIDIAN_TOPOLOGY: ready.topology };
  const args = ["gameday", "run", file, "-o", "json"];
  const result = await meridianOk(args, { environment, deadlineMs: 240_000 });
  expect(JSON.parse(result)).toMatchObject({ writes: [{ lost: 0 }, { lost: 0 }, {}], broken: [] });
  platform.signal("SIGTERM");
  expect(await platform.ended).toBe(0);
});

test("a lock is free again when the process that started its holder is killed", async () => {
  const { platform, ready, run } = await started("orphan", "--nodes", "1");
  const line = `"${process.execPath}" "${program}" lock /locks/orphan -- sleep 1000 & wait`;
  const env = { ...cleanEnvironment(), MERIDIAN_TOPOLOGY: ready.topology };
  const parent = spawn("sh", ["-c", line], { env, stdio: "ignore" });
  const holders = async (): Promise<string> => await run("ls", "/locks/orphan");
  await until("it is held", 20_000, async () => ((await holders()) === "" ? undefined : true));
  parent.kill("SIGKILL");
  await until("it is free", 20_000, async () => ((await holders()) === "" ? true : undefined));
  platform.signal("SIGTERM");
  expect(await platform.ended).toBe(0);
});

test("the number of voters is that of the data", async () => {
  const { platform } = await started("one", "--nodes", "1");
  platform.signal("SIGTERM");
  await platform.ended;
  const data = join(scratch.path, "one");
  const args = ["dev", "--profile", "small", "--nodes", "3", "--data", data];
  const { code, stderr } = await meridian(args);
  expect(code).toBe(2);
  expect(stderr).toContain("has the data of 1 voter: pass --nodes 1");
});

test("a server without a configuration is a platform of one node", async () => {
  const address = `127.0.0.1:${await claimPorts("servers")}`;
  const data = join(scratch.path, "alone");
  await using server = new RunningCommand(["server", "--listen", address, "--data", data], {});
  const environment = { MERIDIAN_ENDPOINTS: address };
  const patiently = ["--timeout", "30s"];
  await meridianOk(["set", "/hello", "world", "--create", ...patiently], { environment });
  expect(await meridianOk(["get", "/hello"], { environment })).toBe("world");
  server.signal("SIGTERM");
  expect(await server.ended).toBe(0);
});

test.each([
  [["--listen", "7400"], '--listen must be host:port, such as 127.0.0.1:7400; found "7400"'],
  [["--listen", "0.0.0.0:7400"], "--advertise HOST:PORT"],
  [["--listen", "0.0.0.0:7400", "--advertise", "127.0.0.1:7400"], "--plain-text"],
  [["--fleet", "a.yaml", "--node", "a", "--data", "b"], "--data cannot be combined with --fleet"],
  [["--region", "Europe"], "--region: expected a name of lower-case letters"],
  [["--config", "a.yaml", "--data", "b"], "--data cannot be combined with --config"],
])("a server told %j is refused", async (args, message) => {
  const { code, stderr } = await meridian(["server", ...args]);
  expect(code).toBe(2);
  expect(stderr).toContain(message);
});
