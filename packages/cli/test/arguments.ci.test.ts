import { mkdtempDisposableSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { parseTopology } from "@meridian/server/topology";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";

import { entryPoints, findPlatform } from "../src/connection/whereabouts.ts";
import { main } from "../src/main.ts";
import { collectOutput, type Printed } from "./support/printed.ts";

const file = "/no/such/topology.yaml";
let written: Printed;
/** Closes every connection, as an unrelated server might. */
const stranger = createServer((socket) => socket.destroy());
let noNode: string;

beforeAll(async () => {
  await new Promise<void>((resolve) => stranger.listen(0, "127.0.0.1", resolve));
  noNode = `127.0.0.1:${(stranger.address() as AddressInfo).port}`;
});

afterAll(() => {
  stranger.close();
});

beforeEach(() => {
  written = collectOutput();
});

afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

/** Runs `meridian` against a nonexistent platform, which is enough to test argument parsing. */
async function run(...args: readonly string[]): Promise<number> {
  process.exitCode = undefined;
  await main(args);
  return Number(process.exitCode ?? 0);
}

test("every command explains itself with examples", async () => {
  const commands = ["dev", "server", "get", "set", "create", "delete", "exists", "ls", "stat"];
  const more = [
    "changes",
    "completion",
    "sessions",
    "doors",
    "watch",
    "multi",
    "sync",
    "lock",
    "elect",
    "status",
    "topology",
    "zones",
    "chaos",
  ];
  for (const command of [...commands, ...more]) {
    written.out = "";
    expect(await run(command, "--help")).toBe(0);
    expect(written.out).toContain(`Usage: meridian ${command}`);
    expect(written.out).toContain("Examples:\n");
  }
});

test("quotas, benchmarks, and the end of a session, explain themselves with examples", async () => {
  for (const words of [
    ["quota", "ls"],
    ["quota", "set"],
    ["quota", "rm"],
    ["bench", "run"],
    ["bench", "compare"],
    ["sessions", "end"],
  ]) {
    written.out = "";
    expect(await run(...words, "--help")).toBe(0);
    expect(written.out).toContain(`$ meridian ${words.join(" ")}`);
  }
  expect(await run("quota", "set", "/a", "--topology", file)).toBe(2);
  expect(await run("quota", "set", "/a", "--bytes", "64 MB", "--topology", file)).toBe(2);
  expect(await run("sessions", "end", "0", "--topology", file)).toBe(2);
});

test("every change of members explains itself with examples", async () => {
  const member = ["list", "add", "promote", "demote", "remove"].map((name) => ["member", name]);
  for (const words of [...member, ["global", "hold"], ["global", "release"]]) {
    written.out = "";
    expect(await run(...words, "--help")).toBe(0);
    expect(written.out).toContain(`Usage: meridian ${words.join(" ")}`);
    expect(written.out).toContain(`$ meridian ${words.join(" ")}`);
  }
});

test("a command that does not exist is a usage error that names the nearest", async () => {
  expect(await run("statsu")).toBe(2);
  expect(written.err).toMatch(/Did you mean status\?/);
});

test.each([
  ["version", "--version"],
  ["del", "delete"],
  ["txn", "multi"],
  ["auth", "one of access, token"],
  ["access rm", "revoke"],
  ["zone create", "put"],
  ["get /a --prefix", "ls --recursive --with-data"],
  ["get /a -w json", "--output, or `meridian watch`"],
])("`%s`, a word of other tools, leads to %s", async (words, meant) => {
  expect(await run(...words.split(" "))).toBe(2);
  expect(written.err).toContain(`(Did you mean ${meant}?)`);
  expect(await run(...words.split(" "), "-o", "json")).toBe(2);
  expect(written.out).toContain(meant);
});

test("the limits of a time have units", async () => {
  expect(await run("check", "--for", "5")).toBe(2);
  expect(written.err).toContain("Expected a duration from 1s to 1d, such as 5s, 10m or 1h");
});

test("every list is there as `ls` and as `list`", async () => {
  for (const words of ["member ls", "zone list", "token list", "access list", "backup list"]) {
    written.out = "";
    expect(await run(...words.split(" "), "--help")).toBe(0);
    expect(written.out).toMatch(/ls\|list|list\|ls/);
  }
});

test("a bearer token that no call could carry is refused", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "meridian-token-"));
  const token = join(folder.path, "token");
  writeFileSync(token, "a".repeat(20_000));
  expect(await run("get", "/", "--token-file", token)).toBe(2);
  expect(written.err).toContain("exceeds the limit of 15000 characters");
});

test("an apostrophe in the name of a missing file leaves the reason whole", async () => {
  expect(await run("fleet", "check", "/no/it's.yaml")).toBe(2);
  expect(written.err).toContain("/no/it's.yaml cannot be read: no such file or directory; create");
});

