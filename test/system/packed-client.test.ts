/** Tests the client as users get it: packed, and installed in projects as people have them. */
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test, type TestContext } from "vitest";

import { Cluster } from "./support/cluster.ts";
import { cleanEnvironment, root, untilEnd } from "./support/program.ts";
import { Scratch } from "./support/scratch.ts";

/** Matches npm's errors for an unreachable registry. */
const offline =
  /\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ENOTCACHED|ENETUNREACH)\b/;

const quietly = ["--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts"];

/** An application that is type-checked and then run. */
const application = `
import { connect, MeridianError, type ChangesEvent, type Receipt } from "@meridian/client";

async function code(reading: Promise<unknown>): Promise<string> {
  try {
    await reading;
    return "none";
  } catch (error) {
    return error instanceof MeridianError ? error.code : String(error);
  }
}

const [, , endpoint = ""] = process.argv;
const meridian = await connect({ endpoints: [endpoint], region: "local" });
const path = "/regions/local/packed";
const watch = meridian.watch(path);
await watch.ready;
const { stat } = await meridian.create(path, "text");
const { text, receipt } = await meridian.get(path);
const { tier }: Receipt["servedBy"] = receipt.servedBy;
// @ts-expect-error: a path is no number
const refused = await code(meridian.get(1).catch(() => meridian.get("/regions/local/none")));
const { value: event } = await watch.next();
const lock = await meridian.lock("/regions/local/lock").acquire();
const kinds: ChangesEvent["kind"][] = [];
for await (const { kind } of meridian.changes({ from: "start", prefix: path })) {
  kinds.push(kind);
  if (kind === "snapshot-end") break;
}
await lock.release();
await meridian.close();
const { version } = stat;
console.log(JSON.stringify({ version, text, tier, refused, event: event?.kind, kinds }));
`;

/** The two module resolution modes that compilers use. */
const resolutions = {
  nodenext: { module: "nodenext" },
  bundler: { module: "esnext", moduleResolution: "bundler" },
};

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

interface PackedFile {
  readonly path: string;
}

let scratch: Scratch;
let files: readonly string[] = [];
let install: Ended;
let tarball: string;
const project = (): string => join(scratch.path, "project");

beforeAll(async () => {
  scratch = new Scratch("packed");
  const into = ["--pack-destination", scratch.path, "--json"];
  const packed = await run("npm", ["pack", ...into], join(root, "packages/client"));
  if (packed.code !== 0) throw new Error(`npm pack: ${packed.output}`);
  files = packedFiles(packed.output).map(({ path }) => path);
  mkdirSync(project());
  const manifest = { name: "application", private: true, type: "module" };
  writeFileSync(join(project(), "package.json"), JSON.stringify(manifest));
  writeFileSync(join(project(), "main.ts"), application);
  tarball = join(scratch.path, readdirSync(scratch.path).find((it) => it.endsWith(".tgz")) ?? "");
  const briefly = ["--fetch-retries=1", "--fetch-timeout=20000"];
  install = await run("npm", ["install", ...quietly, ...briefly, tarball], project());
});

afterAll(async () => {
  await scratch[Symbol.asyncDispose]();
});

test("what is packed is what runs, its types and its sources, and all that they name", () => {
  for (const name of ["README.md", "LICENSE", "package.json", "dist/index.js", "dist/index.d.ts"]) {
    expect(files).toContain(name);
  }
  expect(files.filter((path) => /(^|\/)test\/|\.test\.|tsbuildinfo/.test(path))).toEqual([]);
  const packed = new Set(files);
  const maps = files.filter((path) => path.endsWith(".js.map"));
  expect(maps.length).toBeGreaterThan(50);
  const directory = join(root, "packages/client");
  const missing = maps.flatMap((path) => {
    const map = JSON.parse(readFileSync(join(directory, path), "utf8")) as { sources: string[] };
    return map.sources
      .map((source) => join(dirname(path), source))
      .filter((each) => !packed.has(each));
  });
  expect(missing).toEqual([]);
});

test.for(Object.entries(resolutions))(
  "in an empty project its types hold, with the resolution %s",
  async ([name, options], context) => {
    skipOffline(context);
    const strict = { strict: true, skipLibCheck: false, target: "es2022", outDir: "." };
    const config = { compilerOptions: { ...strict, ...options }, files: ["main.ts"] };
    writeFileSync(join(project(), `${name}.json`), JSON.stringify(config));
    const compiler = join(root, "node_modules/typescript/bin/tsc");
    const checked = await run(process.execPath, [compiler, "-p", `${name}.json`], project());
    expect(checked).toEqual({ code: 0, output: "" });
  },
);

