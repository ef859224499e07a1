import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { createAuthority, issueCertificate } from "@meridian/security";
import { afterEach, beforeEach, expect, test } from "vitest";

import { readNodeConfig } from "../src/config/node-config.ts";
import { singleNode } from "../src/config/single-node.ts";
import { certificatesOf } from "../src/listeners/certificates.ts";
import { openLog } from "../src/observability/log.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "start-faults-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const own = { node: "eu-1", region: "eu", role: "regional-voter" };
const listen = "127.0.0.1:7400";

function read(settings: object) {
  const file = join(folder, "node.yaml");
  const cluster = [{ ...own, address: listen }];
  writeFileSync(file, JSON.stringify({ ...own, listen, data: "data", cluster, ...settings }));
  return readNodeConfig(file);
}

const listeners = (host: string, address: string) => ({
  listen: { listen: address },
  listenFallback: { listenFallback: address },
  "doors.etcd.listen": { doors: { etcd: { listen: address } } },
  "doors.zookeeper.listen": { doors: { zookeeper: { listen: address } } },
  "doors.host": { doors: { ports: "23790-23799", host } },
  "metrics.listen": { metrics: { listen: address } },
});
const at = (host: string) => listeners(host, host.includes(":") ? `[${host}]:1` : `${host}:1`);

test.for(["0.0.0.0", "::", "10.0.0.1", "fd00::1", "eu-1.example.net"])(
  "a node with any listener at %s must choose between TLS and plain text",
  (host) => {
    for (const [key, settings] of Object.entries(at(host))) {
      expect(() => read(settings)).toThrow(new RegExp(`tls: missing; .*\`${key}\`.*tls: off`));
      expect(read({ ...settings, tls: "off" }).tls).toBe("off");
    }
  },
);

test.for(["127.0.0.1", "127.0.0.2", "::1", "localhost"])("%s needs no choice", (host) => {
  for (const settings of Object.values(at(host))) expect(read(settings).tls).toBeUndefined();
});

test("a standalone node serves other machines only with --plain-text", () => {
  const wide = { listen: "0.0.0.0:7400", advertise: listen };
  expect(() => singleNode(wide)).toThrow("--plain-text");
  expect(singleNode({ ...wide, plainText: true }).tls).toBe("off");
  expect(singleNode({}).tls).toBeUndefined();
});

const other = { node: "us-1", region: "us", address: "127.0.0.1:7500" };

test.for([
  { regions: { us: [{ ...other, role: "regional-voter" }] } },
  { global: [{ ...other, role: "global-voter", group: "primary" }] },
])("with several regions, each configured door needs a root: %j", (seeds) => {
  const doors = { etcd: { listen }, zookeeper: { listen } };
  expect(read({ doors }).doors).toEqual(doors);
  expect(() => read({ ...seeds, doors })).toThrow(
    /doors\.etcd\.root: .*"\/regions\/eu\/etcd".*\n.*doors\.zookeeper\.root: .*"\/regions\/eu"/,
  );
  const rooted = { etcd: { listen, root: "/regions/eu/etcd" } };
  expect(read({ ...seeds, doors: rooted }).doors).toEqual(rooted);
});

test.for(["$DATA", "{{ data }}", "%DATA%", "{node}"])(
  "%s stops a new node, but not one that has data under that name",
  (text) => {
    const data = join(folder, text);
    const refusal = `data: ${text} is not substituted`;
    expect(() => read({ data })).toThrow(refusal);
    expect(() => singleNode({ data })).toThrow(`--${refusal}`);
    mkdirSync(join(data, "lost+found"), { recursive: true });
    expect(() => read({ data })).toThrow(refusal);
    writeFileSync(join(data, "member"), "");
    expect(read({ data }).data).toBe(data);
  },
);

test("a variable in a door's root stops a new node", () => {
  const doors = { etcd: { listen, root: "/${TEAM}" } };
  expect(() => read({ doors })).toThrow("doors.etcd.root: ${TEAM} is not substituted");
});

test("several issuers of tokens must say whether they share their names", () => {
  const tokens = (...issuers: object[]) => ({
    tokens: { issuers: issuers.map((it) => ({ jwks: "keys", audience: "meridian", ...it })) },
  });
  expect(() => read(tokens({ issuer: "a" }, { issuer: "a" }))).not.toThrow();
  const first = { issuer: "a", prefix: "none" };
  expect(() => read(tokens(first, { issuer: "b" }))).toThrow("tokens.issuers[1].prefix: missing");
  expect(() => read(tokens(first, { issuer: "b", prefix: "corp" }))).not.toThrow();
});

test("a node whose certificate has no identity needs a mapping, or `allowAll`", async () => {
  const validity = { from: new Date(), days: 1 };
  const authority = await createAuthority("shop", validity);
  const identity = { platform: "shop", region: "eu", role: "node", name: "No Name" } as const;
  const pair = await issueCertificate(authority, { identity, hosts: ["eu-1.svc"] }, validity);
  const files = { authority: authority.certificate, ...pair };
  for (const [name, pem] of Object.entries(files)) writeFileSync(join(folder, name), pem);
  const log = openLog("error", { node: "eu-1" }, join(folder, "log"));
  const open = async (more: object) => {
    const tls = { authority: "authority", certificate: "certificate", key: "key", ...more };
    (await certificatesOf(read({ tls }), log))?.close();
  };
  await expect(open({})).rejects.toThrow(/has no identity.*tls\.identities.*tls\.allowAll/);
  const identities = [{ dns: "{name}.svc", identity: "meridian://shop/eu/node/{name}" }];
  await open({ identities });
  await open({ allowAll: true });
  await expect(open({ identities, allowAll: true })).rejects.toThrow("tls.allowAll: contradicts");
});

test("a zone with a wildcard founds no platform, and keeps no node with data from starting", () => {
  const zones = ["/", "/patients/*"].map((prefix) => {
    return { prefix, consistency: "regional", home: "eu" };
  });
  expect(() => read({ zones })).toThrow("zones[1].prefix: * is no wildcard");
  mkdirSync(join(folder, "data", "log"), { recursive: true });
  expect(read({ zones }).zones).toHaveLength(2);
});
