/** Tests the S3 store against loopback mocks. The system tests have a real server. */
import { createHash } from "node:crypto";
import dns from "node:dns";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { syncBuiltinESMExports } from "node:module";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { findLocations, openStore } from "../src/index.ts";

let directory = "";
const content = Buffer.from("content");

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "meridian-s3-"));
  for (const name of Object.keys(process.env)) {
    if (/^AWS_|_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  }
  // Keep the SDK from contacting other hosts or reading this machine's files.
  stub({
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_CONFIG_FILE: join(directory, "config"),
    AWS_SHARED_CREDENTIALS_FILE: join(directory, "credentials"),
  });
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

function stub(variables: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

const withKeys = () => stub({ AWS_ACCESS_KEY_ID: "KEY", AWS_SECRET_ACCESS_KEY: "secret" });

type Answer = (response: ServerResponse, request: IncomingMessage) => void;

/** Starts a server that sends these responses in order, then repeats the last one. */
async function mock(variable: string, ...answers: readonly Answer[]) {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    const answer = answers[Math.min(requests.push(request), answers.length) - 1]!;
    request.resume().once("end", () => answer(response, request));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => server.close().closeAllConnections());
  stub({ [variable]: `http://127.0.0.1:${(server.address() as AddressInfo).port}` });
  return requests;
}

const s3 = (...answers: readonly Answer[]) => mock("AWS_ENDPOINT_URL_S3", ...answers);
const ok: Answer = (response) => void response.end();
const whole: Answer = (response) => void response.end(content);
const error = (status: number, code: string): Answer => {
  return (response) => {
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>why</Message></Error>`);
  };
};
const keyOf = ({ headers }: IncomingMessage) =>
  /Credential=(\w+)/.exec(headers.authorization!)?.[1];

/** Lets every name lead to the mocks. */
function resolveToLoopback(): void {
  const { lookup } = dns;
  const toMock = vi.spyOn(dns, "lookup");
  toMock.mockImplementation((_, ...rest) => lookup("127.0.0.1", ...rest));
  onTestFinished(() => toMock.mockRestore());
}

const inAnHour = (): string => new Date(Date.now() + 3_600_000).toISOString();

/** A listing with these folders. Its token is the same on every page. */
function folders(names: readonly string[], isCut = false): Answer {
  return (response, { url }) => {
    const prefix = new URLSearchParams(url?.split("?")[1]).get("prefix");
    const entries = names.map(
      (it) => `<CommonPrefixes><Prefix>${prefix}${it}/</Prefix></CommonPrefixes>`,
    );
    const token = "<NextContinuationToken>1</NextContinuationToken>";
    const next = `<IsTruncated>${isCut}</IsTruncated>${token}`;
    response.end(`<ListBucketResult>${entries.join("")}${next}</ListBucketResult>`);
  };
}

const ofBackups = folders(["2030-01-31T12-00-00-000Z"]);

test("locations are found by their folders, with one page of another program's", async () => {
  const top = [folders(["eu"], true), folders(["logs", "us"])];
  const requests = await s3(...top, ofBackups, folders([]), folders(["2027"], true), ofBackups);
  withKeys();
  expect(await findLocations("s3://copies/prod/{region}", [])).toEqual(["eu", "us"]);
  expect(requests.map(({ url }) => url?.includes("delimiter=%2F"))).toEqual(Array(6).fill(true));
});

test("locations are found among buckets", async () => {
  await s3(ofBackups, ofBackups, error(404, "NoSuchBucket"));
  withKeys();
  expect(await findLocations("s3://of-{region}", ["eu", "us"])).toEqual(["eu", "global"]);
});

test("a key that may not list the folder above tries the given clusters", async () => {
  await s3(error(403, "AccessDenied"), ofBackups);
  withKeys();
  const onUnlisted = () => Promise.resolve(["eu"]);
  expect(await findLocations("s3://copies/{region}", ["us"], { onUnlisted })).toEqual(["eu", "us"]);
});

test("a missing file is no failure, but a missing bucket is", async () => {
  await s3(error(404, "NoSuchKey"), error(404, "NoSuchBucket"));
  withKeys();
  const store = await openStore("s3://copies");
  expect(await store.read("a")).toBeUndefined();
  await expect(store.read("a")).rejects.toThrow("404 NoSuchBucket");
});

test("an archived file is named, with the time of its last write", async () => {
  const dated: Answer = (response) =>
    void response.writeHead(200, { "last-modified": new Date(5_000).toUTCString() }).end();
  await s3(error(403, "InvalidObjectState"), dated);
  withKeys();
  await expect((await openStore("s3://copies")).read("a")).rejects.toMatchObject({
    message: expect.stringContaining("s3://copies/a is archived"),
    writtenMs: 5_000,
  });
});

test.for([
  [400, "ExpiredToken"],
  [403, "InvalidAccessKeyId"],
  [403, "SignatureDoesNotMatch"],
] as const)("after %i %s, a write goes on with the profile's new key", async ([status, code]) => {
  const requests = await s3(ok, error(status, code), ok, error(403, "AccessDenied"));
  const give = (key: string): void => {
    const keys = `aws_access_key_id = ${key}\naws_secret_access_key = secret`;
    writeFileSync(join(directory, "config"), `[default]\n${keys}\n`);
  };
  give("A");
  const store = await openStore("s3://copies");
  await store.write("a", content);
  give("B");
  await store.write("a", content);
  await expect(store.write("a", content)).rejects.toThrow("403 AccessDenied");
  expect(requests.map(keyOf)).toEqual(["A", "A", "B", "B", "B"]);
});

test.for([
  ["http://PROXY", "", "http://store.test/"],
  ["PROXY", "other.test", "http://store.test/"],
  ["http://PROXY", "other.test, test", "/"],
] as const)("with HTTP_PROXY=%s and NO_PROXY=%s, a write asks for %s", async ([via, not, url]) => {
  const requests = await mock("MOCK_URL", ok);
  const { host, port } = new URL(String(process.env["MOCK_URL"]));
  resolveToLoopback();
  withKeys();
  stub({ HTTP_PROXY: via.replace("PROXY", host), NO_PROXY: not });
  stub({ AWS_ENDPOINT_URL: `http://store.test:${port}` });
  await (await openStore("s3://copies")).write("a", content);
  expect(requests[0]?.url?.replace(`:${port}`, "").split("copies")[0]).toBe(url);
});

test("a write goes to the endpoint for S3, with session token, region and checksum", async () => {
  const others = await mock("AWS_ENDPOINT_URL", ok);
  const requests = await s3(ok);
  withKeys();
  stub({ AWS_SESSION_TOKEN: "token", AWS_DEFAULT_REGION: "eu-north-1" });
  await (await openStore("s3://copies/prod")).write("a", content);
  expect(others).toEqual([]);
  expect(requests[0]?.url).toMatch(/^\/copies\/prod\/a\b/);
  expect(requests[0]?.headers).toMatchObject({
    "x-amz-security-token": "token",
    "content-md5": createHash("md5").update(content).digest("base64"),
    authorization: expect.stringContaining("/eu-north-1/s3/"),
  });
});

test("a profile gives keys and region", async () => {
  const requests = await s3(ok);
  const keys = "aws_access_key_id = OWN\naws_secret_access_key = secret";
  writeFileSync(join(directory, "config"), `[profile own]\nregion = ap-south-1\n${keys}\n`);
  stub({ AWS_PROFILE: "own" });
  await (await openStore("s3://copies")).write("a", content);
  expect(requests[0]?.headers.authorization).toMatch(/Credential=OWN\/\d+\/ap-south-1\//);
});

test.for([
  ["endpoint_url = URL", "store.test/copies/a"],
  ["services = own\n[services own]\ns3 =\n  endpoint_url = URL", "store.test/copies/a"],
  ["endpoint_url = URL\ns3 =\n  addressing_style = virtual", "copies.store.test/a"],
] as const)("a profile with %j addresses %s", async ([lines, place]) => {
  const requests = await mock("MOCK_URL", ok);
  // The SDK always uses a path with an IP address.
  resolveToLoopback();
  const url = String(process.env["MOCK_URL"]).replace("127.0.0.1", "store.test");
  writeFileSync(join(directory, "config"), `[default]\n${lines.replace("URL", url)}\n`);
  withKeys();
  await (await openStore("s3://copies")).write("a", content);
  const asked = new URL(`http://${requests[0]?.headers.host}${requests[0]?.url}`);
  expect(`${asked.hostname}${asked.pathname}`).toBe(place);
});

test("a web identity is exchanged for the keys of its role", async () => {
  const requests = await s3(ok);
  const keys = `<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>`;
  const rest = `<SessionToken>t</SessionToken><Expiration>${inAnHour()}</Expiration>`;
  const name = "AssumeRoleWithWebIdentity";
  const result = `<${name}Result><Credentials>${keys}${rest}</Credentials></${name}Result>`;
  await mock("AWS_ENDPOINT_URL", (response) => {
    response.end(`<${name}Response>${result}</${name}Response>`);
  });
  writeFileSync(join(directory, "token"), "jwt");
  stub({ AWS_WEB_IDENTITY_TOKEN_FILE: join(directory, "token"), AWS_REGION: "eu-west-1" });
  stub({ AWS_ROLE_ARN: "arn:aws:iam::123456789012:role/backup" });
  await (await openStore("s3://copies")).write("a", content);
  expect(requests[0]?.headers.authorization).toContain("Credential=ROLE/");
});

test("the keys of a container's role are renewed before they expire", async () => {
  const requests = await s3(ok);
  const keys = (AccessKeyId: string, Expiration: string): Answer => {
    const text = JSON.stringify({ AccessKeyId, SecretAccessKey: "s", Token: "t", Expiration });
    return (response) => void response.end(text);
  };
  const soon = new Date(Date.now() + 3_600_000);
  const later = new Date(Date.now() + 7_200_000).toISOString();
  await mock("AWS_CONTAINER_CREDENTIALS_FULL_URI", keys("A", soon.toISOString()), keys("B", later));
  const store = await openStore("s3://copies");
  await store.write("a", content);
  vi.useFakeTimers({ toFake: ["Date"], now: soon });
  onTestFinished(() => void vi.useRealTimers());
  await store.write("b", content);
  expect(requests.map(keyOf)).toEqual(["A", "B"]);
});

test("missing credentials and refusals are told in words, without retries", async () => {
  const requests = await s3(error(403, "AccessDenied"));
  await expect((await openStore("s3://copies")).list()).rejects.toThrow("needs credentials");
  withKeys();
  await expect((await openStore("s3://copies")).list()).rejects.toThrow("403 AccessDenied: why");
  expect(requests).toHaveLength(1);
});

test.each<[string, Answer]>([
  ["503 SlowDown", error(503, "SlowDown")],
  ["400 RequestTimeout", error(400, "RequestTimeout")],
  ["silence", () => undefined],
  ["a body that stalls", (to) => void to.writeHead(200, { "content-length": 7 }).write("con")],
  [
    "a body that is cut",
    (to) => void to.writeHead(200, { "content-length": 7 }).write("con", () => to.destroy()),
  ],
])("a read outlasts %s", async (_, fault) => {
  await s3(ok, fault, whole);
  withKeys();
  const store = await openStore("s3://copies", { silenceMs: 500 });
  await store.write("a", content);
  expect(await store.read("a")).toEqual(content);
});

test.each([
  ["never answers", 0],
  ["stops answering", 1],
])("the time limit ends the retries at a store that %s", async (_, answers) => {
  const requests = await s3(...Array.from({ length: answers }, () => ok), () => undefined);
  withKeys();
  const store = await openStore("s3://copies", { silenceMs: 1_000 });
  if (answers > 0) await store.write("a", content);
  await expect(store.read("a")).rejects.toThrow("is not responding");
  expect(requests.filter(({ method }) => method === "GET")).toHaveLength(1 + answers);
});

test.each<[string, number, Answer]>([
  ["silence", 1, () => undefined],
  ["a reset", 1, (response) => void response.destroy()],
  ["a gateway's 504", 1, (response) => void response.writeHead(504).end()],
  ["a gateway's 503", 1, (response) => void response.writeHead(503).end()],
  ["503 SlowDown", 0, error(503, "SlowDown")],
  ["429", 0, error(429, "TooManyRequests")],
])("after %s, %i writes may still arrive", async (_, count, fault) => {
  await s3(ok, fault, ok);
  withKeys();
  const store = await openStore("s3://copies", { silenceMs: 500 });
  const onAbandoned = vi.fn<() => void>();
  await store.write("a", content, onAbandoned);
  await store.write("a", content, onAbandoned);
  expect(onAbandoned).toHaveBeenCalledTimes(count);
});

test("the agent hears of a failure after two retries", async () => {
  await s3(ok, error(503, "SlowDown"));
  withKeys();
  const reasons: string[] = [];
  const onRetry = (reason: string) => void reasons.push(reason);
  const store = await openStore("s3://copies", { isBrief: true, onRetry });
  await store.write("a", content);
  await expect(store.write("b", content)).rejects.toThrow("503");
  expect(reasons).toHaveLength(2);
});

test("a listing ends where the store says so, and never silently before", async () => {
  const page = (key: string, isCut: boolean, token: string): Answer => {
    const next = `<IsTruncated>${isCut}</IsTruncated><NextContinuationToken>${token}`;
    const body = `<Contents><Key>${key}</Key></Contents>${next}</NextContinuationToken>`;
    return (response) => void response.end(`<ListBucketResult>${body}</ListBucketResult>`);
  };
  await s3(page("a", true, "1"), page("b", false, ""), page("a", true, ""));
  withKeys();
  const store = await openStore("s3://copies");
  expect(await store.list()).toEqual(["a", "b"]);
  await expect(store.list()).rejects.toThrow("without a continuation token");
});

test("a listing that is cut off is asked for again", async () => {
  const head = "<ListBucketResult><Name>copies</Name><IsTruncated>false</IsTruncated>";
  const rest = "<Contents><Key>a</Key></Contents></ListBucketResult>";
  await s3(
    (response) => void response.end(head),
    (response) => void response.end(head + rest),
  );
  withKeys();
  expect(await (await openStore("s3://copies")).list()).toEqual(["a"]);
});

test.for(["a//b", "a/../b"])("a write to %s counts only if it is listed there", async (folder) => {
  const listing = (keys: string): Answer => {
    return (response) => void response.end(`<ListBucketResult><Name/>${keys}</ListBucketResult>`);
  };
  await s3(ok, listing(""), ok, listing(`<Contents><Key>${folder}/x</Key></Contents>`));
  withKeys();
  const store = await openStore(`s3://copies/${folder}`);
  await expect(store.write("x", content)).rejects.toThrow("does not list what it has stored");
  await store.write("x", content);
});

test("a web page is not taken for an empty listing", async () => {
  await s3((response) => void response.end("<html><body>Welcome</body></html>"));
  withKeys();
  await expect((await openStore("s3://copies")).list()).rejects.toThrow("returned no listing");
});

test("a web page is not taken for the confirmation of a write", async () => {
  await s3((response) => void response.end("<html><body>Please log in</body></html>"));
  withKeys();
  const store = await openStore("s3://copies");
  await expect(store.write("a", content)).rejects.toThrow("s3://copies answered with a page");
});

test("a store that is busy from the start gets all retries, with a limit of months", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());
  const busy = error(503, "SlowDown");
  await s3(busy, busy, busy, whole);
  withKeys();
  const store = await openStore("s3://copies", { silenceMs: 90 * 86_400_000 });
  expect(await store.read("a")).toEqual(content);
  expect(warn.mock.calls.flat()).not.toContain("TimeoutOverflowWarning");
});

test("a user without a home directory can use a bucket", async () => {
  withKeys();
  await s3(whole);
  vi.stubEnv("HOME", undefined);
  const lookup = vi.spyOn(os, "homedir").mockImplementation(() => {
    throw Object.assign(new Error("uv_os_homedir returned ENOENT"), { code: "ERR_SYSTEM_ERROR" });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    lookup.mockRestore();
    syncBuiltinESMExports();
  });
  expect(await (await openStore("s3://bucket")).read("file")).toEqual(content);
  expect(process.env["HOME"]).toBe("/");
});
