import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { parseNodeConfig } from "@meridian/server/config";
import { afterEach, expect, test, vi } from "vitest";

import { create, remove } from "../src/tokens/tokens.ts";
import { collectOutput } from "./support/printed.ts";

const directory = mkdtempSync(join(tmpdir(), "tokens-"));
afterEach(() => {
  rmSync(directory, { recursive: true, force: true });
  vi.restoreAllMocks();
});

test("a token is printed once, and its file holds only a hash", async () => {
  const written = collectOutput();
  const file = join(directory, "tokens.json");
  const options = { file, output: "text", days: 1, group: ["deploy"] } as const;
  await create("ci", options);
  const text = written.out.trim();
  expect(text).toMatch(/^mrd_ci_[0-9a-f]{64}$/);
  expect(readFileSync(file, "utf8")).not.toContain(text.slice("mrd_ci_".length));
  await expect(create("ci", options)).rejects.toThrow(`has a bearer token for ci`);
  remove("ci", options);
  expect(JSON.parse(readFileSync(file, "utf8"))).toEqual({ tokens: [] });
});

test("keys of an issuer travel encrypted or stay on this machine", () => {
  const node = { node: "n1", region: "eu-west", role: "regional-voter", address: "n1:7400" };
  const { address, ...own } = node;
  const parse = (tokens: object): unknown =>
    parseNodeConfig(
      "/etc/n1.yaml",
      JSON.stringify({ ...own, listen: address, data: "d", cluster: [node], tokens }),
    ).tokens;
  const from = (jwks: string): object => ({ issuers: [{ issuer: "a", jwks, audience: "b" }] });
  expect(() => parse(from("http://login.example.net/keys"))).toThrow("a file path or an https URL");
  expect(() => parse({})).toThrow("expected `issuers`, `secrets` or `issuingKey`");
  expect(parse(from("keys.json"))).toMatchObject({ issuers: [{ jwks: "/etc/keys.json" }] });
  const wide = { issuer: "a", jwks: "/keys", audience: ["b", "c"], groupsClaim: "roles" };
  expect(parse({ issuers: [wide] })).toMatchObject({ issuers: [wide] });
  expect(() => parse({ issuers: [{ ...wide, audience: [] }] })).toThrow("audience");
  expect(() => parse({ issuers: [{ ...wide, audience: 7 }] })).toThrow("a name or a list of names");
  expect(() => parse({ issuers: [{ ...wide, audience: undefined }] })).toThrow("audience");
});
