import { createPrivateKey } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createSecureContext } from "node:tls";

import { readCertificates } from "@meridian/security";
import { CertificateDirectory } from "@meridian/security/certificate-directory";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { init, issue, issueFleet, renew, show } from "../src/certs/certs.ts";
import { addDataKey } from "../src/certs/data-keys.ts";
import {
  chooseCertificates,
  readCertificates as readAsCaller,
} from "../src/connection/certificates.ts";
import { render } from "../src/deployment/fleet-commands.ts";
import { collectOutput } from "./support/printed.ts";

let dir = "";
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "certs-"));
  collectOutput();
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(dir, { recursive: true });
});

const days = 30;
const node = { role: "node", region: "eu-west", host: ["n1.example.net", "10.0.0.1"] } as const;

test("an authority issues certificates that name their owner, and renews them", async () => {
  await init({ dir, days, platform: "shop" });
  await issue("n1", { dir, days, ...node });
  const directory = new CertificateDirectory(dir);
  const before = readCertificates(directory.filesOf("n1"));
  expect(directory.list()).toMatchObject([
    { name: "ca", identity: undefined },
    {
      name: "n1",
      identity: { platform: "shop", region: "eu-west", role: "node", name: "n1" },
      hosts: ["n1.example.net", "10.0.0.1"],
      issuer: "Meridian shop",
    },
  ]);
  expect(statSync(directory.filesOf("n1").key).mode & 0o077).toBe(0);
  await renew([], { dir, days: 60 });
  const after = readCertificates(directory.filesOf("n1"));
  expect(after.certificate.equals(before.certificate)).toBe(false);
  expect(after.authority.equals(before.authority)).toBe(true);
  expect(directory.list()[1]?.hosts).toEqual(["n1.example.net", "10.0.0.1"]);
});

test("what would lose a key, or make a certificate of no use, is refused", async () => {
  await expect(issue("n1", { dir, days, ...node })).rejects.toThrow(`certs init --dir ${dir}`);
  await init({ dir, days, platform: "shop" });
  await expect(init({ dir, days, platform: "shop" })).rejects.toThrow("already contains a cert");
  await issue("n1", { dir, days, ...node });
  await expect(issue("n1", { dir, days, ...node })).rejects.toThrow(
    `meridian certs renew n1 --dir ${dir}`,
  );
  await expect(issue("n2", { dir, days, ...node, host: [] })).rejects.toThrow("--host NAME");
  await expect(issue("N 2", { dir, days, ...node })).rejects.toThrow('found "N 2"');
  await expect(renew(["n3"], { dir, days })).rejects.toThrow("no certificate for n3");
});

test("hosts are names and addresses alone, as clients compare them", async () => {
  await init({ dir, days, platform: "shop" });
  await issue("n1", { dir, days, ...node, host: ["a.example.net, b.example.net", "::1"] });
  const [, issued] = new CertificateDirectory(dir).list();
  expect(issued?.hosts).toEqual(["a.example.net", "b.example.net", "0:0:0:0:0:0:0:1"]);
  for (const host of ["a.example.net:7400", "https://a.example.net/"]) {
    const issuing = issue("n2", { dir, days, ...node, host: [host] });
    await expect(issuing).rejects.toThrow("did you mean a.example.net?");
  }
});

test("a command refuses a key of another certificate at once", async () => {
  await init({ dir, days, platform: "shop" });
  const client = { dir, days, role: "client", region: "any" } as const;
  await issue("ann", client);
  await issue("bob", client);
  const directory = new CertificateDirectory(dir);
  const [ann, bob] = [directory.filesOf("ann"), directory.filesOf("bob")];
  expect(() => chooseCertificates(ann)).not.toThrow();
  expect(() => chooseCertificates({ ...ann, key: bob.key })).toThrow(
    `${bob.key} is not the private key of the certificate in ${ann.certificate}`,
  );
  chooseCertificates(undefined);
});

test("a new key for data comes first in its file, which only its owner reads", async () => {
  const file = join(dir, "eu-west.keys");
  await addDataKey(file, { output: "json" });
  const first = readFileSync(file, "utf8");
  await addDataKey(file, { output: "json" });
  const both = readFileSync(file, "utf8");
  expect(both).toMatch(/^(?:[0-9a-f]{64}\n){2}$/);
  expect(both.endsWith(first) && !both.startsWith(first)).toBe(true);
  expect(statSync(file).mode & 0o077).toBe(0);
  writeFileSync(file, "no key\n");
  await expect(addDataKey(file, { output: "json" })).rejects.toThrow("64 hexadecimal digits");
  expect(readFileSync(file, "utf8")).toBe("no key\n");
});

test("a changed fleet file names the certificates and renderings that it outdates", async () => {
  const printed = collectOutput();
  const [file, to] = [join(dir, "fleet.yaml"), join(dir, "out")];
  await init({ dir, days, platform: "shop" });
  for (const [domain, voters] of [
    ["a.example.net", 2],
    ["b.example.net", 1],
  ]) {
    expect(printed.err).not.toContain("warning");
    const regions = `regions: { eu: { voters: ${voters} } }`;
    writeFileSync(file, `platform: shop\naddress: "{node}.${domain}:7400"\n${regions}\n`);
    await issueFleet(file, { dir, days });
    await render(file, { to, format: ["config"] });
  }
  expect(printed.err).toContain("eu-1.pem is not valid for eu-1.b.example.net");
  expect(printed.err).toContain("config/eu-2.yaml is left over from an earlier render");
});

test.each(["pkcs8", "sec1"] as const)("a %s key with a passphrase is named", async (type) => {
  await init({ dir, days, platform: "shop" });
  await issue("n1", { dir, days, ...node });
  const files = new CertificateDirectory(dir).filesOf("n1");
  for (const file of [files.key, join(dir, "ca.key")]) {
    const protection = { cipher: "aes-256-cbc", passphrase: "secret" };
    const key = createPrivateKey(readFileSync(file));
    writeFileSync(file, key.export({ type, format: "pem", ...protection }));
  }
  expect(() => chooseCertificates(files)).toThrow(`${files.key} is protected by a passphrase`);
  const issued = issue("n2", { dir, days, ...node });
  await expect(issued).rejects.toThrow("ca.key is protected by a passphrase");
});

test.each(["", "\u{feff}"])("certificates joined by %j are all read and shown", async (joint) => {
  await init({ dir, days, platform: "shop" });
  await issue("n1", { dir, days, ...node });
  const files = new CertificateDirectory(dir).filesOf("n1");
  const parts = [files.certificate, files.authority].map((it) => readFileSync(it, "utf8").trim());
  writeFileSync(files.certificate, parts.join(joint));
  for (const { certificate: cert, key } of [readCertificates(files), readAsCaller(files)]) {
    expect(() => createSecureContext({ cert, key })).not.toThrow();
  }
  const shown = async (file?: string): Promise<unknown> => {
    const printed = collectOutput();
    await show(file, { dir, output: "json" });
    return (JSON.parse(printed.out) as { certificates: unknown }).certificates;
  };
  expect(await shown(files.certificate)).toHaveLength(2);
  expect(await shown()).toMatchObject([{ name: "ca" }, { name: "n1" }, { name: "n1" }]);
  writeFileSync(files.certificate, parts.join("\n").replace(/(?<=-\n-.*\n)..../, ""));
  const damaged = `certificate 2 in ${files.certificate} is damaged`;
  await expect(shown(files.certificate)).rejects.toThrow(damaged);
  expect(() => readCertificates(files)).toThrow(damaged);
});
