/** Tests a node with SPIRE-style and cert-manager-style certificates, generated with OpenSSL. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import type { Tls } from "@meridian/transport";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { filesIn, tlsIn } from "./certificate-files.ts";
import { hold } from "./held-connection.ts";

const identities = [
  { dns: "{name}.meridian.{region}.svc", identity: "meridian://shop/{region}/node/{name}" },
  { uri: "spiffe://example.org/ns/ops/sa/{name}", identity: "meridian://shop/any/admin/{name}" },
  { uri: "spiffe://example.org/ns/shop/sa/{name}", identity: "meridian://shop/any/client/{name}" },
];

const names = {
  node: "DNS:local-1.meridian.local.svc,IP:127.0.0.1",
  ann: "URI:spiffe://example.org/ns/ops/sa/ann",
  web: "URI:spiffe://example.org/ns/shop/sa/web",
  stranger: "URI:meridian://shop/any/admin/stranger",
};
type Name = keyof typeof names;
const serialOf = (name: Name): string => `0A0${Object.keys(names).indexOf(name)}`;

test("a mapping gives roles, a serial is revoked, and a lockout takes force", async () => {
  await using scratch = new Scratch("other-authority");
  const file = (name: string): string => join(scratch.path, name);
  issueAll(scratch.path);
  const filesOf = (name: Name) => filesIn(scratch.path, name);
  const tlsOf = (name: Name): Tls => tlsIn(scratch.path, name);
  const listen = `127.0.0.1:${await claimPorts("servers")}`;
  const settings = {
    tls: { ...filesOf("node"), identities },
    metrics: { listen, certificates: "required" },
  };
  await using cluster = await Cluster.start(scratch, 1, settings, { tls: tlsOf("ann") });
  const [node] = cluster.nodes;
  if (node === undefined) throw new Error("the cluster has no node");
  const environment = { MERIDIAN_CONTEXTS: file("contexts.yaml") };
  for (const name of ["ann", "web", "stranger"] as const) {
    const flags = Object.entries(filesOf(name)).flatMap(([flag, path]) => [`--${flag}`, path]);
    const place = ["--endpoints", node.address, "--region", "local"];
    await meridianOk(["context", "add", name, ...place, ...flags], { environment });
  }
  const run = async (name: Name, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await meridian([...args, "--context", name], { environment });
    return `${code} ${stderr}${stdout}`;
  };
  const metricsFor = (name: Name): Promise<string> => metricsAt(listen, tlsOf(name));

  expect(await meridianOk(["certs", "show", file("web.pem"), "-o", "json"])).toMatch(
    /"role": ?null/,
  );
  expect(await run("stranger", "ls", "/")).toMatch(/^6 .*has no role/s);
  expect(await metricsFor("stranger")).toMatch(/has no role/);
  expect(await metricsFor("web")).toMatch(/meridian_/);
  const revoke = ["certs", "revoke"];
  expect(await run("web", ...revoke, "--serial", "1")).toMatch(
    /^6 .*requires an admin certificate/s,
  );
  expect(await run("ann", ...revoke, "--serial", serialOf("ann"))).toMatch(/^2 .*your own/s);
  expect(await run("ann", ...revoke, "--serial", serialOf("node"))).toMatch(/^2 .*at local-1/s);
  expect(await run("ann", ...revoke, "meridian://shop/local/node/local-1")).toMatch(/^2 .*remove/s);

  using scraper = await hold(listen, tlsOf("web"));
  expect(await run("ann", ...revoke, "--serial", serialOf("web"))).toMatch(/^0 .*serial:a02/s);
  await until("the scraper is out", 5_000, () => !scraper.isOpen || undefined);
  expect(await metricsFor("web")).toMatch(/client\/web with serial 0a02 is revoked/);

  const ann = "meridian://shop/any/admin/ann";
  await run("ann", ...revoke, ann, "--force");
  await node.stop("SIGKILL");
  node.start();
  await until("the node is back", 60_000, () => metricsFor("node"));
  expect(await run("ann", "certs", "revoked")).toMatch(/^6 .*is revoked/s);

  await node.stop();
  const config = JSON.parse(readFileSync(node.config, "utf8")) as object;
  const tls = { ...settings.tls, revocations: "ignore" };
  writeFileSync(node.config, JSON.stringify({ ...config, tls }));
  node.start();
  expect(await run("ann", "certs", "reinstate", ann, "--timeout", "30s")).toMatch(/^0 /);
  expect(node.output).toContain("revoked certificates are accepted");

  await node.stop();
  const unmatched = { ...tls, identities: identities.slice(1) };
  writeFileSync(node.config, JSON.stringify({ ...config, tls: unmatched }));
  node.start();
  expect(await node.ended(30_000)).toBe(2);
  expect(node.output).toContain("no rule in `tls.identities` matches");
});

/** Creates a CA and all certificates. Their subjects are empty, as SPIFFE permits. */
function issueAll(cwd: string): void {
  const make = (name: string, flags: string): void => {
    const key = `-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key`;
    const line = `req -x509 -days 1 ${key} -out ${name}.pem ${flags}`;
    execFileSync("openssl", line.split(" "), { cwd, stdio: "pipe" });
  };
  make("ca", "-subj /O=SPIFFE");
  for (const name of Object.keys(names) as Name[]) {
    const leaf = `-addext basicConstraints=CA:FALSE -addext subjectAltName=critical,${names[name]}`;
    make(name, `-subj / -CA ca.pem -CAkey ca.key -set_serial 0x${serialOf(name)} ${leaf}`);
  }
}

function metricsAt(address: string, { authority, certificate, key }: Tls): Promise<string> {
  const options = {
    ca: authority,
    cert: certificate,
    key,
    agent: false,
    ALPNProtocols: ["http/1.1"],
  };
  return new Promise((resolve, reject) => {
    get(`https://${address}/metrics`, options, (it) => resolve(text(it))).once("error", reject);
  });
}
