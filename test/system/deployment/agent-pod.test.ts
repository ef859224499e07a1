/** Runs the rendered pod of a backup agent against a node with TLS, and a bucket. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";
import { parse, stringify } from "yaml";

import {
  hasSeaweedFs,
  profileFor,
  seaweedFsInstallation,
  startSeaweedFs,
} from "../buckets/seaweedfs.ts";
import { until } from "../support/condition.ts";
import { meridianOk, root } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { permitsNetworks } from "./network.ts";
import { manifestsIn } from "./page.ts";
import { startPod } from "./pods.ts";
import { blocksOf, sectionOf } from "./transcript.ts";

const [setting = ""] = blocksOf(
  sectionOf("operating/backups/automatic-backups.md", "A bucket"),
  "yaml",
);
const zones = [
  { prefix: "/", consistency: "regional", home: "eu-west" },
  { prefix: "/patients", consistency: "regional", home: "eu-west", residency: ["eu-west"] },
];

test("an agent's pod saves a zone with a residency, encrypted, in a bucket", async (context) => {
  const canSwitch = spawnSync("setpriv", ["--reuid=10001", "true"]).status === 0;
  context.skip(!permitsNetworks() || !canSwitch, "namespaces and other users are not permitted");
  context.skip((statSync(root).mode & 0o005) !== 0o005, "other users may not read this checkout");
  context.skip(!hasSeaweedFs, `needs SeaweedFS: ${seaweedFsInstallation}`);
  await using scratch = new Scratch("agent-pod");
  const cwd = join(scratch.path, "operator");
  mkdirSync(cwd);
  // The SDK must not ask the machine for a role if the file's credentials do not reach it.
  const environment = {
    AWS_EC2_METADATA_DISABLED: "true",
    MERIDIAN_CONTEXTS: join(cwd, "contexts.json"),
  };
  const type = (line: string) => meridianOk(line.split(" "), { cwd, environment });
  const port = await claimPorts("servers");
  const { url } = await startSeaweedFs(scratch, "shop-backups-eu-west");
  writeFileSync(join(cwd, "aws.conf"), profileFor(url));

  const fleet = {
    platform: "shop",
    address: `127.0.0.1:${port}`,
    regions: { "eu-west": { voters: 1 } },
    zones,
    ...(parse(setting) as object),
  };
  writeFileSync(join(cwd, "fleet.yaml"), stringify({ ...fleet, listen: `0.0.0.0:${port}` }));
  await type("certs init --platform shop");
  await type("certs issue --fleet fleet.yaml");
  await type("backup key backup.key");
  await type("fleet render --to out --format kubernetes");

  // Only the agent runs as a pod. The node finds its files in the operator's directory.
  const file = join(cwd, "node.yaml");
  writeFileSync(file, stringify({ ...fleet, certificates: "certificates", data: "data" }));
  await using _node = new RunningCommand(["server", "--fleet", file, "--node", "eu-west-1"], {});
  const own = "--certificate certificates/eu-west-backup.pem --key certificates/eu-west-backup.key";
  await type(
    `context add shop --endpoints ${fleet.address} --authority certificates/ca.pem ${own}`,
  );
  await until("the node takes a write", 20_000, () => type("put /patients/1 open"));

  const text = readFileSync(join(cwd, "out/kubernetes/eu-west.yaml"), "utf8");
  const spec = manifestsIn(text).at(-1)?.spec?.template?.spec;
  expect.assert(spec !== undefined);
  const network = ["--target", `${process.pid}`, "--net"];
  // A container runtime sets HOME, which the AWS SDK needs.
  const given = { HOME: "/home/meridian", AWS_EC2_METADATA_DISABLED: "true" };
  const place = { network, hosts: "", environment: given };
  await using agent = startPod(
    { name: "agent", host: "", spec, text },
    scratch.path,
    place,
  ).process;
  await until("the platform knows of the backup", 20_000, async () => {
    if (!agent.isRunning) return false;
    const { backups } = JSON.parse(await type("status -o json")) as { backups: { zones: [] } };
    const saved = expect.objectContaining({ prefix: "/patients", state: "current" }) as object;
    expect(backups.zones, `the agent logged ${agent.lines().join("\n")}`).toContainEqual(saved);
    return true;
  });
  await agent.stop("SIGTERM");
  expect(agent.end, `the agent logged ${agent.lines().join("\n")}`).toBe(0);

  Object.assign(environment, { AWS_CONFIG_FILE: join(cwd, "aws.conf"), AWS_ENDPOINT_URL_S3: url });
  await type("delete /patients/1");
  const restore = "backup restore --to s3://shop-backups-eu-west/prod --path /patients";
  await expect(type(restore)).rejects.toThrow("key");
  await type(`${restore} --key backup.key`);
  expect(await type("get /patients/1")).toBe("open");
});
