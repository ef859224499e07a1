/** What a node with TLS shows, beside its own port, to callers that have no identity. */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";

import { createAuthority, issueCertificate } from "@meridian/security";
import { expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { meridian, meridianOk } from "../support/program.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { filesIn, tlsIn } from "./certificate-files.ts";

/** A node takes this for a host name, which other machines might reach. It means 127.0.0.1. */
const exposed = "127.1";

test("by default, only the probes are open to a caller without an identity", async () => {
  await using scratch = new Scratch("exposed-ports");
  await using node = await start(scratch, {});
  const refusal = /^403 .*HTTPS and a client certificate/;
  expect(await node.plain("/metrics")).toMatch(refusal);
  expect(await node.plain("/livez")).toBe("200 ok\n");
  await expect.poll(() => node.plain("/readyz"), { timeout: 30_000 }).toBe("200 ok\n");
  for (const port of [node.metricsPort, node.doorPort]) {
    expect(await node.secure(port, "web")).toMatch(/^200 .*# TYPE/s);
    expect(await node.secure(port, "nameless")).toMatch(/^403 .*contains no identity/);
  }
  expect(await node.run("status")).toMatchObject({ code: 0, stderr: "" });
});

test("what a file opens is served, and `status` lists it", async () => {
  await using scratch = new Scratch("exposed-ports");
  await using node = await start(scratch, { tls: { allowAll: true }, certificates: "off" });
  expect(await node.plain("/metrics")).toMatch(/^200 .*# TYPE/s);
  expect(await node.secure(node.doorPort, "nameless")).toMatch(/^200 /);
  const { code, stderr } = await node.run("status");
  expect(code).toBe(0);
  expect(stderr).toContain("every certificate of the CA is admitted at local-1");
  expect(stderr).toContain("the metrics of local-1 need no certificate");
});

test("an upgrade stops no node whose certificate, which only it has, needs a choice", async () => {
  await using scratch = new Scratch("exposed-ports");
  const own = filesIn(join(scratch.path, "certificates"), "nameless");
  await using node = await start(scratch, { tls: { ...own, allowAll: true } });
  const file = join(scratch.path, "fleet.yaml");
  const restarted = join(scratch.path, "restarted");
  const fleet = { platform: "shop", address: node.address, regions: { local: { voters: 1 } } };
  writeFileSync(file, JSON.stringify({ ...fleet, certificates: join(scratch.path, "elsewhere") }));
  const command = ["--command", `touch ${restarted}`];
  const { code, stderr } = await node.run("fleet", "upgrade", file, ...command);
  expect(stderr).toMatch(/has no identity.*tls\.allowAll/s);
  expect(code).toBe(2);
  expect(existsSync(restarted)).toBe(false);
});

async function start(scratch: Scratch, chosen: { tls?: object; certificates?: string }) {
  const folder = join(scratch.path, "certificates");
  await issueAll(folder);
  const metricsPort = await claimPorts("servers");
  const doorPort = metricsPort + 1;
  const settings = {
    tls: { ...filesIn(folder, "local-1"), ...chosen.tls },
    metrics: { listen: `${exposed}:${metricsPort}`, certificates: chosen.certificates },
    doors: { etcd: { listen: `127.0.0.1:${doorPort}` } },
  };
  const cluster = await Cluster.start(scratch, 1, settings, { tls: tlsIn(folder, "web") });
  const environment = { MERIDIAN_CONTEXTS: join(scratch.path, "contexts.json") };
  const files = Object.entries(filesIn(folder, "web")).flatMap(([key, it]) => [`--${key}`, it]);
  const address = cluster.nodes[0]?.address ?? "";
  await meridianOk(["context", "add", "web", "--endpoints", address, ...files], { environment });
  return {
    address,
    metricsPort,
    doorPort,
    run: (...words: string[]) => meridian([...words, "--context", "web"], { environment }),
    async plain(path: string): Promise<string> {
      const response = await fetch(`http://127.0.0.1:${metricsPort}${path}`);
      return `${response.status} ${await response.text()}`;
    },
    secure(port: number, name: string): Promise<string> {
      const { authority: ca, certificate: cert, key } = tlsIn(folder, name);
      const options = { ca, cert, key, agent: false, ALPNProtocols: ["http/1.1"] };
      return new Promise((resolve, reject) => {
        get(`https://127.0.0.1:${port}/metrics`, options, (response) => {
          resolve(text(response).then((body) => `${response.statusCode} ${body}`));
        }).once("error", reject);
      });
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

async function issueAll(folder: string): Promise<void> {
  const validity = { from: new Date(), days: 1 };
  const authority = await createAuthority("shop", validity);
  mkdirSync(folder);
  writeFileSync(join(folder, "ca.pem"), authority.certificate);
  const owners = [
    ["local-1", "node", "local-1"],
    ["web", "client", "web"],
    ["nameless", "client", "No Name"],
  ] as const;
  for (const [file, role, name] of owners) {
    const identity = { platform: "shop", region: "local", role, name };
    const pair = await issueCertificate(authority, { identity, hosts: ["127.0.0.1"] }, validity);
    writeFileSync(join(folder, `${file}.pem`), pair.certificate);
    writeFileSync(join(folder, `${file}.key`), pair.key, { mode: 0o600 });
  }
}
