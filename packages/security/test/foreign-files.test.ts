/** Tests certificate files written by other tools or edited by hand. */
import "reflect-metadata";
import { createPrivateKey, KeyObject, webcrypto, X509Certificate } from "node:crypto";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BasicConstraintsExtension, X509CertificateGenerator } from "@peculiar/x509";
import { openChannel, serve, type Tls } from "@meridian/transport";
import { afterEach, expect, test } from "vitest";
import {
  concernsOf,
  createAuthority,
  issueCertificate,
  type KeyPair,
  readCertificates,
  type TlsFiles,
  type Validity,
} from "../src/index.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const validity = { from: new Date(), days: 30 };
const authority = await createAuthority("shop", validity);

function issue(by: KeyPair, name: string, period: Validity = validity): Promise<KeyPair> {
  const identity = { platform: "shop", region: "eu-west", role: "node", name } as const;
  return issueCertificate(by, { identity, hosts: ["127.0.0.1"] }, period);
}

/** Writes PEM texts as a node's certificate files. */
function store({ certificate, key }: KeyPair, roots = authority.certificate): TlsFiles {
  const folder = mkdtempSync(join(tmpdir(), "meridian-files-"));
  closing.push(() => rmSync(folder, { recursive: true }));
  const files = {
    authority: join(folder, "ca.pem"),
    certificate: join(folder, "n1.pem"),
    key: join(folder, "n1.key"),
  };
  writeFileSync(files.authority, roots);
  writeFileSync(files.certificate, certificate);
  writeFileSync(files.key, key, { mode: 0o600 });
  return files;
}

/** Starts a node with the certificates, and calls it with the same ones. */
async function isServedWith(tls: Tls): Promise<boolean> {
  const admin = { status: () => ({ node: "n1" }), topology: () => ({}) };
  const transferLeadership = () => ({});
  const server = await serve({
    listen: "127.0.0.1:0",
    admin: { ...admin, transferLeadership },
    tls,
  });
  const channel = openChannel(server.address, { tls });
  closing.push(
    () => server.close(),
    () => channel.close(),
  );
  return (await channel.status()).node === "n1";
}

/** Creates a root certificate with the given key algorithm, like a company's own CA. */
async function rootOf(algorithm: EcKeyGenParams | RsaHashedKeyGenParams): Promise<KeyPair> {
  const keys = (await webcrypto.subtle.generateKey(algorithm, true, [
    "sign",
    "verify",
  ])) as webcrypto.CryptoKeyPair;
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: "CN=Acme Root",
    signingAlgorithm: { ...algorithm, hash: "SHA-256" },
    keys: keys as CryptoKeyPair,
    extensions: [new BasicConstraintsExtension(true, 0, true)],
  });
  const type = algorithm.name === "ECDSA" ? "sec1" : "pkcs1";
  const key = KeyObject.from(keys.privateKey).export({ type, format: "pem" } as never);
  return { certificate: certificate.toString("pem"), key: String(key) };
}

test.each([
  { name: "ECDSA", namedCurve: "P-256" },
  { name: "ECDSA", namedCurve: "P-384" },
  {
    name: "RSASSA-PKCS1-v1_5",
    modulusLength: 2048,
    publicExponent: new Uint8Array([1, 0, 1]),
    hash: "SHA-256",
  },
])("an authority of another tool issues certificates: %j", async (algorithm) => {
  const root = await rootOf(algorithm);
  const files = store(await issue(root, "n1"), root.certificate);
  expect(await isServedWith(readCertificates(files))).toBe(true);
});

test("keys in the older form and lines that end as on Windows are read", async () => {
  const { certificate, key } = await issue(authority, "n1");
  const older = String(createPrivateKey(key).export({ type: "sec1", format: "pem" }));
  expect(older).toContain("EC PRIVATE KEY");
  const windows = (text: string): string => text.replaceAll("\n", "\r\n");
  const pair = { certificate: windows(certificate), key: windows(older) };
  const files = store(pair, windows(authority.certificate));
  expect(await isServedWith(readCertificates(files))).toBe(true);
});

test("a chain in the wrong order and a key with a passphrase are named", async () => {
  const { certificate, key } = await issue(authority, "n1");
  const turned = store({ certificate: authority.certificate + certificate, key });
  expect(() => readCertificates(turned)).toThrow(
    `the certificate for ${turned.key} must come first in ${turned.certificate}`,
  );
  const locked = createPrivateKey(key).export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "secret",
  });
  const files = store({ certificate, key: String(locked) });
  expect(() => readCertificates(files)).toThrow(`${files.key} is protected by a passphrase`);
});

test("an operator hears of files that can be used and should not be", async () => {
  const concerns = (files: TlsFiles): readonly string[] =>
    concernsOf(files, readCertificates(files), new Date());
  const sound = store(await issue(authority, "n1"));
  expect(concerns(sound)).toEqual([]);
  chmodSync(sound.key, 0o644);
  expect(concerns(sound)).toEqual([expect.stringContaining(`${sound.key} is world-readable`)]);
  const old = { from: new Date(Date.now() - 10 * 86_400_000), days: 5 };
  const expired = store(await issue(authority, "n1", old));
  expect(concerns(expired)).toEqual([expect.stringMatching(/n1\.pem expired on .* certs renew/)]);
  const nameless = store(await issue(authority, "No Name"));
  expect(new X509Certificate(readCertificates(nameless).certificate).subject).toContain("No Name");
  expect(() => readCertificates({ ...nameless, needsIdentity: true })).toThrow("tls.identities");
});
