import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openChannel, serve } from "@meridian/transport";
import { exportJWK, generateKeyPair, type JWTPayload, SignJWT } from "jose";
import { afterEach, beforeAll, expect, test, vi } from "vitest";
import { createSecretToken, TokenBook, type TokenSettings } from "../src/index.ts";

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).toReversed()) await close();
});

const issuer = "https://login.example.net";
const audience = "meridian";
let keys: Awaited<ReturnType<typeof generateKeyPair>>;
let others: Awaited<ReturnType<typeof generateKeyPair>>;
beforeAll(async () => {
  [keys, others] = await Promise.all([generateKeyPair("ES256"), generateKeyPair("ES256")]);
});

/** A token from the issuer, or a forged one with other claims or another key. */
function sign(
  claims: JWTPayload = {},
  { key = keys.privateKey, kid = "1", typ = "JWT" } = {},
): Promise<string> {
  const payload = { iss: issuer, aud: audience, sub: "ann", groups: ["ops", 7], ...claims };
  return new SignJWT(payload)
    .setProtectedHeader({ alg: "ES256", kid, typ })
    .setExpirationTime(claims.exp ?? "5m")
    .sign(key);
}

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "tokens-"));
  closing.push(() => rmSync(path, { recursive: true }));
  return path;
}

/** The issuer's key server, which can be cut off. */
async function keyServer() {
  let key = { ...(await exportJWK(keys.publicKey)), kid: "1", alg: "ES256" };
  const state = { status: 200, fetches: 0, use: "sig" };
  const server = createServer((_, response) => {
    state.fetches += 1;
    response.writeHead(state.status).end(JSON.stringify({ keys: [{ ...key, use: state.use }] }));
  });
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  closing.push(close);
  const rotate = async (): Promise<void> => {
    key = { ...(await exportJWK(others.publicKey)), kid: "2", alg: "ES256" };
  };
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  return { url, close, rotate, state };
}

async function book(settings: Partial<TokenSettings>, data?: string): Promise<TokenBook> {
  const surroundings = { data, wallMs: () => Date.now(), onFault: () => undefined };
  const opened = await TokenBook.open({ issuers: [], admins: [], ...settings }, surroundings);
  closing.push(() => opened.close());
  return opened;
}

test("a file of tokens whose dates or groups cannot be read is refused", async () => {
  const secrets = join(directory(), "tokens.json");
  const owner = { name: "ci", groups: ["ops"], from: new Date(), days: 1 };
  const { kept } = createSecretToken(owner);
  const open = (change: object): Promise<TokenBook> => {
    writeFileSync(secrets, JSON.stringify({ tokens: [{ ...kept, ...change }] }));
    return book({ secrets });
  };
  await expect(open({ expires: "31.12.2030" })).rejects.toThrow("ci: expires must be a time");
  await expect(open({ expires: undefined })).rejects.toThrow("token 1: ci: expires");
  await expect(open({ expires: "2030-02-30" })).rejects.toThrow("ci: expires must be a time");
  await expect(open({ revoked: true })).rejects.toThrow('ci: unknown key "revoked"');
  await expect(open({ groups: "ops" })).rejects.toThrow("ci: groups must be a list of names");
  await expect(open({ expires: "2030-12-31" })).resolves.toBeDefined();
});

test("a token proves its subject and groups, also while its issuer is cut off", async () => {
  const { url, close } = await keyServer();
  const data = directory();
  const settings = { issuers: [{ issuer, jwks: url, audience }], admins: ["group:ops"] };
  const first = await book(settings, data);
  const proved = ["user:ann", "group:ops", "role:admin"];
  expect(await first.verify(await sign())).toEqual(proved);
  close();
  expect(await first.verify(await sign({ jti: "2" }))).toEqual(proved);
  const restarted = await book(settings, data);
  expect(await restarted.verify(await sign({ jti: "3" }))).toEqual(proved);
});

test.each([
  ["a token with the new key", "2", true],
  ["a token with an unknown key", "9", true],
  ["a fetch that could not be saved", "2", false],
])("a withdrawn key stays refused after %s and a restart", async (_, kid, isSaved) => {
  const { url, close, rotate } = await keyServer();
  const data = directory();
  const settings = { issuers: [{ issuer, jwks: url, audience }] };
  const first = await book(settings, data);
  await first.verify(await sign());
  await rotate();
  if (!isSaved) mkdirSync(join(data, `${readdirSync(data)[0]}.part`));
  using _later = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 31_000);
  const rotated = await sign({}, { key: others.privateKey, kid });
  await Promise.allSettled([first.verify(rotated)]);
  close();
  const restarted = await book(settings, data);
  await expect(restarted.verify(await sign())).rejects.toThrow(/no such key|cannot be verified/);
  const next = restarted.verify(await sign({}, { key: others.privateKey, kid: "2" }));
  expect(await next.then(Boolean, () => false)).toBe(isSaved);
});

