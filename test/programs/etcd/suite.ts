/** Fetches, builds and runs etcd's own tests. Their code stays outside the repository. */
import { execFile } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

const module = "go.etcd.io/etcd/tests/v3@v3.7.4";
const directory = join(homedir(), ".cache/meridian-programs/etcd-3.7-tests");

/** Number of tests that run at once. Most of them wait for leases and elections. */
const lanes = 4;

/** The packages that test through a client. `integration` also has tests of the server's parts. */
const packages: Readonly<Record<string, RegExp>> = {
  common: /_test/,
  integration: /^(?:txn_|v3(?:election|lock|_auth|_election|_grpc_test|_kv|_lease|_stm))/,
  "integration/clientv3": /_test/,
  "integration/clientv3/concurrency": /_test/,
  "integration/clientv3/connectivity": /_test/,
  "integration/clientv3/experimental/recipes": /_test/,
  "integration/clientv3/lease": /_test/,
  "integration/clientv3/naming": /_test/,
  "integration/clientv3/watch": /_test/,
};

/** What the framework's functions do instead when the members are doors. See `door.go`. */
const detours: Readonly<Record<string, string>> = {
  "Cluster) Launch": "c.launchDoors(t); return",
  "Cluster) waitMembersForLeader": "return doorLeader(ctx, membs)",
  "Cluster) WaitMembersNoLeader": "awaitDoorLeaders(membs, false); return",
  "Member) Launch": "return m.launchDoor()",
  "Member) ID": "return m.doorID()",
  "Member) ElectionTimeout": "return 100 * time.Millisecond",
  "Member) WaitOK": "m.WaitStarted(t); awaitDoorLeaders([]*Member{m}, true); return",
  "Member) Pause": "m.cutDoor(true, nil); return",
  "Member) Resume": "m.cutDoor(false, nil); return",
  "Member) InjectPartition": "m.cutDoor(true, others); return",
  "Member) RecoverPartition": "m.cutDoor(false, others); return",
};

/** One of etcd's tests. */
export interface EtcdTest {
  /** The package's last name and the test's, such as `lease.TestLeaseGrant`. */
  readonly name: string;
  readonly folder: string;
}

/** How a test ended. */
export interface Outcome {
  readonly verdict: "passed" | "failed" | "skipped";
  readonly output: string;
}

/** Builds one program for each package, and lists the tests. */
export async function buildSuite(): Promise<readonly EtcdTest[]> {
  const fetched = await run("go", ["mod", "download", "-json", module], { cwd: tmpdir() });
  const { Dir: source } = JSON.parse(fetched.stdout) as { Dir: string };
  if (!existsSync(join(directory, "bin"))) {
    rmSync(directory, { recursive: true, force: true });
    await run("mkdir", ["-p", directory]);
    await run("cp", ["-R", `${source}/.`, directory]);
    await run("chmod", ["-R", "u+w", directory]);
  }
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(directory, file), change(readFileSync(join(source, file), "utf8")));
  // The module refers to its siblings by their place in etcd's repository.
  edit("go.mod", (text) => text.replace(/^replace \([^)]*\)/m, ""));
  edit("framework/integration/cluster.go", withDetours);
  // The tests of etcd's cache library are left out, and with them the module that they need.
  rmSync(join(directory, "integration/cache_test.go"), { force: true });
  cpSync(join(import.meta.dirname, "door.go"), join(directory, "framework/integration/door.go"));
  const flags = ["-mod=mod", "-vet=off", "-ldflags=-s", "-tags=integration", "-o", "bin/"];
  const folders = Object.keys(packages).map((folder) => `./${folder}`);
  await run("go", ["test", "-c", ...flags, ...folders], { cwd: directory });
  return Object.entries(packages).flatMap(([folder, files]) => testsOf(folder, files));
}

/** Returns the versions of the built suite: its own, Go's, and its modules', with etcd's server. */
export async function suiteVersions(): Promise<readonly string[]> {
  const { stdout: go } = await run("go", ["version"], { cwd: directory });
  return [module, go, readFileSync(join(directory, "go.mod"), "utf8")];
}

/** Runs tests on doors of the given host, or else on etcd. Returns their outcomes by name. */
export async function runAll(
  tests: readonly EtcdTest[],
  doorHost?: string,
): Promise<ReadonlyMap<string, Outcome>> {
  const left = [...tests];
  const outcomes = new Map<string, Outcome>();
  const lane = async (): Promise<void> => {
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      outcomes.set(next.name, await runTest(next, doorHost));
    }
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  return outcomes;
}

/** Runs a test in a process of its own. */
async function runTest({ name, folder }: EtcdTest, doorHost = ""): Promise<Outcome> {
  const [program, test] = name.split(".");
  const flags = ["-test.v", "-test.timeout=120s", `-test.run=^${test}$`];
  const env = { ...process.env, MERIDIAN_DOOR_HOST: doorHost };
  const options = { cwd: join(directory, folder), env, maxBuffer: 2 ** 28 };
  const ended = (output: string): Outcome => {
    return { verdict: output.includes(`--- PASS: ${test} `) ? "passed" : "skipped", output };
  };
  try {
    return ended((await run(join(directory, "bin", `${program}.test`), flags, options)).stdout);
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    if (stdout.endsWith("\nPASS\n") && leaksOnlyCleanups(stderr)) return ended(stdout);
    return { verdict: "failed", output: stdout + stderr };
  }
}

/**
 * Whether etcd's check for leaked goroutines has found only Go's garbage collector at work. The
 * check excuses the cleanup of TLS certificates, but by a name that current Go no longer uses.
 */
function leaksOnlyCleanups(stderr: string): boolean {
  const [, leaks = ""] = stderr.split("Unexpected goroutines running after all test(s).");
  const stacks = leaks.split(/^\d+ instances of:$/m).slice(1);
  return stacks.length > 0 && stacks.every((stack) => stack.includes("runtime.runCleanups()"));
}

function withDetours(source: string): string {
  return Object.entries(detours).reduce((text, [name, detour]) => {
    const opening = new RegExp(`^func \\(\\w \\*${name.replace(")", "\\)")}\\(.*?\\{`, "m");
    if (!opening.test(text)) throw new Error(`etcd's framework has no function (*${name}`);
    return text.replace(opening, `$& if doorHost != "" { ${detour} };`);
  }, source);
}

function testsOf(folder: string, files: RegExp): readonly EtcdTest[] {
  return readdirSync(join(directory, folder))
    .filter((file) => file.endsWith("_test.go") && files.test(file))
    .flatMap((file) => {
      const text = readFileSync(join(directory, folder, file), "utf8");
      const names = [...text.matchAll(/^func (Test\w+)\(\w+ \*testing\.T\)/gm)];
      return names.map(([, test]) => ({ name: `${basename(folder)}.${test}`, folder }));
    });
}
