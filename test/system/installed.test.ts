/** Installs the command and the client as a new user would: from a tarball or a git URL. */
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test, type TestContext } from "vitest";

import type { Report } from "@meridian/bench";

import { until } from "./support/condition.ts";
import { EventLog } from "./support/event-log.ts";
import { cleanEnvironment, root, untilEnd } from "./support/program.ts";
import { claimPorts, Scratch } from "./support/scratch.ts";

/** Matches npm's errors for an unreachable registry. */
const offline =
  /\b(ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ECONNRESET|ETIMEDOUT|ENOTCACHED|ENETUNREACH)\b/;

const quietly = ["--prefer-offline", "--no-audit", "--no-fund", "--fetch-retries=1"];

/** The example program on the front page, and its output. */
const [, application = ""] =
  /^```ts\n(import [\s\S]*?)^```$/m.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
const printed = /^on local 0\ncreated \/global\/flags\/beta\nheld with fencing token \d+\n$/;

/** A program that exits with an uncaught client error. */
const failing = (port: number): string => `import { connect } from "meridian";
await (await connect({ endpoints: ["127.0.0.1:${port}"] })).get("/missing");
`;
/** Node prints the source line that threw the error, then the stack with function names. */
const readableTrace = /^(?=[^]{1,3000}$)[^]*MeridianError: \[NO_NODE\][^]*\n +at [a-zA-Z]{4,}/;

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

let scratch: Scratch;

beforeAll(() => {
  scratch = new Scratch("installed");
});

afterAll(async () => {
  await scratch[Symbol.asyncDispose]();
});

test("the packed command runs, and needs no registry", async () => {
  const packed = await run("npm", ["pack", "--pack-destination", scratch.path], root);
  expect(packed).toMatchObject({ code: 0 });
  const [tarball = ""] = readdirSync(scratch.path).filter((name) => name.endsWith(".tgz"));
  const installed = await installGlobally("packed", ["--offline", join(scratch.path, tarball)]);
  expect(installed).toMatchObject({ code: 0 });
  expect(await used("packed", process.execPath)).toEqual(worked);
  // Programs in other languages generate their stubs from these.
  const protos = join(scratch.path, "packed/lib/node_modules/meridian/protos");
  expect(readdirSync(join(protos, "meridian/v1"))).toContain("recipes.proto");
  expect(new Set(readdirSync(protos, { recursive: true }).map(String))).toEqual(
    new Set(readdirSync(join(root, "protos/"), { recursive: true }).map(String)),
  );
  // A server that crashes prints a line of this file in its log.
  const bundle = "packed/lib/node_modules/meridian/packages/cli/dist/bundle/meridian.cjs";
  const lines = readFileSync(join(scratch.path, bundle), "latin1").split("\n");
  expect(lines.filter((line) => line.length > 3_000).length).toBe(0);
  expect(lines.filter((line) => /[\u0080-\u00ff]/.test(line))).toEqual([]);
});

