/** `meridian debug` and `meridian log-level`, on a cluster that is full of marked secrets. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";

import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, test } from "vitest";

import { filesIn, tlsIn } from "./certificates/certificate-files.ts";
import { Cluster, type Server } from "./support/cluster.ts";
import { until } from "./support/condition.ts";
import { meridian, meridianOk } from "./support/program.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

const names = ["local-1", "local-2", "local-3"];
const superDigest = `root:${Buffer.from("marked-digest-------").toString("base64")}`;

const scratch = new Scratch("debug");
const at = (name: string): string => join(scratch.path, name);
const environment = { MERIDIAN_CONTEXTS: at("contexts.json") };
const run = (line: string) => meridian(line.split(" "), { environment });
const must = (line: string) => meridianOk(line.split(" "), { environment });
let cluster: Cluster;
let first: Server;
let staticToken: string;

beforeAll(async () => {
  const certs = (line: string) => meridianOk(["certs", ...line.split(" "), "--dir", at("certs")]);
  await certs("init --platform shop");
  for (const name of names)
    await certs(`issue ${name} --role node --region local --host 127.0.0.1`);
  await certs("issue ann --role admin");
  await certs("issue web");
  await meridianOk(["certs", "key", at("data.keys")]);
  staticToken = await meridianOk(["token", "create", "ci", "--file", at("tokens.json")]);
  writeFileSync(at("issuing.key"), "marked-issuing-key-".repeat(3));
  writeFileSync(at("users"), "ann:marked-sasl-password\n");
  const port = await claimPorts("servers");
  const settings = (name: string) => {
    const first = port + 3 * names.indexOf(name);
    const zookeeper = { listen: `127.0.0.1:${first}`, saslUsers: at("users"), superDigest };
    return {
      tls: filesIn(at("certs"), name),
      encryption: { keys: at("data.keys") },
      tokens: { secrets: at("tokens.json"), issuingKey: at("issuing.key") },
      traces: { endpoint: `http://ann:marked-password@127.0.0.1:${first + 1}`, sample: 0 },
      doors: { zookeeper, ...(name === "local-1" && { ports: `${first + 2}-${first + 2}` }) },
      log: { level: "warn" },
    };
  };
  const tls = tlsIn(at("certs"), "ann");
  const environmentOf = () => ({ PASSWORD: "marked-environment" });
  cluster = await Cluster.start(scratch, 3, settings, { tls, environmentOf });
  first = cluster.nodes[0] ?? expect.unreachable();
  for (const name of ["ann", "web"]) {
    const flags = Object.entries(filesIn(at("certs"), name)).map(([k, path]) => `--${k} ${path}`);
    await must(
      `context add ${name} --endpoints ${first.address} --region local ${flags.join(" ")}`,
    );
  }
  await must("context use ann");

  await must(`store create shop --protocol zookeeper --allow-all --super-digest ${superDigest}`);
}, 300_000);

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

test("only an admin changes the log level, which takes effect at once and is audited", async () => {
  expect((await run("log-level error --context web")).code).toBe(6);
  expect((await run(`debug ${at("refused.tar.gz")} --context web`)).code).toBe(6);
  expect(first.output).not.toContain('"level":30');
  expect(await must("log-level info --node local-1")).toMatch(/^local-1 +info +warn$/m);
  expect(await must("log-level")).toMatch(/local-1 +info\nlocal-2 +warn\n/);
  await must("store set shop --max-connections 50");
  await until("the node logs at info", 30_000, () => {
    return first.output.includes("the door of a store has new settings") || undefined;
  });
  expect(await must("audit")).toMatch(/ann .*setLogLevel +info/);
});

test("the archive has every node that runs, names the other, and has no secret", async () => {
  const issued = await must("token issue deploy");
  const client = await cluster.client();
  for (const root of ["/regions/local", "/stores/shop"])
    await client.create(`${root}/marked-key`, "marked-value");
  const channel = openChannel(first.address, { tls: tlsIn(at("certs"), "ann") });
  for (const kind of ["note", "violation"]) {
    const text = "/marked-key differs";
    await channel.noteEvent({ event: { kind, text, cause: text, evidence: '"marked-value"' } });
  }
  await expect(channel.admin("setLogLevel", { level: "loud" })).rejects.toThrow(/must be one of/);
  channel.close();

  await cluster.nodes[2]?.stop();
  expect(await run("log-level --reset")).toMatchObject({
    code: 8,
    stdout: expect.stringMatching(/local-1 +warn +info\nlocal-2 +warn +warn\nlocal-3 +not known/),
    stderr: expect.stringMatching(/^meridian: local-3: /),
  });
  const archive = at("report.tar.gz");
  expect(await run(`debug ${archive}`)).toMatchObject({
    code: 8,
    stdout: `wrote ${archive}, from 2 of 3 nodes\n`,
    stderr: expect.stringContaining("local-3 is not responding"),
  });
  expect(statSync(archive).mode & 0o077).toBe(0);
  expect((await run(`debug ${archive}`)).code).toBe(2);

  const files = unpacked(archive, at("unpacked"));
  const ofPlatform = ["health", "stores", "summary", "zones"];
  const ofNode = "configuration doors events members runtime status usage".split(" ");
  expect([...files.keys()].sort()).toEqual(
    [
      ...ofPlatform.map((it) => `${it}.json`),
      ...["local-1", "local-2"].flatMap((node) => {
        return ["metrics.txt", ...ofNode.map((it) => `${it}.json`)].map(
          (it) => `nodes/${node}/${it}`,
        );
      }),
    ].sort(),
  );
  const json = (name: string): unknown => JSON.parse(files.get(name) ?? "");
  expect(json("summary.json")).toMatchObject({
    unanswered: [{ node: "local-3", method: "status" }],
  });
  expect(json("health.json")).toMatchObject({ stores: [{ name: "shop", protocol: "zookeeper" }] });
  expect(json("stores.json")).toMatchObject([{ name: "shop", connectionsMax: 50 }]);
  expect(json("nodes/local-1/configuration.json")).toMatchObject({
    listen: first.address,
    doors: { zookeeper: { superDigest: "(left out)" } },
    traces: { endpoint: "(left out)", sample: 0 },
  });
  expect(files.get("nodes/local-1/metrics.txt")).toContain('meridian_events_total{kind="note"} 1');
  expect(files.get("nodes/local-1/events.json")).toContain("set the log level of local-1 to info");

  const marks = marksWith(issued);
  const leaks = [...files].flatMap(([name, text]) => {
    return marks.filter((mark) => text.includes(mark)).map((mark) => [name, mark]);
  });
  expect(leaks).toEqual([]);
});

/** The marks, and the long words of the secrets that cannot be marked. */
function marksWith(issued: string): readonly string[] {
  const keyFiles = [...names, "ann"].map((name) => filesIn(at("certs"), name).key);
  const keyText = [...keyFiles, at("data.keys")].map((file) => readFileSync(file, "utf8"));
  const secrets = [staticToken, issued, superDigest, ...keyText].map((text) =>
    text.match(/[\w+/-]{24,}/g),
  );
  expect(secrets).not.toContain(null);
  return ["marked", "PRIVATE KEY", ...secrets.flatMap((parts) => parts ?? [])];
}

/** Unpacks an archive with the system's `tar`, and returns the text of each file by its path. */
function unpacked(archive: string, folder: string): ReadonlyMap<string, string> {
  mkdirSync(folder);
  execFileSync("tar", ["-xzf", archive, "-C", folder, "--strip-components=1"]);
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  const paths = entries.filter((it) => it.isFile()).map((it) => join(it.parentPath, it.name));
  return new Map(paths.map((path) => [relative(folder, path), readFileSync(path, "utf8")]));
}
