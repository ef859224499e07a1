/** Tests what the command shows to a caller that lacks, or has lost, access to a node. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster } from "./support/cluster.ts";
import { until } from "./support/condition.ts";
import { meridian, meridianOk } from "./support/program.ts";
import { RunningCommand } from "./support/running-command.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";
import { ZookeeperFrames, zookeeperRequest } from "./support/zookeeper-frames.ts";

const home = "/regions/local";

test("watch, changes and a continuous backup exit with the cause of a revocation", async () => {
  await using scratch = new Scratch("revocation");
  const [secrets = "", file = ""] = ["tokens.json", "ci"].map((name) => join(scratch.path, name));
  await meridianOk(["token", "create", "kept", "--file", secrets]);
  writeFileSync(file, await meridianOk(["token", "create", "ci", "--file", secrets]));
  await using cluster = await Cluster.start(scratch, 1, { tokens: { secrets } });
  const start = (...args: string[]): RunningCommand =>
    new RunningCommand([...args, "--token-file", file], cluster.environment);
  await using watch = start("watch", home);
  await using changes = start("changes", "--prefix", home);
  await using backup = start("backup", "create", "--to", join(scratch.path, "b"), "--follow");
  const commands = [watch, changes, backup];
  await until("the commands have started", 60_000, async () => {
    await cluster.run(["set", `${home}/a`, "x", "--create"]);
    return (
      commands.every(({ stdout, stderr }) => /\/a|is complete/.test(stdout + stderr)) || undefined
    );
  });
  await meridianOk(["token", "rm", "ci", "--file", secrets]);
  for (const command of commands) {
    expect(await command.ended).toBe(6);
    expect(command.stderr).toMatch(/the bearer token "ci" is unknown.*present a valid token/);
  }
});

test("without TLS a backup has a node with an ACL, and watch and changes do not", async () => {
  await using scratch = new Scratch("hidden");
  const listen = `127.0.0.1:${await claimPorts("servers")}`;
  await using cluster = await Cluster.start(scratch, 1, { doors: { zookeeper: { listen } } });
  using owner = await ZookeeperFrames.open(listen);
  await owner.ask(zookeeperRequest.auth, 0, "digest", "ann:password");
  expect(await owner.ask(zookeeperRequest.create, "/own", "x", 1, 31, "auth", "", 0)).toBe(0);
  const watch = await cluster.run(["watch", `${home}/own`]);
  expect([watch.code, watch.stderr]).toEqual([6, expect.stringMatching(/control list.*ask its/)]);
  const changes = await cluster.run(["changes", "--from", "beginning", "--once"]);
  expect(changes.stdout).toContain(home);
  expect(changes.stdout).not.toContain("/own");
  const to = ["--to", join(scratch.path, "backup")];
  expect((await cluster.run(["backup", "create", "--path", home, ...to])).code).toBe(0);
  expect((await cluster.run(["delete", `${home}/own`])).code).toBe(0);
  expect((await cluster.run(["backup", "restore", ...to])).stdout).toContain("1 created");
  expect((await cluster.run(["get", `${home}/own`])).code).toBe(6);
});

test("with certificates a backup is whole, or names the remedy", async () => {
  await using scratch = new Scratch("whole");
  const file = (name: string): string => join(scratch.path, name);
  const certs = (...args: string[]) => meridianOk(["certs", ...args, "--dir", scratch.path]);
  await certs("init");
  await certs("issue", "local-1", "--role", "node", "--region", "local", "--host", "127.0.0.1");
  await certs("issue", "root", "--role", "admin", "--region", "local");
  await certs("issue", "roaming", "--role", "admin");
  await certs("issue", "web", "--region", "local");
  const filesOf = (name: string) => {
    return {
      authority: file("ca.pem"),
      certificate: file(`${name}.pem`),
      key: file(`${name}.key`),
    };
  };
  const tls = {
    authority: readFileSync(file("ca.pem")),
    certificate: readFileSync(file("root.pem")),
    key: readFileSync(file("root.key")),
  };
  await using cluster = await Cluster.start(scratch, 1, { tls: filesOf("local-1") }, { tls });
  const environment = { ...cluster.environment, MERIDIAN_CONTEXTS: file("contexts.yaml") };
  for (const name of ["root", "roaming", "web"]) {
    const flags = Object.entries(filesOf(name)).flatMap(([flag, path]) => [`--${flag}`, path]);
    const place = ["--endpoints", cluster.nodes[0]?.address ?? "", "--region", "local"];
    await meridianOk(["context", "add", name, ...place, ...flags], { environment });
  }
  const run = (name: string, ...args: string[]) => {
    return meridian([...args, "--context", name], { environment });
  };
  const backup = (name: string) => run(name, "backup", "create", "--to", file(`${name}-backup`));
  const client = await cluster.client();
  const access = [{ permissions: 31, scheme: "digest", id: "ann:hash" }];
  await client.create(`${home}/own`, "x", { access });
  const refused = await backup("web");
  expect(refused.code).toBe(6);
  expect(refused.stderr).toMatch(/access control list of a znode below \/ .*admin role/);
  const zone = ["/patients", "--consistency", "regional", "--home", "local"];
  expect(await run("root", "zone", "put", ...zone, "--residency", "local")).toMatchObject({
    code: 0,
  });
  const lacking = await backup("roaming");
  expect(lacking.code).toBe(8);
  expect(lacking.stderr).toMatch(/lacks \/patients.*--region local/);
  const ofAll = ["backup", "create", "--to", file("{region}-part"), "--region-context", "root"];
  expect(await run("roaming", ...ofAll)).toMatchObject({ code: 0 });
  expect((await backup("root")).code).toBe(0);
  await client.delete(`${home}/own`);
  await run("root", "backup", "restore", "--to", file("root-backup"), "--path", home);
  expect((await client.exists(`${home}/own`)).exists).toBe(true);
});