test("a file that cannot be read is named once, without the call that failed", async () => {
  expect(await run("fleet", "check", "/no/such.yaml")).toBe(2);
  expect(written.err).toBe(
    "meridian: /no/such.yaml cannot be read: no such file or directory; " +
      "create one with `meridian fleet init` [BAD_ARGUMENTS]\n",
  );
});

test("a zone whose prefix is no path is refused before a platform is looked for", async () => {
  expect(await run("zone", "put", "orders", "--consistency", "regional")).toBe(2);
  expect(written.err).toContain(
    'a path must begin with "/": found "orders"; did you mean /orders? [BAD_PATH]',
  );
});

test("a value outside its bounds is a usage error, on stdout when the output is JSON", async () => {
  expect(await run("get", "/a", "--max-staleness", "soon", "-o", "json")).toBe(2);
  expect(JSON.parse(written.out)).toMatchObject({
    error: { code: "BAD_ARGUMENTS", retryable: false },
  });
  expect(written.err).toBe("");
  expect(await run("get", "/a", "--consistency", "serious")).toBe(2);
  expect(await run("set", "/a", "x", "--version", "1.5")).toBe(2);
});

test("options that exclude each other are refused before anything is sent", async () => {
  expect(await run("set", "/a", "x", "--create", "--version", "1", "--topology", file)).toBe(2);
  expect(written.err).toMatch(/mutually exclusive/);
  expect(await run("create", "/a", "--ephemeral", "--ttl", "5", "--topology", file)).toBe(2);
  expect(await run("watch", "/a", "--consistency", "quorum", "--topology", file)).toBe(2);
  expect(await run("watch", "/a", "--once", "--count", "2", "--topology", file)).toBe(2);
  expect(await run("watch", "/a", "--kind", "data", "--recursive", "--topology", file)).toBe(2);
  expect(await run("multi", "check /a 1", "--file", file, "--topology", file)).toBe(2);
  expect(await run("multi", "--file", "/no/such/file", "--topology", file)).toBe(2);
  expect(await run("lock", "/a", "--wait", "1", "--timeout", "1", "--", "true")).toBe(2);
  expect(await run("global", "transfer", "--topology", file)).toBe(2);
  expect(await run("member", "add", "x", "--topology", file)).toBe(2);
  expect(await run("member", "promote", "--topology", file)).toBe(2);
  expect(await run("member", "remove", "x", "--timeout", "0", "--topology", file)).toBe(2);
});

test("`--version` asks for the program's version only before a command", async () => {
  expect(await run("--version")).toBe(0);
  expect(written.out).toMatch(/^\d+\.\d+\.\d+\n$/);
  expect(await run("delete", "/a", "--version", "3", "--topology", file)).toBe(2);
  expect(written.err).toContain(`${file} cannot be read`);
});

test("a missing argument is answered with what the command takes", async () => {
  expect(await run("put", "/a")).toBe(2);
  expect(written.err).toMatch(/'data'\nUsage: meridian put \[options\] <path> <data>\n$/);
});

test("an https address is not taken for plain text", async () => {
  expect(await run("status", "--endpoints", `https://${noNode}`)).toBe(2);
  expect(written.err).toContain(`https://${noNode} requires certificates`);
});

test("dozens of endpoints that are silent make one message and no warning", async () => {
  const warned = vi.spyOn(process, "emitWarning").mockReturnValue(undefined);
  const endpoints = Array.from({ length: 12 }, () => noNode).join(",");
  expect(await run("status", "--endpoints", endpoints)).toBe(3);
  expect(written.err).toMatch(/^meridian: no node of the platform is responding .*\n$/);
  expect(warned.mock.calls.map(String).join("\n")).not.toContain("AbortSignal");
});

test("faults are refused where there is no local platform", async () => {
  expect(await run("chaos", "kill", "us-east", "--endpoints", noNode)).toBe(2);
  expect(written.err).toMatch(/requires a local platform/);
});

const topology = parseTopology(
  "t.yaml",
  `
nodes:
  - { name: g, region: us-east, role: global-voter, group: primary, address: "127.0.0.1:1" }
  - { name: w, region: us-west, role: witness, group: witness, address: "127.0.0.1:2" }
  - { name: e, region: us-west, role: edge, address: "127.0.0.1:3" }
  - { name: r, region: us-west, role: regional-voter, address: "127.0.0.1:4" }
  - name: a
    region: apac
    role: regional-voter
    address: "127.0.0.1:5"
    addressFrom: { us-west: "127.0.0.1:6" }
`,
);

test("a client begins in its own region, and reaches others by the path of its region", () => {
  expect(entryPoints(topology, "us-west")).toEqual([
    "127.0.0.1:4",
    "127.0.0.1:3",
    "127.0.0.1:6",
    "127.0.0.1:1",
  ]);
});