test("a key that was withdrawn while the node was stopped is refused from the start", async () => {
  const { url, rotate } = await keyServer();
  const [data, token] = [directory(), await sign()];
  const settings = { issuers: [{ issuer, jwks: url, audience }] };
  await (await book(settings, data)).verify(token);
  await rotate();
  await expect((await book(settings, data)).verify(token)).rejects.toThrow("no such key");
});

test("a key set has one saved copy, whatever else its issuer lists", async () => {
  const { url, rotate, close } = await keyServer();
  const [data, token, entry] = [directory(), await sign(), { issuer, jwks: url, audience }];
  const verify = async (...issuers: (typeof entry)[]) =>
    (await book({ issuers }, data)).verify(token);
  await verify(entry);
  await rotate();
  await expect(verify(entry, { ...entry, jwks: `${url}/2` })).rejects.toThrow("no such key");
  close();
  await expect(verify(entry)).rejects.toThrow("no such key");
});

/** Serves `status` behind an issuer's keys. Returns a function that calls it with a token. */
async function gateOf(jwks: string): Promise<(token: string) => Promise<string>> {
  const tokens = await book({ issuers: [{ issuer, jwks, audience }] });
  const admin = { status: () => ({}), topology: () => ({}), transferLeadership: () => ({}) };
  const server = await serve({ listen: "127.0.0.1:0", tokens, admin });
  closing.push(() => server.close());
  return async (token) => {
    const channel = openChannel(server.address, { bearer: () => token });
    closing.push(() => channel.close());
    return await channel.status().then(() => "served", String);
  };
}

test("a token is refused for good only after its issuer has denied its key", async () => {
  const { url, rotate, state } = await keyServer();
  const call = await gateOf(url);
  expect(await call(await sign())).toBe("served");
  await rotate();
  const rotated = await sign({}, { key: others.privateKey, kid: "2" });
  const unknown = await sign({}, { kid: "9" });
  expect(await call(rotated)).toMatch(/REGION_UNAVAILABLE.*within 30 s/);
  expect(state.fetches).toBe(1);

  state.status = 503;
  using now = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 31_000);
  for (const token of [rotated, unknown, rotated]) {
    expect(await call(token)).toMatch(/REGION_UNAVAILABLE.*cannot fetch .*keys/);
  }
  expect(state.fetches).toBe(2);
  expect(await call(await sign({ jti: "2" }))).toBe("served");

  state.status = 200;
  now.mockReturnValue(Date.now() + 3_000);
  expect(await call(rotated)).toBe("served");
  expect(await call(unknown)).toMatch(/UNAUTHENTICATED.*has no such key/);
  expect(state.fetches).toBe(3);
});

test("a node without saved keys does not judge tokens while their issuer is away", async () => {
  const { url, close } = await keyServer();
  close();
  const call = await gateOf(url);
  expect(await call(await sign())).toContain("REGION_UNAVAILABLE");
});

test.each([
  ["jwt-svid", true],
  ["x509-svid", false],
  ["enc", false],
])("whether a key for %s verifies tokens is %s, at a URL and in a file", async (use, verifies) => {
  const { url, state } = await keyServer();
  state.use = use;
  const file = join(directory(), "bundle.json");
  writeFileSync(file, await (await fetch(url)).text());
  for (const jwks of [url, file]) {
    const tokens = await book({ issuers: [{ issuer, jwks, audience }] });
    expect(await tokens.verify(await sign()).then(Boolean, () => false)).toBe(verifies);
  }
});

test.each(["at+jwt", "application/AT+JWT", "JOSE"])("the type %s is accepted", async (typ) => {
  const tokens = await book({ issuers: [{ issuer, jwks: await keyFile(keys), audience }] });
  expect(await tokens.verify(await sign({}, { typ }))).toContain("user:ann");
});

const logout = { events: { "http://schemas.openid.net/event/backchannel-logout": {} } };

test("keys that an earlier release saved stay in use", async () => {
  const { url, close } = await keyServer();
  const [data, settings] = [directory(), { issuers: [{ issuer, jwks: url, audience }] }];
  await (await book(settings, data)).verify(await sign());
  close();
  const name = createHash("sha256").update(issuer).digest("hex").slice(0, 16);
  renameSync(join(data, readdirSync(data)[0]!), join(data, `issuer-${name}.json`));
  expect(await (await book(settings, data)).verify(await sign())).toContain("user:ann");
});

