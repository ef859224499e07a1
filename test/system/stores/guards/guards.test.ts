/** A plain store, a private clone and the questions at a terminal, on a platform with TLS. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";

import { filesIn, tlsIn } from "../../certificates/certificate-files.ts";
import { Cluster } from "../../support/cluster.ts";
import { until } from "../../support/condition.ts";
import { succeeds } from "../../support/installed.ts";
import { meridian, meridianOk, program } from "../../support/program.ts";
import { claimPorts, Scratch } from "../../support/scratch.ts";
import { base64, callEtcd } from "../../backends/real-etcd.ts";
import { LineProgram } from "../line-program.ts";
import { openSession } from "../zookeeper-client.ts";

let scratch: Scratch;
let cluster: Cluster;
let contexts: string;
/** Two flags for stores that a test deletes again: `create` never picks a port that was used. */
let ports: readonly [string, string];

const command = (line: string) =>
  meridian(line.split(" "), { environment: { MERIDIAN_CONTEXTS: contexts } });
const must = (line: string) =>
  meridianOk(line.split(" "), { environment: { MERIDIAN_CONTEXTS: contexts } });
const json = async (line: string) => JSON.parse(await must(`${line} -o json`)) as object;
const doorOf = async (line: string) =>
  ((await json(line)) as { endpoints: string[] }).endpoints[0] ?? "";

/** Runs a command at a terminal. `meanwhile` runs between its question and the answer. */
async function atTerminal(line: string, answer?: string, meanwhile?: () => Promise<unknown>) {
  const shell = `MERIDIAN_CONTEXTS=${contexts} ${process.execPath} ${program} ${line}`;
  using terminal = new LineProgram("script", ["-qefc", shell, "/dev/null"]);
  if (answer !== undefined) {
    await terminal.printed("Type the name of the store");
    await meanwhile?.();
    terminal.tell(answer);
  }
  return { code: await terminal.ended, output: terminal.output };
}

beforeAll(async () => {
  scratch = new Scratch("store-guards");
  contexts = join(scratch.path, "contexts.json");
  const dir = join(scratch.path, "shop");
  await must(`certs init --platform shop --dir ${dir}`);
  await must(`certs issue local-1 --role node --region local --host 127.0.0.1 --dir ${dir}`);
  await must(`certs issue ann --role admin --dir ${dir}`);
  const port = await claimPorts("servers");
  const settings = { tls: filesIn(dir, "local-1"), doors: { ports: `${port}-${port + 14}` } };
  ports = [`--port ${port + 13}`, `--port ${port + 14}`];
  cluster = await Cluster.start(scratch, 1, settings, { tls: tlsIn(dir, "ann") });
  const flags = Object.entries(filesIn(dir, "ann")).map(([flag, path]) => `--${flag} ${path}`);
  const address = cluster.nodes[0]?.address;
  await must(`context add ann --endpoints ${address} --region local ${flags.join(" ")}`);
});

afterAll(async () => {
  for (const part of [cluster, scratch]) await part[Symbol.asyncDispose]();
});

test("a plain store serves clients without TLS, under the identity of the store", async () => {
  const etcd = await doorOf(
    "store create plain --protocol etcd --plain-text --deletion-protection",
  );
  await callEtcd(etcd, "kv/put", { key: base64("/key"), value: base64("value") });
  expect(await must("get /stores/plain/key")).toMatch(/^value/);
  const all = { key: base64("/"), range_end: base64("0") };
  expect(await callEtcd(etcd, "kv/deleterange", all)).toMatchObject({ deleted: "1" });

  const zookeeper = await doorOf("store create search --protocol zookeeper --allow-all");
  await expect(openSession(zookeeper)).rejects.toThrow("has closed the connection");
  expect(await must("status")).toContain("plain text, without TLS: plain\n");
  expect(await must("store set search --plain-text")).toMatch(/TLS +off: plain text/);
  using session = await openSession(zookeeper);
  expect(String(await session.ask("whoAmI"))).toContain("shop/any/client/store-search");
  const open = [[31, "world", "anyone"]];
  expect(await session.ask("create", "/a", Buffer.alloc(0), open, 0)).toEqual(["/a"]);

  // A door's own client may send what is a recursive delete at the native port.
  await must("store set search --deletion-protection");
  const [check, deletion] = [13, 2].map((type) => [type, false, -1, "/a", -1]);
  await session.ask("multi", ...check!, ...deletion!, -1, true, -1);
  const noNode = -101;
  expect(await session.ask("exists", "/a", false)).toBe(noNode);

  await must("store set search --no-plain-text");
  await until("the session's connection ends", 20_000, async () => {
    return (await session.ask("ping")) === "disconnected" || undefined;
  });
  await expect(openSession(zookeeper)).rejects.toThrow("has closed the connection");
});

