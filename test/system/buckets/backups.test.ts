/** The command and its agent, with one node and a real S3 server. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";

import { CreateBucketCommand, PutObjectCommand } from "@aws-sdk/client-s3";
import { createAuthority, issueCertificate } from "@meridian/security";
import { afterAll, beforeEach, expect, test } from "vitest";

import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { RunningCommand } from "../support/running-command.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { Relay } from "./relay.ts";
import { hasSeaweedFs, profileFor, seaweedFsInstallation, startSeaweedFs } from "./seaweedfs.ts";

const stack = new AsyncDisposableStack();
let starting: ReturnType<typeof start> | undefined;
let stage: Awaited<ReturnType<typeof start>>;

beforeEach(async (context) => {
  context.skip(!hasSeaweedFs, `needs SeaweedFS: ${seaweedFsInstallation}`);
  stage = await (starting ??= start());
  stage.relay.judge = () => undefined;
});

afterAll(() => stack.disposeAsync());

async function start() {
  const scratch = stack.use(new Scratch("buckets"));
  const address = `127.0.0.1:${await claimPorts("servers")}`;
  const node = ["--region", "eu", "--listen", address, "--data", join(scratch.path, "data")];
  stack.use(new RunningCommand(["server", ...node], {}));
  const { url, client } = await startSeaweedFs(scratch, "backups");
  const relay = stack.use(new Relay(url));
  const file = join(scratch.path, "aws.conf");
  writeFileSync(file, profileFor(await relay.listen()));
  const foreign = Object.keys(process.env).filter((name) => /^AWS_|_proxy$/i.test(name));
  const environment = {
    ...Object.fromEntries(foreign.map((name) => [name, ""])),
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_CONFIG_FILE: file,
    AWS_SHARED_CREDENTIALS_FILE: join(scratch.path, "none"),
    MERIDIAN_ENDPOINTS: address,
    MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json"),
  };
  await meridianOk(["put", "/motto", "first", "--timeout", "30s"], { environment });
  return { url, client, relay, environment, folder: scratch.path };
}

const run = (...words: readonly string[]) => meridian(words, stage);
const type = (...words: readonly string[]) => meridianOk(words, stage);

test("writes that arrive after the agent has stopped change nothing", async () => {
  const { relay, environment } = stage;
  const to = ["--to", "s3://backups/late"];
  await using agent = new RunningCommand(["backup", "create", "--follow", ...to], environment);
  await until("a snapshot", 30_000, () => agent.stderr.includes("is complete") || undefined);
  const due = new Set([".gz", "manifest.json"]);
  relay.judge = (method, { pathname }) => {
    const end = [...due].find((it) => method === "PUT" && pathname.endsWith(it));
    return end && due.delete(end) ? { status: 504, code: "GatewayTimeout" } : undefined;
  };
  await type("put", "/late/first", "1");
  await until("both writes are held", 30_000, () => due.size === 0 || undefined);
  await type("put", "/late/last", "2");
  await until("the last change is saved", 30_000, async () => {
    await type("backup", "restore", ...to, "--path", "/late/last");
    return true;
  });
  agent.signal("SIGTERM");
  expect(await agent.ended).toBe(0);
  for (const deliver of relay.held.splice(0)) await deliver();
  expect(await type("backup", "verify", ...to)).toContain("is valid");
  await type("rm", "/late/last");
  await type("backup", "restore", ...to, "--path", "/late");
  expect(await type("get", "/late/last")).toBe("2");
});

test("an archived backup is listed and kept, and hides none that is later", async () => {
  const to = ["--to", "s3://backups/a b+%&é"];
  const create = async () => (await type("backup", "create", ...to)).trim();
  const [old, middle, last] = [await create(), await create(), await create()];
  stage.relay.judge = (method, { pathname }) => {
    const isArchived = method === "GET" && pathname.includes(old);
    return isArchived ? { status: 403, code: "InvalidObjectState" } : undefined;
  };
  expect(await type("backup", "ls", ...to)).toMatch(new RegExp(`${old} .* archived `));
  expect(await type("backup", "verify", ...to)).toContain(`${last} is valid`);
  for (const command of ["verify", "restore"]) {
    const { code, stderr } = await run("backup", command, old, ...to);
    expect([code, stderr.replaceAll(/\s+/g, " ")]).toEqual([
      8,
      expect.stringContaining("is archived"),
    ]);
  }
  const pruned = await type("backup", "prune", ...to, "--keep", "1", "--yes", "-o", "json");
  expect(JSON.parse(pruned)).toMatchObject({ deleted: [{ id: middle, versionsKept: false }] });
});

test("{region} reads no other program's files, and works with a key for one folder", async () => {
  const { client, relay } = stage;
  const to = ["--to", "s3://backups/all/{region}"];
  const [id = ""] = /\d{4}-\S+/.exec(await type("backup", "create", ...to)) ?? [];
  await client.send(new PutObjectCommand({ Bucket: "backups", Key: "all/logs/a/b", Body: "x" }));
  const whole = new Set<string | null>();
  relay.judge = (_, { searchParams: query }) => {
    if (query.has("list-type") && !query.has("delimiter")) whole.add(query.get("prefix"));
    return undefined;
  };
  expect(await type("backup", "ls", ...to)).toContain(id);
  expect([...whole]).toEqual(["all/eu/"]);
  relay.judge = (_, { searchParams: query }) => {
    const isOutside = query.has("list-type") && query.get("prefix") !== "all/eu/";
    return isOutside ? { status: 403, code: "AccessDenied" } : undefined;
  };
  expect(await type("backup", "ls", ...to)).toContain(id);
  const environment = { ...stage.environment, MERIDIAN_ENDPOINTS: "" };
  const { code, stderr } = await meridian(["backup", "ls", ...to], { environment });
  expect(code).not.toBe(0);
  expect(stderr.replaceAll(/\s+/g, " ")).toContain("name a cluster's folder");
});

test("under Object Lock, a prune says that it frees nothing", async () => {
  const bucket = { Bucket: "locked", ObjectLockEnabledForBucket: true };
  await stage.client.send(new CreateBucketCommand(bucket));
  const to = ["--to", "s3://locked"];
  for (let count = 0; count < 2; count += 1) await type("backup", "create", ...to);
  const { code, stderr } = await run("backup", "prune", ...to, "--keep", "1", "--yes");
  expect([code, stderr]).toEqual([0, expect.stringContaining("s3://locked keeps old versions")]);
  expect(await type("backup", "verify", ...to)).toContain("is valid");
});

test("a server with a CA of its own is trusted by ca_bundle, also through a proxy", async () => {
  const validity = { from: new Date(), days: 1 };
  const authority = await createAuthority("company", validity);
  const identity = { platform: "company", region: "any", role: "node", name: "s3" } as const;
  const pair = await issueCertificate(authority, { identity, hosts: ["127.0.0.1"] }, validity);
  using relay = new Relay(stage.url, pair);
  const url = new URL(await relay.listen());
  const [profile, bundle] = [join(stage.folder, "tls.conf"), join(stage.folder, "ca.pem")];
  const list = (variables: object) =>
    meridian(["backup", "ls", "--to", "s3://backups/none"], {
      environment: { ...stage.environment, AWS_CONFIG_FILE: profile, ...variables },
    });
  writeFileSync(profile, profileFor(url.origin));
  expect((await list({})).stderr).toContain("unknown CA");
  expect((await list({ AWS_CA_BUNDLE: bundle })).stderr).toContain("cannot read the file of");

  const tunnels = new Set<string | undefined>();
  await using proxy = createServer().on("connect", (asked, socket) => {
    tunnels.add(asked.url);
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(Number(url.port), "127.0.0.1"), socket, () => socket.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  writeFileSync(bundle, authority.certificate);
  writeFileSync(profile, `${profileFor(url.origin)}ca_bundle = ${bundle}\n`);
  const via = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  expect(await list({ HTTPS_PROXY: via })).toMatchObject({ code: 0 });
  expect([...tunnels]).toEqual([url.host]);
});
