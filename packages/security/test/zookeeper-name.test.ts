import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { type JsonNameParams, Name, X509CertificateGenerator } from "@peculiar/x509";
import { expect, test } from "vitest";
import { zookeeperNameOf } from "../src/zookeeper-name.ts";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const keys = await webcrypto.subtle.generateKey(algorithm, false, ["sign", "verify"]);
const common = (utf8String: string): JsonNameParams => [{ CN: [{ utf8String }] }];

async function nameOf(subject: JsonNameParams): Promise<string | undefined> {
  const settings = { name: new Name(subject), keys, signingAlgorithm: algorithm };
  const { rawData } = await X509CertificateGenerator.createSelfSigned(settings);
  return zookeeperNameOf(Buffer.from(rawData));
}

// The expected names come from `X500Principal.getName` of Java 17.
test.each<[string, JsonNameParams]>([
  ["CN=ann,O=Müller\\, Inc.", [{ O: ["Müller, Inc."] }, { CN: ["ann"] }]],
  ["1.2.840.113549.1.9.1=#1603614062,CN=ann", [{ CN: ["ann"] }, { E: ["a@b"] }]],
  ["2.5.4.5=#13023432", [{ "2.5.4.5": ["42"] }]],
  ["2.5.4.12=#0c02c3bc", [{ "2.5.4.12": ["ü"] }]],
  ["UID=7,STREET=Main 1", [{ "2.5.4.9": ["Main 1"] }, { "0.9.2342.19200300.100.1.1": ["7"] }]],
  ["DC=a,L=b,ST=c,C=DE", [{ C: ["DE"] }, { ST: ["c"] }, { L: ["b"] }, { DC: ["a"] }]],
  ["CN=ann,OU=web+O=Shop", [{ OU: ["web"], O: ["Shop"] }, { CN: ["ann"] }]],
  [String.raw`CN=\#a\=b\+c\<d\>e\;f\"g\\h\#`, common(String.raw`#a=b+c<d>e;f"g\h#`)],
  [String.raw`CN=\ \ a b\ \ `, common("  a b  ")],
])("a certificate is named %s, as by ZooKeeper", async (name, subject) => {
  expect(await nameOf(subject)).toBe(name);
});

test("a control character cannot cut a name short", async () => {
  expect(await nameOf(common("web\nx\t"))).toBe(String.raw`CN=web\0Ax\09`);
});

test("what the parser refuses has no name", () => {
  expect(zookeeperNameOf(Buffer.from("3003020101", "hex"))).toBeUndefined();
});
