/** Checks that the data of version 1 opens whole. That release's servers and client wrote it. */
import { execFileSync, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { afterAll, beforeAll, expect, test } from "vitest";

import { until } from "../system/support/condition.ts";
import { cleanEnvironment, meridianOk, program } from "../system/support/program.ts";
import { claimPorts, Scratch } from "../system/support/scratch.ts";
import { readEverything, type StoredNode } from "./contents.ts";
import { expectFinalized, identityPath, untilIdentified, withIdentity } from "./finalized.ts";
import { endpointsOf, writeConfigs } from "./nodes.ts";
import { Rebuilds } from "./rebuilds.ts";

/** What `write-fixture.ts` recorded. */
interface Contents {
  /** The writer's final causal token. */
  readonly token: string;
  /** Token of a watch that began before the last three writes. */
  readonly watchToken: string;
  readonly nodes: Readonly<Record<string, readonly StoredNode[]>>;
  readonly sessions: { readonly sessions: readonly { readonly session: number }[] };
  readonly quotas: object;
  readonly zones: object;
}

const fixture = join(import.meta.dirname, "fixtures/8d1e7d4.tar.gz");
const home = "/regions/us-west";

let scratch: Scratch;
let contents: Contents;
let environment: Record<string, string>;
let west: sdk.Meridian;
let east: sdk.Meridian;
let rebuilds: Rebuilds;

beforeAll(async () => {
  scratch = new Scratch("compatibility");
  execFileSync("tar", ["-xzf", fixture, "-C", scratch.path]);
  contents = JSON.parse(readFileSync(join(scratch.path, "contents.json"), "utf8")) as Contents;
  rebuilds = new Rebuilds(scratch.path);
  const basePort = await claimPorts("servers");
  spawn(process.execPath, [program, ...writeConfigs(scratch.path, basePort)], {
    env: cleanEnvironment(),
    stdio: ["ignore", "ignore", "inherit"],
  });
  const endpoints = endpointsOf("us-west", basePort);
  environment = { MERIDIAN_ENDPOINTS: endpoints.join(","), MERIDIAN_REGION: "us-west" };
  const connectTo = (region: string) =>
    until(`a node in ${region}`, 20_000, () =>
      sdk.connect({ region, endpoints: endpointsOf(region, basePort) }),
    );
  west = await connectTo("us-west");
  east = await connectTo("eu-west");
  // Mirrors need time to catch up after startup.
  await until("reads of all that the writer saw", 20_000, async () => {
    const read = { after: contents.token, consistency: "regional" } as const;
    await Promise.all(
      [west, east].flatMap((client) => [client.get("/global", read), client.get(home, read)]),
    );
    return true;
  });
  await untilIdentified([west, east]);
});

afterAll(async () => {
  rebuilds.close();
  await Promise.allSettled([west.close(), east.close()]);
  await scratch[Symbol.asyncDispose]();
});

/** Paths where the fixture has nodes with a one-hour lifetime, which have since expired. */
const passing = ["mails/writers", "program", "commands"].map((name) => `${home}/${name}`);

function isLasting({ path }: { readonly path: string }): boolean {
  return !passing.some((prefix) => path === prefix || path.startsWith(`${prefix}/`));
}

test("every cluster finalizes by itself, from its nodes' own files", async () => {
  const env = { ...cleanEnvironment(), ...environment };
  await expectFinalized({
    spawn: (line) =>
      spawn(process.execPath, [program, ...line.split(" ")], {
        env,
        stdio: ["ignore", "pipe", "pipe"],
      }),
  });
  expect(rebuilds.nodes).toEqual([]);
});

test("every node is there with its data and its Stat, in both regions", async () => {
  for (const [region, client] of Object.entries({ "us-west": west, "eu-west": east })) {
    const read = (await readEverything(client)).filter(isLasting);
    const found = new Map(read.map((node) => [node.path, node]));
    const stored = (contents.nodes[region] ?? []).filter(isLasting);
    expect(stored.length).toBeGreaterThan(500);
    for (const node of stored) {
      const stat = node.path === "/meridian" ? withIdentity(node.stat) : node.stat;
      expect(found.get(node.path)).toMatchObject({ ...node, stat });
    }
    expect(found.delete(identityPath)).toBe(true);
    expect(found.size).toBe(stored.length);
  }
});

test("zones and quotas hold", async () => {
  const ask = async (...args: readonly string[]): Promise<unknown> =>
    JSON.parse(await meridianOk([...args, "-o", "json"], { environment }));
  expect(await ask("zones")).toMatchObject(contents.zones);
  expect(await ask("quota", "ls")).toMatchObject(contents.quotas);
});

test("a watch goes on from a token of then", async () => {
  const events: string[] = [];
  for await (const event of west.watch(home, { recursive: true, from: contents.watchToken })) {
    events.push(`${event.kind} ${event.path}`);
    if (event.path === `${home}/last-z`) break;
  }
  expect(events).toEqual(["x", "y", "z"].map((name) => `created ${home}/last-${name}`));
});

test("sessions live on, and take what they held with them when they end", async () => {
  const { sessions } = JSON.parse(
    await meridianOk(["sessions", "--region", "us-west", "-o", "json"], { environment }),
  ) as Contents["sessions"];
  const ids = sessions.map(({ session }) => session);
  for (const { session } of contents.sessions.sessions) {
    expect(ids).toContain(session);
    await meridianOk(["sessions", "end", String(session)], { environment });
  }
  expect(await west.exists(`${home}/ephemeral`)).toMatchObject({ exists: false });
  await using lock = await west.lock(`${home}/lock`).acquire();
  expect(lock.isHeld).toBe(true);
});

test("recipes go on with what they stored", async () => {
  expect(await west.counter(`${home}/count`).increment()).toBe(42);
  expect(await east.counter("/shared/likes").get()).toBe(5);
  const mail = await west.queue(`${home}/mails`).take();
  expect(mail.text).toBe("to: ada");
  const job = await west.create(`${home}/jobs/job-`, "", { sequential: true });
  expect(job.path).toBe(`${home}/jobs/job-0000000003`);
});