test.each<[string, () => Promise<string>, RegExp]>([
  ["expired", () => sign({ exp: 1_700_000_000 }), /it expired at 2023-11-14T22:13:20\.000Z/],
  ["for another service", () => sign({ aud: "shop" }), /it is for "shop", not for "meridian"/],
  ["of another issuer", () => sign({ iss: "x" }), /does not trust its issuer "x"/],
  ["forged", () => sign({}, { key: others.privateKey }), /it is not signed by https:.*login/],
  ["with another key", () => sign({}, { kid: "9" }), /https:.*login\.example\.net has no such key/],
  ["without a subject", () => sign({ sub: undefined }), /its sub claim is missing or invalid/],
  ["with an empty subject", () => sign({ sub: "" }), /its sub claim is missing or invalid/],
  ["whose subject is null", () => sign({ sub: null as never }), /its sub claim is missing/],
  ["whose subject is an object", () => sign({ sub: {} as never }), /its sub claim is missing/],
  ["of another type", () => sign({}, { typ: "logout+jwt" }), /its type is "logout\+jwt"/],
  ["that announces a logout", () => sign(logout), /it announces a logout/],
  ["bound to a key", () => sign({ cnf: { jkt: "a" } }), /it is bound to a key/],
  ["without sense", () => Promise.resolve("abc"), /neither a signed token \(JWT\) nor a token/],
])("a token %s is refused with the reason", async (_, make, reason) => {
  const jwks = await keyFile(keys);
  const tokens = await book({ issuers: [{ issuer, jwks, audience }] });
  await expect(tokens.verify(await make())).rejects.toThrow(reason);
});

/** A file that publishes the public keys of `pairs`, with the IDs 1, 2 and so on. */
async function keyFile(...pairs: readonly (typeof keys)[]): Promise<string> {
  const path = join(directory(), "keys.json");
  const exported = await Promise.all(pairs.map(({ publicKey }) => exportJWK(publicKey)));
  const named = exported.map((key, index) => ({ ...key, kid: `${index + 1}`, alg: "ES256" }));
  writeFileSync(path, JSON.stringify({ keys: named }));
  return path;
}

test("an issuer has several audiences, as a list or as several entries", async () => {
  const jwks = await keyFile(keys);
  const listed = [{ issuer, jwks, audience: ["cli", "web"] }];
  const repeated = ["cli", "web"].map((each) => ({ issuer, jwks, audience: each }));
  for (const issuers of [listed, repeated]) {
    const tokens = await book({ issuers });
    for (const aud of ["cli", "web", ["shop", "cli"]]) {
      expect(await tokens.verify(await sign({ aud }))).toContain("user:ann");
    }
    await expect(tokens.verify(await sign({ aud: "shop" }))).rejects.toThrow(
      'it is for "shop", not for "cli" or "web"',
    );
    await expect(tokens.verify(await sign({ aud: undefined }))).rejects.toThrow("no aud claim");
    await expect(tokens.verify(await sign({ aud: "cli", exp: 1 }))).rejects.toThrow("it expired");
  }
});

test("a prefix keeps an issuer's users from the rights of another issuer's", async () => {
  const entry = { jwks: await keyFile(keys), audience };
  const issuers = [
    { ...entry, issuer, prefix: "none" },
    { ...entry, issuer: "partner", prefix: "corp" },
  ];
  const tokens = await book({ issuers, admins: ["group:ops"] });
  expect(await tokens.verify(await sign())).toEqual(["user:ann", "group:ops", "role:admin"]);
  const partner = await sign({ iss: "partner" });
  expect(await tokens.verify(partner)).toEqual(["user:corp:ann", "group:corp:ops"]);
});

test("an entry's keys and claim for groups count for its own audience only", async () => {
  const tokens = await book({
    issuers: [
      { issuer, jwks: await keyFile(keys), audience: "cli" },
      { issuer, jwks: await keyFile(others), audience: "web", groupsClaim: "roles" },
    ],
  });
  const verify = async (aud: string, { privateKey: key }: typeof keys) => {
    return tokens.verify(await sign({ aud, roles: ["dev"] }, { key }));
  };
  expect(await verify("cli", keys)).toEqual(["user:ann", "group:ops"]);
  expect(await verify("web", others)).toEqual(["user:ann", "group:dev"]);
  await expect(verify("cli", others)).rejects.toThrow("it is not signed by");
});

