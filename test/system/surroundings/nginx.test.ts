/** Tests a node behind nginx, with and without the settings of the manual. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { connect } from "@meridian/client";
import { listens } from "@meridian/input";
import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, test } from "vitest";

import { RecipeClient } from "../regions/recipe-client.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { root } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const scratch = new Scratch("nginx");
const path = "/regions/local";
const large = new Uint8Array(1_200_000);
const fronts = { documented: "", plain: "", impatient: "" };
let cluster: Cluster;

beforeAll(async () => {
  cluster = await Cluster.start(scratch, 1);
  const page = readFileSync(join(root, "docs/operating/slow-links.md"), "utf8");
  const documented = /```nginx\n([^`]+)/.exec(page)![1]!;
  const blocks = {
    documented,
    plain: documented.replace(/client_max_body_size.*/, ""),
    impatient: documented.replace(/grpc_read_timeout.*/, ""),
  };
  const base = await claimPorts("servers");
  const servers = (["documented", "plain", "impatient"] as const).map((name, index) => {
    fronts[name] = `127.0.0.1:${base + index}`;
    const block = blocks[name].replace("127.0.0.1:8400", fronts[name]);
    return block.replace("127.0.0.1:7400", cluster.nodes[0]!.address);
  });
  const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  // One second stands in for the default of a minute.
  const config = `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; ${folders.map((name) => `${name}_temp_path ${name};`).join(" ")}
    grpc_read_timeout 1s; ${servers.join("")} }`;
  writeFileSync(join(scratch.path, "nginx.conf"), config);
  const args = ["-p", scratch.path, "-c", "nginx.conf", "-e", "nginx.log"];
  await once(spawn("/usr/sbin/nginx", args, { stdio: "inherit" }), "spawn");
  await until(
    "nginx listens",
    20_000,
    async () => (await listens(fronts.impatient, 500)) || undefined,
  );
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

const clientAt = (front: string) =>
  connect({ endpoints: [front], region: "local", openChannel: () => openChannel(front) });

test("the documented settings pass a large value", async () => {
  await using client = await clientAt(fronts.documented);
  await client.set(path, large);
  expect((await client.get(path)).data).toHaveLength(large.length);
});

test("the documented settings let a Lock wait", async () => {
  using patient = new RecipeClient(fronts.documented);
  using impatient = new RecipeClient(fronts.impatient);
  const request = async () => ({ path: `${path}/lock`, session: await patient.open(path) });
  const [holder, waiter, loser] = await Promise.all([request(), request(), request()]);
  await patient.call("Lock", holder);
  const waiting = patient.once("Lock", waiter);
  await expect(impatient.once("Lock", loser)).rejects.toThrow("UNAVAILABLE");
  await patient.call("Unlock", holder);
  expect(await waiting).toMatchObject({ held: true });
});

test("a value that nginx rejects does not stop the client's later writes", async () => {
  await using client = await clientAt(fronts.plain);
  await client.create(`${path}/own`, "", { ephemeral: true });
  await expect(client.set(path, large, { deadlineMs: 2_000 })).rejects.toThrow("UNKNOWN");
  await client.set(`${path}/own`, "small");
});
