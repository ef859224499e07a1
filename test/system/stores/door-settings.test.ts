/** The doors of one node follow `store set`. */
import { execFileSync } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { createServer } from "node:net";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { expect, onTestFinished, test } from "vitest";

import { filesIn, tlsIn } from "../certificates/certificate-files.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { openCall } from "./grpc-client.ts";
import { openSession } from "./zookeeper-client.ts";

const host = "127.0.0.1";

/** Makes NAME.pem and NAME.key as another team would, and returns them. */
function certify(cwd: string, name: string, by: string, isAuthority = false) {
  const line =
    `req -x509 -newkey ed25519 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem ` +
    `-addext basicConstraints=CA:${isAuthority} -addext subjectAltName=IP:${host}` +
    (by && ` -CA ${by}.pem -CAkey ${by}.key`);
  execFileSync("openssl", line.split(" "), { cwd, stdio: "pipe" });
  const read = (ending: string): string => readFileSync(join(cwd, `${name}.${ending}`), "utf8");
  return { cert: read("pem"), key: read("key") };
}

/** Makes the platform's certificates, and those of store `s` below an intermediate CA. */
async function certificatesIn(dir: string) {
  const node = `issue local-1 --role node --region local --host ${host}`;
  for (const line of ["init --platform shop", node, "issue ann --role admin"])
    await meridianOk(["certs", ...line.split(" "), "--dir", dir]);
  const company = certify(dir, "company", "", true).cert;
  const [team = "", sister] = ["team", "sister"].map(
    (it) => certify(dir, it, "company", true).cert,
  );
  const [, web, api] = ["s", "web", "api"].map((name) => certify(dir, name, "team"));
  const stranger = certify(dir, "stranger", "sister");
  writeFileSync(join(dir, "s.ca.pem"), team);
  return { company, team, sister, web, api, stranger };
}

function etcdAt(port: number, tls: object) {
  const createConnection = () => connectTls({ host, port, ALPNProtocols: ["h2"], ...tls });
  const session = connect(`https://${host}:${port}`, { createConnection }).on("error", () => {});
  onTestFinished(() => session.destroy());
  const ask = async (name: string, request: object = {}): Promise<string> => {
    const call = openCall(session, name);
    call.send(request);
    return JSON.stringify(await call.end());
  };
  const ended = () => until("the connection ends", 10_000, () => session.destroyed || undefined);
  return { session, ask, ended, put: (value = "") => ask("Put", { key: "k", value }) };
}