test("the clone of a private store is private, unless its flags say otherwise", async () => {
  await must("store create payments --protocol etcd --allow web api");
  const clone = (name: string) => `store create ${name} --from-store payments`;
  expect(await json(clone("staging"))).toMatchObject({ allow: ["web", "api"] });
  expect(await json(`${clone("other")} --allow job`)).toMatchObject({ allow: ["job"] });
  expect((await command(`${clone("open")} --plain-text`)).stderr).toContain("--allow-all");
  expect(await json(`${clone("open")} --allow-all`)).toMatchObject({ allow: [] });
  const restore = "store restore open --from-store payments --yes";
  const refusal = "the source is private, but store open admits every client";
  expect(await command(restore)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(refusal),
  });
  await must(`${restore} --accept-open`);
  expect((await command("status")).stderr).toMatch(/stores open, search are open/);
});

test("a store must name its clients, which its snapshot carries", async (context) => {
  context.skip(!succeeds("etcdctl", "version"), "needs `etcdctl`");
  expect((await command("store create vague --protocol etcd")).stderr).toContain("--allow-all");
  const door = await doorOf(`store create kept --protocol etcd --allow ann ${ports[0]}`);
  const { authority, certificate, key } = filesIn(join(scratch.path, "shop"), "ann");
  const file = join(scratch.path, "kept.db");
  const tls = ["--cacert", authority, "--cert", certificate, "--key", key];
  await promisify(execFile)("etcdctl", ["--endpoints", door, ...tls, "snapshot", "save", file]);
  const clone = await json(`store create thawed --from-snapshot ${file} ${ports[1]}`);
  expect(clone).toMatchObject({ allow: ["ann"] });
  await must("store set thawed --allow-all");
  const { stderr } = await command(`store restore thawed --from-snapshot ${file} --yes`);
  expect(stderr).toContain("the source is private");
  for (const name of ["kept", "thawed"]) await must(`store rm ${name} --delete-data --yes`);
});

test("destroying data needs an answer at a terminal, or --yes", async (context) => {
  context.skip(!succeeds("script", "--version"), "needs `script` of util-linux");
  const hasKey = async () => (await command("get /stores/doomed/key")).code === 0;
  await must("store create blank --protocol etcd --allow-all");
  await must("store create doomed --protocol etcd --allow-all --deletion-protection");
  await must("put /stores/doomed/key value");
  const [restore, remove] = ["restore doomed --from-store blank", "rm doomed --delete-data"];
  for (const line of [restore, remove]) {
    const { code, output } = await atTerminal(`store ${line}`);
    expect([code, output]).toEqual([2, expect.stringContaining("is protected from deletion")]);
  }
  await must("store set doomed --no-deletion-protection");
  expect(await must(`store ${remove} --dry-run`)).toContain("would be removed, with its data");
  expect(await atTerminal(`store ${restore}`, "yes")).toMatchObject({ code: 1 });
  expect(await atTerminal(`store ${remove}`, "\u0003")).toMatchObject({ code: 1 });
  for (const line of [restore, remove]) {
    const { code, stderr } = await command(`store ${line}`);
    expect([code, stderr]).toEqual([2, expect.stringContaining("confirm with --yes")]);
  }
  expect(await hasKey()).toBe(true);

  expect(await atTerminal(`store ${restore}`, "doomed")).toMatchObject({ code: 0 });
  expect(await hasKey()).toBe(false);
  expect(await atTerminal(`store ${remove} --yes`)).toMatchObject({ code: 0 });
  await must("store rm blank --delete-data --yes");
  expect(await must("store ls --all")).not.toMatch(/doomed|blank/);
});

test("an answer does not count for a later store of the same name", async (context) => {
  context.skip(!succeeds("script", "--version"), "needs `script` of util-linux");
  await must(`store create reused --protocol etcd --allow-all ${ports[0]}`);
  const replace = async () => {
    await must("store rm reused --delete-data --yes");
    await must(`store create reused --protocol etcd --allow-all ${ports[0]}`);
    await must("put /stores/reused/key later");
  };
  for (const line of ["restore reused --from-store reused", "rm reused --delete-data"]) {
    const { code, output } = await atTerminal(`store ${line}`, "reused", replace);
    expect([code, output]).toEqual([5, expect.stringContaining("is another store by now")]);
    expect(output).not.toContain("the servers finish");
    expect(await must("get /stores/reused/key")).toMatch(/^later/);
  }
  await must("store rm reused --delete-data --yes");
});

test("`backup restore` asks at a terminal before its first write", async (context) => {
  context.skip(!succeeds("script", "--version"), "needs `script` of util-linux");
  const location = `--to ${join(scratch.path, "backups-asked")}`;
  const paths = ["/asked/store/key", "/asked/beside"];
  const put = (value: string) => Promise.all(paths.map((it) => must(`put ${it} ${value}`)));
  const values = async () => (await Promise.all(paths.map((it) => must(`get ${it}`)))).join("");
  await must(`store create asked --protocol etcd --allow-all --root /asked/store ${ports[0]}`);
  await put("old");
  await must(`backup create ${location}`);
  await put("new");
  const restore = `backup restore ${location} --path /asked`;
  expect(await atTerminal(restore, "no")).toMatchObject({ code: 1 });
  expect((await command(restore)).stderr).toContain("confirm with --yes");
  expect(await values()).not.toContain("old");
  expect(await atTerminal(restore, "asked")).toMatchObject({ code: 0 });
  expect(await values()).not.toContain("new");
  await put("new");
  expect(await atTerminal(`${restore} --yes`)).toMatchObject({ code: 0 });
  expect(await values()).not.toContain("new");
  await must("store rm asked --delete-data --yes");
});

