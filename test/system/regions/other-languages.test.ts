/** The programs of docs/other-languages.md, built and run by the commands of that page. */
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { spawn } from "node:child_process";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import grpc from "@grpc/grpc-js";
import { connect, type Meridian } from "@meridian/client";
import {
  encodeStatusDetails,
  MeridianError,
  OpenSessionResponse,
  STATUS_DETAILS_KEY,
} from "@meridian/wire";
import { expect, test, type TestContext } from "vitest";

import { examplesOf, sectionOf } from "../reference/entries.ts";
import { Server } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { succeeds } from "../support/installed.ts";
import { cleanEnvironment, meridianOk, root } from "../support/program.ts";
import { holdsPrint } from "../reference/prints.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";

const page = readFileSync(join(root, "docs/other-languages.md"), "utf8");
const languages = ["Go", "Java", "Python"];
const names = languages.map((language) => language.toLowerCase());
const [config, lock, counter] = ["config", "lock", "turns"].map(
  (name) => `/global/example/${name}`,
) as [string, string, string];
/** The regions, with their groups in the global tier. The programs run in the second. */
const groups = { a: "primary", b: "secondary", c: "witness" };
const waitMs = 120_000;

test("the programs share a lock with the SDK while regions are lost", async (context) => {
  const hasTools = succeeds("go", "version") && succeeds("mvn", "-v");
  context.skip(!hasTools, "needs Go and Maven: apt-get install golang-go maven");
  await using scratch = new Scratch("other-languages");
  const port = await claimPorts("servers");
  const endpoints = [1, 0, 2].map((place) => `127.0.0.1:${port + place}`);
  const environment = {
    ...cleanEnvironment(),
    PROTOS: join(root, "protos"),
    MERIDIAN_ENDPOINTS: endpoints.join(","),
  };
  // All append to one file, so the order of its lines is the order of events.
  const log = join(scratch.path, "events");
  writeFileSync(log, "");
  const linesOf = (): readonly string[] => readFileSync(log, "utf8").split("\n");
  const run = runner(context, scratch, environment);
  const starts = await Promise.all(languages.map((language) => build(language, scratch, run)));
  for (const [place, start] of starts.entries())
    await expectFinalRefusals(start, run, port + 6 + place);

  await using platform = startPlatform(scratch, port);
  const configure = async (heading: string): Promise<void> => {
    const [, ...words] = examplesOf(sectionOf(page, heading))[0]?.line.split(" ") ?? [];
    await until(heading, waitMs, () => meridianOk(words, { environment }));
  };
  await configure("Prepare");
  await using client = await connect({ region: "b", endpoints, sessionTimeoutMs: 30_000 });
  const failures: string[] = [];
  const programs = starts.map(async ({ name, line }) => {
    const end = await run(name, `${line} >> '${log}'`);
    if (end !== "ok") failures.push(end);
  });
  const stop = new AbortController();
  context.onTestFinished(() => stop.abort());
  const own = contend(client, log, stop.signal).catch((error) => void failures.push(`${error}`));
  const goOn = async (value: string): Promise<void> => {
    const from = linesOf().length - 1;
    const wanted = [...names.map((name) => `${name} counted`), "sdk releases"];
    await until(`turns and the configuration "${value}"`, waitMs, async () => {
      const lines = linesOf();
      const hasTurns = wanted.every((start) =>
        lines.slice(from).some((it) => it.startsWith(start)),
      );
      const isKnown = names.every((name) => lines.includes(`${name} config ${value}`));
      return (hasTurns && isKnown) || failures.length > 0 || undefined;
    });
    expect(failures).toEqual([]);
  };
  await goOn("run");
  for (const region of ["a", "b"]) {
    const lost = platform.filter(({ name }) => name.startsWith(region));
    await Promise.all(lost.map((server) => server.stop("SIGKILL")));
    await until("a write", waitMs, () => setOnce(client, `without-${region}`));
    await goOn(`without-${region}`);
    for (const server of lost) server.start();
    for (const server of lost) {
      await until("a leader", waitMs, async () => (await server.status()).leader || undefined);
    }
  }
  await configure("Stop");
  stop.abort();
  await Promise.all([...programs, own]);

  expect(failures).toEqual([]);
  const shown = starts.flatMap((start) => start.shown);
  expect(shown.filter((line) => !holdsPrint(linesOf().join("\n"), line))).toEqual([]);
  expectOneHolder(linesOf());
  expectEachOnce(linesOf(), await client.counter(counter).get());
});

/** Runs a line in a program's folder. Resolves with "ok", or with the output of a failure. */
type Run = (name: string, line: string) => Promise<string>;

function runner(context: TestContext, scratch: Scratch, environment: NodeJS.ProcessEnv): Run {
  return (name: string, line: string): Promise<string> => {
    const options = { cwd: join(scratch.path, "deploy/examples", name), env: environment };
    const child = spawn("bash", ["-c", `exec ${line}`], options);
    context.onTestFinished(() => void child.kill("SIGKILL"));
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (text) => (output += text));
    return new Promise((resolve) => {
      child.on("error", (error) => resolve(String(error)));
      child.on("close", (code) => resolve(code === 0 ? "ok" : `${line}: ${output}`));
    });
  };
}