test("the package shows its manual, and has every page and picture that a page links", async () => {
  const command = join(scratch.path, "packed/bin/meridian");
  const help = (...words: readonly string[]) => {
    return run(process.execPath, [command, "help", ...words], scratch.path);
  };
  expect((await help()).output).toContain("meridian help replace");
  const first = await help("build");
  const [, next = ""] = /meridian help (\S+)\n$/.exec(first.output) ?? [];
  expect((await help(next)).output).toMatch(/^A shop that survives/);
  expect((await help("get")).output).toMatch(/^Usage: meridian get/);

  const packed = join(scratch.path, "packed/lib/node_modules/meridian");
  const pagesIn = (folder: string): readonly string[] => {
    const paths = readdirSync(folder, { recursive: true, encoding: "utf8" });
    return paths.filter((path) => path.endsWith(".md")).sort();
  };
  expect(pagesIn(join(packed, "docs"))).toEqual(pagesIn(join(root, "docs/")));
  // The links of a template lead from the page that is generated from it.
  const pages = pagesIn(packed).filter((page) => !page.startsWith("test/reference/templates"));
  const missing = pages.flatMap((page) => {
    const text = readFileSync(join(packed, page), "utf8");
    return [...text.matchAll(/\]\(([^):#]+\.(?:md|svg|png))[#)]/g)]
      .filter(([, path = ""]) => !existsSync(join(packed, dirname(page), path)))
      .map(([, path]) => `${page}: ${path}`);
  });
  expect(missing).toEqual([]);
});

test("no bundle has esbuild's translation of `using`, which is wrong in a loop", () => {
  const folder = join(scratch.path, "packed/lib/node_modules/meridian/packages/cli/dist/bundle");
  const texts = ["meridian.cjs", "client.js"].map((name) =>
    readFileSync(join(folder, name), "utf8"),
  );
  expect(texts.map((text) => text.includes("__callDispose"))).toEqual([false, false]);
});

test("the packed examples need no other package", async () => {
  const examples = join(scratch.path, "packed/lib/node_modules/meridian/deploy/examples");
  const programs = readdirSync(examples).filter((name) => name.endsWith(".mjs"));
  expect(programs).toContain("shop-server.mjs");
  const foreign = programs.filter((name) => {
    return / from "(?!node:|\.\/|meridian")/.test(readFileSync(join(examples, name), "utf8"));
  });
  expect(foreign).toEqual([]);
  expect(await run(process.execPath, ["platform.mjs"], examples)).toMatchObject({ code: 0 });
});

test("the packed command renders the rules and the boards of the repository", async () => {
  const command = join(scratch.path, "packed/bin/meridian");
  for (const words of ["fleet init", "fleet render --to out --format monitoring"]) {
    const ended = await run(process.execPath, [command, ...words.split(" ")], scratch.path);
    expect(ended).toMatchObject({ code: 0 });
  }
  const textOf = (...path: readonly string[]): string => readFileSync(join(...path), "utf8");
  const out = join(scratch.path, "out/monitoring");
  const rules = "meridian.rules.yaml";
  expect(textOf(out, rules)).toContain(textOf(root, "deploy/prometheus", rules));
  const boards = readdirSync(join(root, "deploy/grafana/")).filter((name) => name !== "README.md");
  expect(readdirSync(join(out, "grafana"))).toEqual(boards);
});

test("the packed command compares Meridian with the floor", async () => {
  const command = join(scratch.path, "packed/bin/meridian");
  const place = ["--data", scratch.path, "--base-port", `${await claimPorts("comparison")}`];
  const short = ["--only", "write-1x1", "--rounds", "1", "--warm-up", "0", "--seconds", "2"];
  const args = [command, "bench", "compare", "--peers", "floor", ...place, ...short, "-ojson"];
  const compared = await run(process.execPath, args, scratch.path);
  expect(compared).toMatchObject({ code: 0 });
  const [row] = (JSON.parse(compared.output) as Report).rows;
  expect(row?.meridian).toBeGreaterThan(0);
  expect(row?.floor).toBeGreaterThan(0);
});

test("on Node 24, the packed command says in one line what it needs", async (context) => {
  const folder = join(scratch.path, "node-24");
  mkdirSync(folder);
  skipOffline(context, await run("npm", ["install", ...quietly, "node@24"], folder));
  const node = join(folder, "node_modules/node/bin/node");
  expect(await run(node, [join(scratch.path, "packed/bin/meridian"), "--version"], folder)).toEqual(
    {
      code: 1,
      output: expect.stringMatching(
        /^Meridian needs Node 26 or later, and this is Node 24\S+\n$/,
      ) as string,
    },
  );
});

test("a git address installs the command and the client", async (context) => {
  const installed = await installGlobally("cloned", [`git+file://${root.replace(/\/$/, "")}`]);
  skipOffline(context, installed);
  expect(await used("cloned", process.execPath)).toEqual(worked);
});

function installGlobally(name: string, what: readonly string[]): Promise<Ended> {
  const prefix = join(scratch.path, name);
  mkdirSync(prefix);
  return run("npm", ["install", "--global", "--prefix", prefix, ...quietly, ...what], prefix);
}

/** The results of a successful set, get and program run. */
const worked: readonly Ended[] = [
  { code: 0, output: "0\n" },
  { code: 0, output: "world" },
  // Once as JavaScript, and once compiled with the settings that `tsc --init` writes.
  // The compiler also checks the package's declarations, in a project without `@types/node`.
  { code: 0, output: expect.stringMatching(printed) as string },
  { code: 0, output: "" },
  { code: 0, output: expect.stringMatching(printed) as string },
  { code: 1, output: expect.stringMatching(readableTrace) as string },
];

/** Runs a platform, commands and a program in an empty directory, and returns their results. */
async function used(name: string, node: string): Promise<readonly Ended[]> {
  const modules = join(scratch.path, name, "lib/node_modules");
  const command = join(scratch.path, name, "bin/meridian");
  const project = join(scratch.path, `project-${await claimPorts("servers")}`);
  mkdirSync(join(project, "node_modules"), { recursive: true });
  symlinkSync(join(modules, "meridian"), join(project, "node_modules/meridian"));
  const port = await claimPorts("platform");
  const own = application.replace("us-west", "local").replace("7411", `${port + 1}`);
  writeFileSync(join(project, "package.json"), '{ "type": "module" }');
  writeFileSync(join(project, "plain.js"), own);
  writeFileSync(join(project, "typed.ts"), own);
  writeFileSync(join(project, "failing.js"), failing(port + 1));
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  await run(process.execPath, [compiler, "--init"], project);
  const flags = ["--profile", "small", "--headless", "--base-port", `${port}`];
  const platform = spawn(node, [command, "dev", ...flags, "--data", join(project, ".meridian")], {
    cwd: project,
    env: environment(node),
    stdio: ["ignore", "pipe", "inherit"],
  });
  try {
    await new EventLog(platform.stdout).next("ready", 20_000);
    const typed = (...args: readonly string[]) => run(node, [command, ...args], project);
    return [
      await typed("put", "/hello", "world"),
      await typed("get", "/hello"),
      await run(node, ["plain.js"], project),
      await run(process.execPath, [compiler, "-p", ".", "--skipLibCheck", "false"], project),
      await run(node, ["typed.js"], project),
      await run(node, ["failing.js"], project),
    ];
  } finally {
    platform.kill();
    await until("its end", 5_000, () => platform.exitCode ?? platform.signalCode ?? undefined);
  }
}

/** Skips the test if the registry is unreachable. Any other failure is ours. */
function skipOffline(context: TestContext, { code, output }: Ended): void {
  context.skip(code !== 0 && offline.test(output), "needs a registry, for the packages of others");
  expect(code === 0 ? "" : `exit code ${code}: ${output}`).toBe("");
}

/** An environment that puts the given Node first and keeps all state in the scratch directory. */
function environment(node: string): NodeJS.ProcessEnv {
  const clean = cleanEnvironment();
  const PATH = `${dirname(node)}:${clean["PATH"]}`;
  // A registry behind a proxy may use its own CA.
  const { NODE_EXTRA_CA_CERTS } = process.env;
  return { ...clean, PATH, NODE_EXTRA_CA_CERTS, XDG_CACHE_HOME: join(scratch.path, "cache") };
}

async function run(command: string, args: readonly string[], cwd: string): Promise<Ended> {
  const node = command === "npm" ? process.execPath : command;
  const child = spawn(command, args, {
    cwd,
    env: environment(node),
    stdio: ["ignore", "pipe", "pipe"],
  });
  const { code, stdout, stderr } = await untilEnd(child);
  return { code, output: code === 0 ? stdout : `${stdout}${stderr}` };
}