test("a clone from a backup is private if its source has become private since", async () => {
  const place = join(scratch.path, "backups-open");
  await must(`store create closing --protocol etcd --allow-all ${ports[0]}`);
  await must(`backup create --to ${place} --path /stores/closing`);
  await must("store set closing --allow web");
  const source = `--from ${place} --from-store closing`;
  expect(await json(`store create past ${source} ${ports[1]}`)).toMatchObject({ allow: ["web"] });
  await must("store set past --allow-all");
  const { stderr } = await command(`store restore past ${source} --dry-run`);
  expect(stderr).toContain("the source is private, but store past admits every client");
  for (const name of ["closing", "past"]) await must(`store rm ${name} --delete-data --yes`);
  // The platform no longer knows whom the source allowed.
  const clone = `store create past ${source} ${ports[1]}`;
  expect((await command(clone)).stderr).toContain("private when it was deleted");
  await must(`${clone} --allow-all --dry-run`);
});

test("a copy that needs a client certificate is refused at an open target", async () => {
  const door = await doorOf(`store create certified --protocol etcd --allow ann ${ports[0]}`);
  await must("put /stores/certified/key value");
  await must(`store create copied --protocol etcd --allow-all ${ports[1]}`);
  const { authority, certificate, key } = filesIn(join(scratch.path, "shop"), "ann");
  const flags = `etcd://${door} --cacert ${authority} --cert ${certificate} --key ${key}`;
  const copy = (line: string) => command(`${line} ${flags} --store copied`);
  const refusal = expect.stringContaining("the source is read with a client certificate");
  expect(await copy("migrate plan")).toMatchObject({ code: 8, stdout: refusal });
  for (const line of ["import", "migrate cutover --yes --quiet 0"])
    expect(await copy(line), `meridian ${line}`).toMatchObject({ code: 5, stderr: refusal });
  expect(await copy("import --accept-open")).toMatchObject({ code: 0 });
  await must("store set copied --allow web");
  expect(await copy("import")).toMatchObject({ code: 0 });
  for (const name of ["certified", "copied"]) await must(`store rm ${name} --delete-data --yes`);
});

test("a backup is restored neither over a protected store nor into it", async () => {
  const location = `--to ${join(scratch.path, "backups")}`;
  await must("store create saved --protocol etcd --allow-all --deletion-protection");
  await must("put /stores/saved/key old");
  await must(`backup create ${location} --path /stores/saved`);
  await must("put /stores/saved/key new");
  for (const path of ["/stores/saved", "/stores/saved/key"]) {
    const { stdout, stderr } = await command(`backup restore ${location} --path ${path}`);
    expect(stdout + stderr).toContain("store saved is protected from deletion");
  }
  expect(await must("get /stores/saved/key")).toMatch(/^new/);
});

test("a backup of one key is not restored into a protected store, whatever the path", async () => {
  const location = `--to ${join(scratch.path, "backups-of-a-key")}`;
  await must("store create partial --protocol etcd --allow-all --deletion-protection");
  await must("put /stores/partial/key old");
  await must(`backup create ${location} --path /stores/partial/key`);
  await must("put /stores/partial/key new");
  for (const flag of ["", " --path /stores", " --path /stores/partial"]) {
    const { stderr } = await command(`backup restore ${location}${flag}`);
    expect(stderr, `with "${flag}"`).toContain("store partial is protected from deletion");
  }
  expect(await must("get /stores/partial/key")).toMatch(/^new/);
});

test("a copy to a path above a protected store does not overwrite it", async () => {
  const door = await doorOf("store create origin --protocol zookeeper --plain-text");
  const source = `zookeeper://${door}`;
  await must(
    "store create below --protocol zookeeper --allow-all --root /teams/below --deletion-protection",
  );
  await must("put /teams/below/key new");
  await must("put /stores/origin/below/key old");
  for (const line of ["import", "migrate cutover --yes --quiet 0 --overwrite"]) {
    const { stderr } = await command(`${line} ${source} /teams`);
    expect(stderr, `meridian ${line}`).toContain("store below is protected from deletion");
  }
  expect(await must("get /teams/below/key")).toMatch(/^new/);

  // A copy that overwrites only the store's neighbours is no concern of the store.
  await must("put /stores/origin/below/key new");
  await must("put /stores/origin/beside copied");
  await must("put /teams/beside own");
  await must(`import ${source} /teams --overwrite`);
  expect(await must("get /teams/beside")).toMatch(/^copied/);
});
