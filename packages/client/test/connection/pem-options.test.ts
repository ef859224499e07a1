import { generateKeyPairSync } from "node:crypto";
import { expect, test } from "vitest";
import { pemOf } from "../../src/connection/pem-option.ts";

test("a key with a passphrase is refused by name", () => {
  const { privateKey } = generateKeyPairSync("ed25519");
  const protection = { cipher: "aes-256-cbc", passphrase: "secret" };
  const key = privateKey.export({ type: "pkcs8", format: "pem", ...protection });
  expect(() => pemOf("key", key)).toThrow(/tls.key must be a key without a passphrase/);
});

test("certificates that were joined without a line break get one", () => {
  const block = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----";
  expect(String(pemOf("authority", block + block))).toBe(`${block}\n${block}`);
});
