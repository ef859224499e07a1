/** etcd's authentication closes a root even without TLS, and the operator's tools go on. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

import { Cluster } from "../../support/cluster.ts";
import { succeeds } from "../../support/installed.ts";
import { meridian, meridianOk } from "../../support/program.ts";
import { claimPorts, Scratch } from "../../support/scratch.ts";
import { openSession } from "../zookeeper-client.ts";

const closes = "etcd's authentication closes";

async function etcdctl(port: number, line: string): Promise<string> {
  const args = ["--endpoints", `127.0.0.1:${port}`, "--command-timeout=30s", ...line.split(" ")];
  return (await promisify(execFile)("etcdctl", args)).stdout;
}

async function enable(port: number): Promise<void> {
  const lines = ["put /db hunter2", "user add root:pw", "user grant-role root root", "auth enable"];
  for (const line of lines) await etcdctl(port, line);
}

test("a password guards every port, while backups, clones and imports work", async (context) => {
  context.skip(!succeeds("etcdctl", "version"), "needs `etcdctl`");
  await using scratch = new Scratch("authentication");
  const port = await claimPorts("servers");
  const [configured, above, vault, clone] = [port, port + 1, port + 2, port + 3];
  const doors = {
    etcd: { listen: `127.0.0.1:${configured}`, root: "/app/etcd" },
    zookeeper: { listen: `127.0.0.1:${above}`, root: "/app" },
    ports: `${vault}-${clone}`,
  };
  await using cluster = await Cluster.start(scratch, 1, { doors });
  const environment = { MERIDIAN_ENDPOINTS: cluster.nodes[0]?.address ?? "" };
  const command = (line: string) => meridian(line.split(" "), { environment });
  const must = (line: string) => meridianOk(line.split(" "), { environment });
  await must(`store create vault --protocol etcd --port ${vault}`);
  await Promise.all([configured, vault].map(enable));

  const lines = ["get /app/etcd/db", "get /app/etcd/%!accounts", "put /stores/vault/db x"];
  for (const line of [...lines, "delete -r /app"]) {
    const refusal = { code: 6, stderr: expect.stringContaining(closes) };
    expect(await command(line), `meridian ${line}`).toMatchObject(refusal);
  }
  using session = await openSession(`127.0.0.1:${above}`);
  const noAuth = -102;
  expect(await session.ask("getData", "/etcd/db", false)).toBe(noAuth);

  const location = join(scratch.path, "backups");
  await must(`backup create --to ${location}`);
  await must(`store create clone --from-store vault --port ${clone}`);
  expect((await command("get /stores/clone/db")).stderr).toContain(closes);
  await etcdctl(vault, "--user root:pw put /db changed");
  await must(`store restore vault --from ${location} --yes`);
  await etcdctl(configured, "--user root:pw put /more imported");
  await must(`import etcd://127.0.0.1:${configured} --auth root:pw --store clone`);
  expect(await etcdctl(clone, "--user root:pw get /more")).toContain("imported");
  for (const door of [configured, vault, clone])
    expect(await etcdctl(door, "--user root:pw get /db")).toContain("hunter2");
});

test("a restore of a part opens no key that a password has guarded", async (context) => {
  context.skip(!succeeds("etcdctl", "version"), "needs `etcdctl`");
  await using scratch = new Scratch("authentication");
  const port = await claimPorts("servers");
  await using cluster = await Cluster.start(scratch, 1, { doors: { ports: `${port}-${port}` } });
  const environment = { MERIDIAN_ENDPOINTS: cluster.nodes[0]?.address ?? "" };
  const command = (line: string) => meridian(line.split(" "), { environment });
  const must = (line: string) => meridianOk(line.split(" "), { environment });
  const create = `store create vault --protocol etcd --port ${port}`;
  const key = "/stores/vault/db";
  const [whole, part] = [join(scratch.path, "whole"), join(scratch.path, "part")];
  await must(create);
  await enable(port);
  await must(`backup create --to ${whole}`);
  await must(`backup create --to ${part} --path ${key}`);
  await etcdctl(port, "--user root:pw del /db");
  expect(await must(`backup restore --to ${part}`)).toContain("1 created");

  const expectRefusals = async () => {
    for (const location of [whole, part]) {
      const { stderr } = await command(`backup restore --to ${location} --path ${key}`);
      expect(stderr).toContain("was closed by etcd's authentication");
    }
  };
  await must("store rm vault --delete-data --yes");
  await expectRefusals();
  await must(create);
  await expectRefusals();
  await must(`backup restore --to ${part} --accept-open`);
  expect(await etcdctl(port, "get /db")).toContain("hunter2");
});