/** Runs all commands of a language but the last, which starts the program and is returned. */
async function build(language: string, scratch: Scratch, run: Run) {
  const name = language.toLowerCase();
  const libraries = ["packages/go/", "packages/python/"].filter((path) => basename(path) === name);
  for (const folder of [`deploy/examples/${name}`, ...libraries]) {
    cpSync(join(root, folder), join(scratch.path, folder), { recursive: true });
  }
  const examples = examplesOf(sectionOf(page, language));
  for (const { line } of examples.slice(0, -1)) expect(await run(name, line)).toBe("ok");
  return { name, line: "false", shown: [], ...examples.at(-1) };
}

/**
 * A program repeats RESOURCE_EXHAUSTED only if it stands for OVERLOADED. The one without a library
 * also ends by its own clock if its renewals get no answer.
 */
async function expectFinalRefusals(
  { name, line }: { readonly name: string; readonly line: string },
  run: Run,
  port: number,
): Promise<void> {
  const codes = ["OVERLOADED", "QUOTA_EXCEEDED", "TOO_LARGE"] as const;
  const open = [...codes];
  const server = new grpc.Server();
  const serve = (method: string, handler: grpc.handleUnaryCall<Buffer, Buffer>): void => {
    const same = (bytes: Buffer): Buffer => bytes;
    server.register(`/meridian.v1.${method}`, handler, same, same, "unary");
  };
  for (const method of ["Get", "Execute"]) serve(`Coordination/${method}`, () => undefined);
  for (const method of ["Lock", "KeepAlive"]) serve(`Recipes/${method}`, () => undefined);
  serve("Recipes/OpenSession", (_, done) => {
    const code = open.shift();
    if (code === undefined) return done(null, OpenSessionResponse.encode({ timeoutMs: 2_000 }));
    const metadata = new grpc.Metadata();
    metadata.set(STATUS_DETAILS_KEY, encodeStatusDetails(new MeridianError(code, code)));
    done({ code: grpc.status.RESOURCE_EXHAUSTED, details: code, metadata });
  });
  const address = `127.0.0.1:${port}`;
  await promisify(server.bindAsync.bind(server))(address, grpc.ServerCredentials.createInsecure());
  try {
    for (const code of [...codes.slice(1), ...(name === "java" ? ["the session is lost"] : [])]) {
      expect(await run(name, `env MERIDIAN_ENDPOINTS=${address} ${line}`)).toContain(code);
    }
  } finally {
    server.forceShutdown();
  }
}

/** Each turn counted once, and each program saw each configuration once. */
function expectEachOnce(lines: readonly string[], total: number): void {
  const counted = lines.flatMap((line) => /counted (\d+)/.exec(line)?.[1] ?? []).map(Number);
  expect(counted.toSorted((a, b) => a - b)).toEqual(counted.map((_, at) => at + 1));
  expect(total).toBe(counted.length);
  for (const name of names) {
    const values = lines.flatMap((line) => line.split(`${name} config `)[1] ?? []);
    // The command that stops the programs may have been repeated.
    expect(values.slice(0, 4)).toEqual(["run", "without-a", "without-b", "stop"]);
  }
}

/** Sets the configuration, unless an earlier attempt has. */
async function setOnce(client: Meridian, value: string): Promise<true> {
  const { text, stat } = await client.get(config);
  if (text !== value) await client.set(config, value, { version: stat.version });
  return true;
}

async function contend(client: Meridian, log: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const held = await client.lock(lock).acquire();
    appendFileSync(log, `sdk holds ${held.fencingToken}\n`);
    await sleep(50);
    appendFileSync(log, `sdk releases ${held.fencingToken}\n`);
    await until("a release", waitMs, () => held.release().then(() => true));
  }
}

function expectOneHolder(lines: readonly string[]): void {
  const turns = lines.filter((line) => / (holds|releases) /.test(line));
  const holds = turns.filter((line) => line.includes(" holds "));
  expect(turns).toEqual(holds.flatMap((line) => [line, line.replace("holds", "releases")]));
  const tokens = holds.map((line) => Number(line.split(" ")[2]));
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));
}

/** Starts three regions, each with a regional node and a member of the global tier. */
function startPlatform(scratch: Scratch, port: number): readonly Server[] & AsyncDisposable {
  const address = (offset: number): string => `127.0.0.1:${port + offset}`;
  const regional = Object.keys(groups).map((region, place) => {
    return { node: `${region}-1`, region, role: "regional-voter", address: address(place) };
  });
  const global = Object.entries(groups).map(([region, group], place) => {
    const role = group === "witness" ? "witness" : "global-voter";
    return { node: `${region}-global`, region, role, group, address: address(3 + place) };
  });
  const servers = [...global, ...regional].map((member) => {
    const { address: listen, ...own } = member;
    const settings = {
      ...own,
      listen,
      data: join(scratch.path, own.node),
      cluster: "group" in member ? global : [member],
      global,
      regions: Object.fromEntries(regional.map((each) => [each.region, [each]])),
      zones: [{ prefix: "/", consistency: "strict" }],
      limits: { reserveBytes: 0 },
    };
    return new Server(scratch, { name: own.node, address: listen }, JSON.stringify(settings));
  });
  for (const server of servers) server.start();
  const stop = async (): Promise<void> => {
    await Promise.all(servers.map((it) => it.stop()));
  };
  return Object.assign(servers, { [Symbol.asyncDispose]: stop });
}
