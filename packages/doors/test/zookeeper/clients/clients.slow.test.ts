/** Runs unmodified ZooKeeper clients against the doors of three members. */
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { expect, test, type TestContext } from "vitest";
import { classPathOf } from "../../support/java-classes.ts";
import { openZookeeperDoors } from "../../support/live-zookeeper.ts";

const run = promisify(execFile);
const timeout = 300_000;
const here = import.meta.dirname;
/** Debian's Python packages are installed only for the system Python. */
const pythons = ["python3", "/usr/bin/python3"];
const zkCli = "/usr/share/zookeeper/bin/zkCli.sh";

/** Whether a program exits successfully. */
function succeeds(program: string, ...args: readonly string[]): boolean {
  try {
    execFileSync(program, [...args], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

/** Skips the test if a prerequisite is missing, and prints the reason. */
function need(context: TestContext, isThere: boolean, what: string): void {
  if (!isThere) console.info(`skipped: needs ${what}`);
  context.skip(!isThere, `needs ${what}`);
}

/** Runs a program against the doors, and expects it to print `count` lines of `ok: …`. */
async function expectWorks(count: number, program: string, args: readonly string[]): Promise<void> {
  const live = await openZookeeperDoors(3);
  try {
    const ended = await run(program, [...args, live.addresses]).catch((error: unknown) => {
      return error as { readonly stdout: string; readonly stderr: string };
    });
    const told = ended.stdout.trim().split("\n");
    const failed = told.filter((line) => !line.startsWith("ok: "));
    if (told.length !== count) failed.push(`${told.length} lines, not ${count}`, ended.stderr);
    expect(failed).toEqual([]);
  } finally {
    await live.close();
  }
}

test("kazoo works, with its recipes", { timeout }, async (context) => {
  const python = pythons.find((name) => succeeds(name, "-c", "import kazoo"));
  need(context, python !== undefined, "kazoo: apt-get install python3-kazoo");
  await expectWorks(16, python ?? "", [join(here, "kazoo-client.py")]);
});

test("Curator works, with its recipes", { timeout }, async (context) => {
  const classes = await classPathOf(context, join(here, "curator/pom.xml"));
  const source = join(here, "curator/curator-client.java");
  await expectWorks(13, "java", ["-cp", classes, source]);
});

test("ZooKeeper's client for C works", { timeout }, async (context) => {
  const isThere = succeeds("sh", "-c", "echo '#include <zookeeper/zookeeper.h>' | cc -E -");
  need(context, isThere, "the client for C: apt-get install gcc libzookeeper-mt-dev");
  const directory = mkdtempSync(join(tmpdir(), "zookeeper-c-"));
  try {
    const program = join(directory, "client");
    await run("cc", ["-DTHREADED", join(here, "client.c"), "-o", program, "-lzookeeper_mt"]);
    await expectWorks(9, program, []);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test("zkCli works", { timeout }, async (context) => {
  need(context, existsSync(zkCli), "zkCli: apt-get install zookeeper");
  const live = await openZookeeperDoors(1);
  try {
    const shell = spawn(zkCli, ["-server", live.addresses]);
    const output = text(shell.stdout);
    shell.stderr.resume();
    const commands = [
      "create /z hello",
      "get /z",
      "set /z other",
      "ls -R /",
      "getAcl /z",
      "whoami",
    ];
    shell.stdin.end(
      `${[...commands, "getAllChildrenNumber /", "deleteall /z", "quit"].join("\n")}\n`,
    );
    await once(shell, "exit");
    const told = (await output).split("\n");
    expect(told).toEqual(expect.arrayContaining(["hello", "/z", "'world,'anyone", "4"]));
    expect(told.join("\n")).toMatch(/ip +127\.0\.0\.1|ip: 127\.0\.0\.1/);
  } finally {
    await live.close();
  }
});