test("options beat the environment, endpoints beat a topology", () => {
  const environment = { MERIDIAN_TOPOLOGY: file, MERIDIAN_REGION: "apac" };
  const { endpoints, region } = findPlatform({ endpoints: "a:1, b:2" }, environment);
  expect([endpoints, region]).toEqual([["a:1", "b:2"], "apac"]);
  expect(() => findPlatform({}, environment)).toThrow(file);
  const both = { ...environment, MERIDIAN_ENDPOINTS: "c:3" };
  expect(findPlatform({}, both).endpoints).toEqual(["c:3"]);
  expect(() => findPlatform({ topology: "/other" }, both)).toThrow("/other");
  expect(() => findPlatform({ endpoints: "nonsense" }, {})).toThrow(/host:port/);
});

test("acks of no number of regions are refused at once", async () => {
  for (const acks of ["0", "some", "-1", "1.5"]) {
    expect(await run("zone", "put", "/shared", `--acks=${acks}`, "--topology", file)).toBe(2);
    expect(written.err).toContain("Expected async, all or a number of other regions (1 to 999)");
  }
});

test("plan latency tells what strict writes cost under a fleet file, and at best", async () => {
  const example = "../../../deploy/examples/patterns/active-passive.yaml";
  const { pathname } = new URL(example, import.meta.url);
  expect(await run("plan", "latency", pathname, "-o", "json")).toBe(0);
  expect(JSON.parse(written.out)).toMatchObject({
    now: { primary: "eu-west", secondary: "us-east", witnesses: ["us-west"], meanMs: 112.9 },
    best: { primary: "us-east", meanMs: 94.7 },
  });
  expect(await run("plan", "latency", pathname, "--from", "mars")).toBe(2);
  expect(written.err).toContain("there is no region mars; the regions are eu-west, us-east");
  expect(await run("plan", "latency", pathname, "--topology", file)).toBe(2);
});

test("plan latency covers every group, or the one that is named", async () => {
  const example = "../../../deploy/examples/patterns/by-geography.yaml";
  const plan = ["plan", "latency", new URL(example, import.meta.url).pathname, "-o", "json"];
  expect(await run(...plan)).toBe(0);
  expect(JSON.parse(written.out)).toMatchObject({ groups: { europe: { now: { meanMs: 70.5 } } } });
  written.out = "";
  expect(await run(...plan, "--group", "america", "--from", "us-east")).toBe(0);
  const moved = { now: { primary: "us-west" }, best: { primary: "us-east" } };
  expect(JSON.parse(written.out)).toMatchObject(moved);
});

test("plan lose refuses a fleet file that breaks a goal", async () => {
  const example = "../../../deploy/examples/patterns/by-geography.yaml";
  const { pathname } = new URL(example, import.meta.url);
  const goals = ["--max-loss", "0", "--max-downtime", "10s", "-o", "json"];
  expect(await run("plan", "lose", "--fleet", pathname, "--zone", "/", ...goals)).toBe(0);
  expect(JSON.parse(written.out)).toMatchObject({ losses: [{ leader: "us-east" }, {}, {}] });
  written.out = "";
  expect(await run("plan", "lose", "eu-west", "--fleet", pathname, ...goals)).toBe(1);
  expect(JSON.parse(written.out)).toMatchObject({
    losses: [
      {
        region: "eu-west",
        zones: [
          { prefix: "/", lossMs: 0 },
          { downtimeMs: 2_800 },
          { downtimeMs: 0 },
          { downtimeMs: null },
        ],
      },
    ],
    broken: ["without eu-west, /devices/eu-west cannot accept writes until repaired"],
  });
  expect(await run("plan", "lose", "mars", "--fleet", pathname)).toBe(2);
  expect(written.err).toContain("unknown region mars; expected one of eu-west, us-east, us-west");
  expect(await run("plan", "lose", "--fleet", pathname, "--topology", file)).toBe(2);
});

test("a game day on a platform that is not local needs a guard, and makes no faults", async () => {
  const folder = mkdtempSync(join(tmpdir(), "meridian-gameday-"));
  const [topology, day] = [join(folder, "topology.yaml"), join(folder, "day.yaml")];
  const node = { name: "a-1", region: "a", role: "regional-voter", address: "a.example:7400" };
  writeFileSync(topology, JSON.stringify({ nodes: [node] }));
  expect(await run("gameday", "run", "leader-killed", "--topology", topology)).toBe(2);
  expect(written.err).toContain("runs only on a local platform");
  writeFileSync(day, "title: a\nguard: { regions: [a] }\nsteps: [{ kill: a }]");
  expect(await run("gameday", "run", day, "--topology", topology)).toBe(2);
  expect(written.err).toContain("`kill` requires a local platform");
  rmSync(folder, { recursive: true });
});