test.each<[string | undefined, JWTPayload, string[]]>([
  [undefined, { groups: "dev" }, ["group:dev"]],
  ["cognito:groups", { "cognito:groups": ["a", "b"] }, ["group:a", "group:b"]],
  ["https://example.net/roles", { "https://example.net/roles": ["a"] }, ["group:a"]],
  ["realm_access.roles", { realm_access: { roles: ["a"] } }, ["group:a"]],
  ["realm_access.roles", { realm_access: null }, []],
  ["constructor.name", {}, []],
])("the claim %s of %j gives the groups %j", async (groupsClaim, claims, groups) => {
  const tokens = await book({
    issuers: [{ issuer, jwks: await keyFile(keys), audience, groupsClaim }],
  });
  expect(await tokens.verify(await sign(claims))).toEqual(["user:ann", ...groups]);
});

test("a token without a key ID is checked against each published key", async () => {
  const tokens = await book({ issuers: [{ issuer, jwks: await keyFile(others, keys), audience }] });
  const verify = async ({ privateKey }: typeof keys, expiry: string | number = "5m") => {
    const token = new SignJWT({ iss: issuer, aud: audience, sub: "ann" });
    token.setProtectedHeader({ alg: "ES256" }).setExpirationTime(expiry);
    return tokens.verify(await token.sign(privateKey));
  };
  expect(await verify(keys)).toEqual(["user:ann"]);
  await expect(verify(keys, 1)).rejects.toThrow("it expired");
  await expect(verify(await generateKeyPair("ES256"))).rejects.toThrow("it is not signed by");
});

test.each(["utf8", "utf16le"] as const)("keys saved on Windows are read: %s", async (encoding) => {
  const jwks = join(directory(), "keys.json");
  const key = { ...(await exportJWK(keys.publicKey)), kid: "1", alg: "ES256" };
  writeFileSync(jwks, `\u{feff}${JSON.stringify({ keys: [key] })}`, encoding);
  const tokens = await book({ issuers: [{ issuer, jwks, audience }] });
  expect(await tokens.verify(await sign())).toContain("user:ann");
});

test("a static token's streams end when it loses a group, and when it is revoked", async () => {
  const secrets = join(directory(), "tokens.json");
  const owner = { name: "ci", groups: ["deploy"], from: new Date(), days: 1 };
  const { text, kept } = createSecretToken(owner);
  expect(JSON.stringify(kept)).not.toContain(text.split("_").at(-1));
  writeFileSync(secrets, JSON.stringify({ tokens: [kept] }));
  const seen: (readonly string[] | undefined)[] = [];
  const server = await serve({
    listen: "127.0.0.1:0",
    tokens: await book({ secrets }),
    coordination: {
      session: (stream, { identities }) => {
        seen.push(identities);
        stream.send({});
        return { onFrame: () => undefined, onClose: () => undefined };
      },
      execute: (_, { identities }) => {
        seen.push(identities);
        return { response: { create: { path: "/a" } } };
      },
      watch: () => ({ onClose: () => undefined }),
    },
  });
  closing.push(() => server.close());
  const channel = openChannel(server.address, { bearer: () => text });
  closing.push(() => channel.close());
  await channel.execute({ create: { path: "/a" } });
  let ended: Error | undefined;
  let frames = 0;
  channel.session({ onFrame: () => (frames += 1), onClose: (error) => (ended = error) });
  await expect.poll(() => frames).toBe(1);
  expect(seen).toEqual([
    ["user:ci", "group:deploy"],
    ["user:ci", "group:deploy"],
  ]);
  writeFileSync(secrets, JSON.stringify({ tokens: [{ ...kept, groups: [] }] }));
  await expect.poll(() => ended, { timeout: 20_000 }).toMatchObject({ code: "REGION_UNAVAILABLE" });
  expect(String(ended)).toContain("the caller's bearer token has expired or changed");
  ended = undefined;
  channel.session({ onFrame: () => (frames += 1), onClose: (error) => (ended = error) });
  await expect.poll(() => seen.at(-1)).toEqual(["user:ci"]);
  writeFileSync(secrets, JSON.stringify({ tokens: [] }));
  await expect.poll(() => ended, { timeout: 60_000 }).toMatchObject({ code: "REGION_UNAVAILABLE" });
  const refused = channel.execute({ create: { path: "/a" } });
  await expect(refused).rejects.toThrow(
    /UNAUTHENTICATED.*the bearer token "ci" is unknown or revoked.*present a valid token/,
  );
});

test("a token is not sent beyond this machine in plain text", async () => {
  const channel = openChannel("db.example.net:7400", { bearer: () => "secret" });
  const refusal = "refusing to send a bearer token to db.example.net:7400 in plain text; use `tls`";
  await expect(channel.status()).rejects.toThrow(refusal);
  const ended = new Promise((resolve) => {
    channel.session({ onFrame: () => undefined, onClose: resolve });
  });
  expect(await ended).toMatchObject({ code: "UNAUTHENTICATED" });
});
