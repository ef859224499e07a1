import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { type LiveDoors, openDoors } from "./support/live-door.ts";
import { freePort, isInstalled as canRun, startEtcd } from "./support/real-etcd.ts";

const run = promisify(execFile);
const isInstalled = (() => {
  try {
    return execFileSync("etcdctl", ["version"]).length > 0;
  } catch {
    return false;
  }
})();
if (!isInstalled)
  console.log("skipped: etcdctl is not here; apt-get install etcd-client brings it");

let live: LiveDoors;

async function etcdctl(...args: readonly string[]): Promise<string> {
  const endpoints = live.doors.map(({ address }) => address).join(",");
  const env = { ...process.env, ETCDCTL_API: "3" };
  const { stdout } = await run("etcdctl", ["--endpoints", endpoints, ...args], { env });
  return stdout.trim();
}

/** Runs etcdctl, expecting it to fail, and returns its error output. */
async function refusal(...args: readonly string[]): Promise<string> {
  const error: unknown = await etcdctl(...args).catch((caught: unknown) => caught);
  return (
    String((error as { stderr?: string }).stderr)
      .trim()
      .split("\n")
      .at(-1) ?? ""
  );
}

beforeEach((context) => {
  context.skip(!isInstalled, "needs etcdctl: apt-get install etcd-client");
});

describe("etcdctl", () => {
  beforeAll(async () => {
    live = await openDoors();
  });
  afterAll(() => live.close());

  test("keys are put, read in the order of their bytes, and deleted", async () => {
    await etcdctl("put", "/a/b", "2");
    await etcdctl("put", "/a", "1");
    await etcdctl("put", "/a-b", "3");
    expect(await etcdctl("get", "--prefix", "/a")).toBe("/a\n1\n/a-b\n3\n/a/b\n2");
    expect(await etcdctl("put", "--prev-kv", "/a", "4")).toBe("OK\n/a\n1");
    expect(await etcdctl("del", "/a")).toBe("1");
    expect(await etcdctl("get", "--prefix", "--keys-only", "/a")).toBe("/a-b\n\n/a/b");
    expect(await etcdctl("del", "--prefix", "/a")).toBe("2");
  });

  test("a lease takes its keys along", async () => {
    const granted = await etcdctl("lease", "grant", "60");
    const lease = granted.split(" ")[1] ?? "";
    expect(granted).toBe(`lease ${lease} granted with TTL(60s)`);
    await etcdctl("put", "--lease", lease, "/leased", "1");
    expect(await etcdctl("lease", "timetolive", "--keys", lease)).toContain("keys([/leased])");
    expect(await etcdctl("lease", "list")).toContain(lease);
    await etcdctl("lease", "revoke", lease);
    expect(await etcdctl("get", "/leased")).toBe("");
  });

  test("what cannot be done is refused in etcd's words", async () => {
    expect(await refusal("put", "--lease", "123", "/a", "1")).toBe(
      "Error: etcdserver: requested lease not found",
    );
    expect(await refusal("get", "--rev", "1000000", "/a")).toBe(
      "Error: etcdserver: mvcc: required revision is a future revision",
    );
  });
});

test.for([0, 1])(
  "a snapshot of %i keys has the revision of a later deletion",
  async (count, context) => {
    context.skip(!canRun("etcd", "--version"), "needs etcd: apt-get install etcd-server");
    live = await openDoors();
    const folder = mkdtempSync(join(tmpdir(), "snapshot-"));
    onTestFinished(() => (rmSync(folder, { recursive: true }), live.close()));
    for (const key of ["/gone", "/kept"].slice(0, count + 1)) await etcdctl("put", key, "v");
    const { revision } = JSON.parse(await etcdctl("del", "/gone", "-wjson")).header;
    await etcdctl("snapshot", "save", `${folder}/db`);
    const status = JSON.parse(await etcdctl("snapshot", "status", `${folder}/db`, "-wjson"));
    expect(status.revision).toBeGreaterThanOrEqual(revision);
    await etcdctl("snapshot", "restore", `${folder}/db`, `--data-dir=${folder}/data`);
    const etcd = await startEtcd("etcd", () => ({ "data-dir": `${folder}/data` }));
    onTestFinished(() => etcd.close());
    const all = ["--endpoints", etcd.address, "get", "", "--from-key", "-wjson"];
    const { header, kvs = [] } = JSON.parse((await run("etcdctl", all)).stdout);
    expect([header.revision, kvs.length]).toEqual([status.revision, count]);
  },
);

test("an etcd restored from a snapshot keeps authentication on", async (context) => {
  context.skip(!canRun("etcd", "--version"), "needs etcd: apt-get install etcd-server");
  live = await openDoors();
  const folder = mkdtempSync(join(tmpdir(), "snapshot-"));
  onTestFinished(() => (rmSync(folder, { recursive: true }), live.close()));
  // The test certificate has the common name `node`.
  const users = ["root", "node"].flatMap((it) => [
    `user add ${it}:old`,
    `user grant-role ${it} root`,
  ]);
  for (const line of ["put /k v", ...users, "auth enable"]) await etcdctl(...line.split(" "));
  await etcdctl("--user=root:old", "snapshot", "save", `${folder}/db`);
  await etcdctl("snapshot", "restore", `${folder}/db`, `--data-dir=${folder}/data`);
  const files = join(import.meta.dirname, "../../../transport/test/certificates");
  const [ca, cert, key] = [`${files}/authority.pem`, `${files}/node.pem`, `${files}/node.key`];
  const secure = `https://127.0.0.1:${await freePort()}`;
  // A newer etcd cannot start from what this etcdctl restores.
  const etcd = await startEtcd("etcd", (url) => ({
    "data-dir": `${folder}/data`,
    "listen-client-urls": `${url},${secure}`,
    "client-cert-auth": "true",
    "trusted-ca-file": ca,
    "cert-file": cert,
    "key-file": key,
  }));
  onTestFinished(() => etcd.close());
  const get = (...login: string[]) =>
    run("etcdctl", ["--endpoints", etcd.address, ...login, "get", "/k"]);
  await expect(get()).rejects.toThrow("user name is empty");
  await expect(get("--user=root:old")).rejects.toThrow("authentication failed");
  const tls = ["--endpoints", secure, "--cacert", ca, "--cert", cert, "--key", key];
  execFileSync("etcdctl", [...tls, "user", "passwd", "root", "--interactive=false"], {
    input: "new\n",
  });
  expect((await get("--user=root:new")).stdout).toBe("/k\nv\n");
});