test("in an empty project it runs against a cluster", async (context) => {
  skipOffline(context);
  await using cluster = await Cluster.start(scratch, 1);
  const endpoint = cluster.nodes[0]?.address ?? "";
  const { code, output } = await run(process.execPath, ["main.js", endpoint], project());
  expect(code, `main.js: ${output}`).toBe(0);
  expect(JSON.parse(output)).toEqual({
    version: 0,
    text: "text",
    tier: "regional",
    refused: "NO_NODE",
    event: "created",
    kinds: ["snapshot", "snapshot-part", "snapshot-end"],
  });
});

test.for([
  ["npm", "etcd3@1.1.2"],
  ["npm", "protobufjs@7"],
  ["pnpm", "etcd3@1.1.2"],
] as const)("%s installs it beside %s, and `require` loads it", async ([tool, other], context) => {
  skipOffline(context);
  const folder = newProject(`${tool}-${other}`);
  const add = tool === "npm" ? ["install", ...quietly] : ["exec", "--yes", "pnpm", "add"];
  const flags = tool === "npm" ? [] : ["--", "--ignore-scripts"];
  for (const what of [other, tarball])
    expect(await run("npm", [...add, ...flags, what], folder)).toMatchObject({ code: 0 });
  const program = `require("${other.split("@")[0]}"); typeof require("@meridian/client").connect`;
  expect(await run(process.execPath, ["-p", program], folder)).toEqual(printing("function"));
});

test.for(["meridian", "@meridian/client"])("%s runs in a bundle", async (name, context) => {
  skipOffline(context);
  const folder = newProject(`bundled-${name.length}`);
  const tools = ["webpack", "webpack-cli", tarball];
  expect(await run("npm", ["install", ...quietly, ...tools], folder)).toMatchObject({ code: 0 });
  symlinkSync(root, join(folder, "node_modules/meridian"));
  await using cluster = await Cluster.start(scratch, 1);
  const program = `import { connect } from "${name}";
    connect({ endpoints: "${cluster.nodes[0]?.address}" }).then(async (client) => {
      console.log((await client.exists("/global")).exists);
      await client.close();
    });`;
  writeFileSync(join(folder, "app.mjs"), program);
  const bundlers = {
    [join(root, "node_modules/.bin/esbuild")]: "--bundle --platform=node --outfile=dist/main.js",
    [join(folder, "node_modules/.bin/webpack")]: "--target=node --mode=production",
  };
  for (const [bundler, flags] of Object.entries(bundlers)) {
    expect(await run(bundler, ["./app.mjs", ...flags.split(" ")], folder)).toMatchObject({
      code: 0,
    });
    expect(await run(process.execPath, ["dist/main.js"], folder)).toEqual(printing("true"));
    rmSync(join(folder, "dist"), { recursive: true });
  }
});

const printing = (line: string): Ended => ({ code: 0, output: `${line}\n` });

function newProject(name: string): string {
  const folder = join(scratch.path, name);
  mkdirSync(folder);
  writeFileSync(join(folder, "package.json"), '{ "name": "application", "private": true }');
  return folder;
}

/** Skips the test if the registry is unreachable. Any other failure is ours. */
function skipOffline(context: TestContext): void {
  const isOffline = install.code !== 0 && offline.test(install.output);
  context.skip(isOffline, "needs a registry, for the packages of others");
  expect(install.code, `npm install: ${install.output}`).toBe(0);
}

/** npm 11 prints an array; later versions print an object keyed by package. */
function packedFiles(output: string): readonly PackedFile[] {
  const report = JSON.parse(output.slice(output.search(/^[[{]/m))) as Record<string, unknown>;
  const [first] = Object.values(report) as { readonly files: readonly PackedFile[] }[];
  return first?.files ?? [];
}

/** Runs a command to completion. */
async function run(command: string, args: readonly string[], cwd: string): Promise<Ended> {
  const child = spawn(command, args, {
    cwd,
    // A registry behind a proxy may use its own CA.
    env: { ...cleanEnvironment(), NODE_EXTRA_CA_CERTS: process.env["NODE_EXTRA_CA_CERTS"] },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const { code, stdout, stderr } = await untilEnd(child);
  return { code, output: code === 0 ? stdout : `${stdout}${stderr}` };
}