test("an etcd door keeps the clients that new settings admit, and is monitored", async () => {
  await using scratch = new Scratch("door-settings");
  const [dir, port] = [scratch.path, await claimPorts("servers")];
  const { company, team, sister, web, api, stranger } = await certificatesIn(dir);
  const doors = { ports: `${port}-${port + 1}`, certificates: dir };
  const metrics = { listen: `${host}:${port + 2}` };
  const settings = { tls: filesIn(dir, "local-1"), doors, metrics };
  await using cluster = await Cluster.start(scratch, 1, settings, { tls: tlsIn(dir, "ann") });
  const environment = { MERIDIAN_CONTEXTS: join(dir, "contexts.json") };
  const run = (line: string) => meridianOk(line.split(" "), { environment });
  const flags = Object.entries(filesIn(dir, "ann")).map(([flag, path]) => `--${flag} ${path}`);
  await run(`context add ann --endpoints ${cluster.nodes[0]?.address} ${flags.join(" ")}`);
  const measured = (pattern: RegExp) =>
    until(`metrics match ${pattern}`, 10_000, async () => {
      return pattern.exec(await (await fetch(`http://${metrics.listen}/metrics`)).text())?.[0];
    });

  await run("store create s --protocol etcd --own-tls");
  const ca = company + team;
  const [kept, dropped] = [etcdAt(port, { ca, ...web }), etcdAt(port, { ca, ...api })];
  const foreign = etcdAt(port, { ca, ...stranger, cert: stranger.cert + sister });
  expect(await foreign.put()).toContain("does not trust");
  expect(await dropped.put()).toContain("revision");
  await measured(/store_certificate_expiry_timestamp_seconds\{.*store="s".* \d{10}/);
  const watch = openCall(kept.session, "Watch");
  watch.send({ create_request: { key: "k", progress_notify: true } });
  const messages = await watch.upTo("created");

  const squatter = createServer()
    .listen(port + 1, host)
    .unref();
  await once(squatter, "listening");
  const change = `store set s --port ${port + 1} --allow web --watch-progress 200ms`;
  const { stdout, stderr } = await meridian(change.split(" "), { environment });
  expect(stdout + stderr).toContain(`port ${port + 1} is in use`);
  await dropped.ended();
  expect(await etcdAt(port, { ca, ...web }).put()).toContain("revision");
  squatter.close();
  await run(change);
  await etcdAt(port + 1, { ca, ...web }).put("moved");
  await watch.upTo("moved");
  await until("progress is notified", 10_000, () => messages[5]);
  expect(await kept.ask("MemberList")).toContain(`https://${host}:${port + 1}`);

  await run("store set s --allow-all --client-certs none");
  await etcdAt(port + 1, { ca }).put("bare");
  await watch.upTo("bare");
  await run(
    `certs revoke --serial ${new X509Certificate(web?.cert ?? "").serialNumber} --reason left`,
  );
  await kept.ended();
  await run("store set s --no-own-tls --allow-all");
  expect(await etcdAt(port + 1, { ca: tlsIn(dir, "ann").authority }).put()).toContain("revision");

  await cluster.nodes[0]?.stop();
  await once(squatter.listen(port + 1, host), "listening");
  cluster.nodes[0]?.start();
  await measured(/kind="door-failing".* 1$/m);
  const warned = { code: 8, stderr: expect.stringContaining("the door of store s is down on") };
  expect(await meridian(["status"], { environment })).toMatchObject(warned);
  squatter.close();
  await measured(/kind="door-failing".* 0$/m);
});

const md5 = (text: string, as: "hex" | "binary" = "hex"): string =>
  createHash("md5").update(text, "latin1").digest(as);

async function logIn(session: Awaited<ReturnType<typeof openSession>>, user: string) {
  const [, nonce] = /nonce="(.+?)"/.exec(String(await session.ask("sasl", ""))) ?? [];
  const [realm, uri] = ["zk-sasl-md5", "zookeeper/zk-sasl-md5"];
  const first = md5(`${md5(`${user}:${realm}:pw`, "binary")}:${nonce}:c`);
  const proof = md5(`${first}:${nonce}:00000001:c:auth:${md5(`AUTHENTICATE:${uri}`)}`);
  const what = `nonce="${nonce}",nc=00000001,cnonce="c",digest-uri="${uri}",response=${proof}`;
  return String(await session.ask("sasl", `username="${user}",realm="${realm}",${what}`));
}

test("a ZooKeeper door keeps its sessions while logins and superusers come and go", async () => {
  await using scratch = new Scratch("door-logins");
  const port = await claimPorts("servers");
  const doors = { ports: `${port}-${port + 1}`, certificates: scratch.path };
  await using cluster = await Cluster.start(scratch, 1, { doors });
  const store = async (line: string) =>
    JSON.stringify(await cluster.run(["store", ...line.split(" ")]));
  await store("create z --protocol zookeeper");
  using usual = await openSession(`${host}:${port}`);
  await usual.ask("create", "/secret", "hidden", [[31, "sasl", "bob"]], 1);
  expect(await store("set z --client-certs none")).toContain("this node has no `tls`");
  expect(await store("set z --sasl")).toContain("z.sasl");

  writeFileSync(join(scratch.path, "z.sasl"), "ann:pw\n");
  const digest = `root:${createHash("sha1").update("root:pw").digest("base64")}`;
  await store(`set z --port ${port + 1} --sasl --super-user ann --super-digest ${digest}`);
  using ann = await openSession(`${host}:${port + 1}`);
  using root = await openSession(`${host}:${port + 1}`);
  await logIn(ann, "ann");
  await root.ask("auth", 0, "digest", "root:pw");
  const reads = () =>
    Promise.all([usual, ann, root].map((it) => it.ask("getData", "/secret", false)));
  const [denied, shown] = [-102, ["hidden", expect.any(String)]];
  expect(await reads()).toEqual([denied, shown, shown]);
  for (const path of ["/..", "/../../meridian/stores", "meridian/stores", "/meridian/stores"])
    expect(await root.ask("getData", path, false)).toBeLessThan(0);

  writeFileSync(join(scratch.path, "z.sasl"), "ann:pw\nbob:pw\n");
  await until("the new user logs in", 10_000, async () => {
    using bob = await openSession(`${host}:${port + 1}`);
    return (await logIn(bob, "bob")).includes("rspauth") || undefined;
  });
  await store(`set z --super-digest other-${digest}`);
  await usual.ask("auth", 0, "digest", "root:pw");
  expect(await reads()).toEqual([denied, shown, "disconnected"]);
});
