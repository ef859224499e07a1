/** Sends marked secrets through every code path, then searches all output for them. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { Cluster } from "./support/cluster.ts";
import { until } from "./support/condition.ts";
import { meridian, meridianOk } from "./support/program.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";
import { TraceCollector } from "./support/trace-collector.ts";
import { ZookeeperFrames, zookeeperRequest } from "./support/zookeeper-frames.ts";

const path = "/regions/local/secret";
const data = "marked-data-5f1d";
const forged = "marked-token-81c2";
const password = "marked-password-77aa";
/** ZooKeeper's error code for an unauthorized request. */
const noAuth = -102;

test("tokens are in no file, and data only where data belongs", async () => {
  await using scratch = new Scratch("secrets");
  const inputs = ["tokens.json", "good.token", "forged.token"];
  const [secrets = "", good = "", bad = ""] = inputs.map((name) => join(scratch.path, name));
  const made = await meridian(["token", "create", "ci", "--file", secrets]);
  const token = made.stdout.trim();
  writeFileSync(good, token);
  writeFileSync(bad, forged);
  const port = await claimPorts("servers");
  const [metrics, door, zookeeper] = [0, 1, 2].map((place) => `127.0.0.1:${port + place}`);
  await using collector = new TraceCollector();
  await using cluster = await Cluster.start(scratch, 1, {
    tokens: { secrets },
    log: { level: "trace" },
    metrics: { listen: metrics },
    doors: { etcd: { listen: door }, zookeeper: { listen: zookeeper } },
    traces: { endpoint: await collector.listen(), sample: 1 },
  });
  const said: string[] = [];
  const ask = async (url: string, body?: object): Promise<number> => {
    const sent = body && { method: "POST", body: JSON.stringify(body) };
    const answer = await fetch(`http://${url}`, sent);
    said.push(await answer.text());
    return answer.status;
  };
  const run = async (...args: readonly string[]): Promise<number | null> => {
    const { code, stdout, stderr } = await cluster.run(args);
    said.push(stdout, stderr);
    return code;
  };
  const known = ["--token-file", good];
  expect(await run("set", path, data, "--create", ...known)).toBe(0);
  expect(await run("set", path, data, "--version", "99", ...known)).toBe(5);
  expect(await run("create", path, data, ...known)).toBe(5);
  expect(await run("set", `${path}/`, data, ...known)).toBe(2);
  expect(await run("set", path, data, "--token-file", bad)).toBe(6);
  for (const command of ["status", "events", "audit", "sessions"]) await run(command, ...known);
  expect(await ask(`${door}/v3/auth/user/add`, { name: "ann", password })).toBe(200);
  for (const name of ["ann", "bob"]) await ask(`${door}/v3/auth/authenticate`, { name, password });
  expect(await createPrivately(zookeeper ?? "")).toEqual([0, 0, noAuth]);
  expect(await ask(`${metrics}/metrics`)).toBe(200);
  await until("traces of the writes have come", 20_000, () => {
    return collector.spans.some(({ name }) => name === "append") || undefined;
  });
  said.push(JSON.stringify(collector.spans));
  const marks = [data, forged, password, token, token.split("_").at(-1) ?? ""];
  const found = (text: string): readonly string[] => marks.filter((mark) => text.includes(mark));
  expect(found(said.join("\n"))).toEqual([]);
  await cluster.nodes[0]?.stop();
  const leaks = filesBelow(scratch.path)
    .filter(({ name }) => !inputs.includes(name))
    .flatMap(({ name, text }) => found(text).map((mark) => [name, mark]));
  const places = leaks.filter(([, mark]) => mark === data).map(([name]) => name);
  expect(leaks.filter(([, mark]) => mark !== data)).toEqual([]);
  expect(places.length).toBeGreaterThan(0);
  expect(places.filter((name) => /^local-1\.log$|\.jsonl$|\.yaml$/.test(name ?? ""))).toEqual([]);
});

/**
 * Creates a password-protected ZooKeeper node, then reads it without the password. Returns the
 * error codes of the authentication, the create and the read.
 */
async function createPrivately(address: string): Promise<readonly number[]> {
  const { auth, create, getData } = zookeeperRequest;
  const everything = 31;
  using owner = await ZookeeperFrames.open(address);
  using other = await ZookeeperFrames.open(address);
  return [
    await owner.ask(auth, 0, "digest", `ann:${password}`),
    await owner.ask(create, "/own", data, 1, everything, "auth", "", 0),
    await other.ask(getData, "/own", false),
  ];
}

test("an encrypted node has its data in no file, and needs its key to start", async () => {
  await using scratch = new Scratch("encryption");
  const keys = join(scratch.path, "local.keys");
  const first = await meridianOk(["certs", "key", keys]);
  await using cluster = await Cluster.start(scratch, 1, { encryption: { keys } });
  const [node] = cluster.nodes;
  expect((await cluster.run(["set", path, data, "--create"])).code).toBe(0);
  await node?.stop();
  const told = filesBelow(scratch.path).filter(({ text }) => {
    return text.includes(data) || text.includes(path);
  });
  expect(told.map(({ name }) => name)).toEqual([]);

  const both = await meridianOk(["certs", "key", keys]);
  expect(both).toMatch(new RegExp(`^[0-9a-f]{16}\n${first}$`));
  node?.start();
  await cluster.untilWritable();
  expect((await cluster.run(["get", path])).stdout).toContain(data);

  // The node is idle, so only the command makes it give up the first key.
  const retire = (key: string) => cluster.run(["certs", "retire-key", key.trim()]);
  const [newer = "", older = ""] = both.split("\n");
  expect(await retire(newer)).toMatchObject({
    code: 5,
    stdout: expect.stringMatching(/local-1 +local +yes/),
  });
  expect(await retire("0".repeat(16))).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/no member has the key/),
  });
  expect(await retire(older)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/local-1 +local +no +rewrote/),
  });
  expect((await cluster.run(["audit"])).stdout).toMatch(new RegExp(`retireKey +${older}`));
  await node?.stop("SIGKILL");
  const lines = readFileSync(keys, "utf8").split("\n");
  writeFileSync(keys, `${lines.find((line) => /^[0-9a-f]/.test(line))}\n`);
  node?.start();
  await cluster.untilWritable();
  expect((await cluster.run(["get", path])).stdout).toContain(data);
  await node?.stop();

  rmSync(keys);
  await meridianOk(["certs", "key", keys]);
  node?.start();
  expect(await node?.ended(20_000)).toBe(1);
  expect(node?.output).toMatch(/cannot be opened: the data is encrypted with key [0-9a-f]{16}/);
});

function filesBelow(folder: string): readonly { readonly name: string; readonly text: string }[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name, parentPath }) => {
      return { name, text: readFileSync(join(parentPath, name), "latin1") };
    });
}
