/** Searches every disk and log in other regions for marked data from a restricted zone. */
import { randomBytes, randomInt } from "node:crypto";
import { type Dirent, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import type { Meridian } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { errorCodeName } from "@meridian/wire";
import { expect, test } from "vitest";

import { until } from "../../support/condition.ts";
import { GenericClient } from "../generic-client.ts";
import { pythonWith, succeeds } from "../../support/installed.ts";
import { platform } from "./platform.ts";

const home = "eu-west";
/** Marks in names and values, for zones restricted from the start, later, and never. */
const [secret, late, plain] = ["canary-secret", "canary-late", "canary-plain"];

test("restricted data stays in its region, whatever happens to the others", async () => {
  await restrict("/patients", "--consistency", "regional", "--home", home);
  const [own, far] = [await platform().connect(home), await platform().connect("apac")];
  await own.create(`/regions/eu-west/${plain}`, plain);
  await write(own, "/patients", secret, 20);
  await platform().ok("chaos", "partition", "apac");
  await write(own, "/patients", `${secret}-cut`, 20);
  await platform().ok("chaos", "kill", "us-west");
  await write(own, "/patients", `${secret}-killed`, 20);
  await platform().ok("chaos", "heal");
  await platform().ok("chaos", "restart", "us-west");
  await platform().ok("chaos", "kill", home);
  await platform().ok("chaos", "restart", home);
  await platform().untilWhole(90_000);
  await write(far, "/patients", `${secret}-far`, 5);
  const { text, receipt } = await far.get(`/patients/${secret}-far-1`);
  expect([text, receipt.servedBy.region]).toEqual([`${secret}-far`, home]);
  await until("a mirror elsewhere has what may be there", 60_000, () => found(plain)[0]);
  expect(found(secret)).toEqual([]);
});

test("no way in takes restricted data elsewhere, whatever its client believes", async () => {
  const zone = { consistency: "regional", home, residency: [home, "eu-central"] } as const;
  const [stale, operator] = [await platform().connect("apac"), await platform().connect(home)];
  await stale.create("/global/stale-", "", { sequential: true });
  const closed = `/regions/apac/etcd/closed`;
  for (const prefix of ["/clinic", closed]) await operator.zones.put(prefix, zone);
  const mark = "canary-stale";
  const part = { create: { path: `/clinic/${mark}-multi`, data: Buffer.from(mark) } };
  // After a session is resumed, every node treats its writes as possible retries.
  for (const [cluster, address] of addressesOutside()) {
    const codes = await resumedWrites(address, [
      { create: { path: `/clinic/${mark}`, data: Buffer.from(mark) } },
      { multi: { operations: [{ check: { path: "/", version: -1 } }, part] } },
      { ...part, provisional: true },
    ]);
    expect([cluster, codes]).toEqual([cluster, ["MOVED", "MOVED", "MOVED"]]);
  }
  await stale.create(`/clinic/${mark}`, mark);
  for (const [, address] of addressesOutside()) {
    using generic = new GenericClient(address);
    const calls = [generic.set(`/clinic/${mark}`, mark), generic.get(`/clinic/${mark}`)];
    // A node that has not learned of the zone yet passes the call on, and must keep nothing of it.
    await Promise.allSettled(calls);
  }
  const { etcd, zookeeper } = platform().doorsOf("apac");
  succeeds("etcdctl", "--endpoints", etcd, "put", `/closed/${mark}-etcd`, mark);
  succeeds("etcdctl", "--endpoints", etcd, "del", "--prefix", `/closed/${mark}-etcd`);
  const kazoo = `from kazoo.client import KazooClient as K; k = K("${zookeeper}"); k.start(30)`;
  const python = pythonWith("kazoo");
  const create = `${kazoo}; k.create("/etcd/closed/${mark}", b"${mark}")`;
  expect(python === undefined || succeeds(python, "-c", create)).toBe(true);
  expect(found(mark).filter((file) => !file.includes("/eu-central"))).toEqual([]);
});

test("a late restriction removes what other regions had, from their disks as well", async () => {
  await platform().ok("zone", "put", "/wards", "--consistency", "regional", "--home", home);
  const own = await platform().connect(home);
  await write(own, "/wards", late, 20);
  await until("mirrors elsewhere have it", 60_000, () => found(late)[0]);
  await restrict("/wards");
  await until("it is gone elsewhere", 60_000, () => (found(late).length === 0 ? true : undefined));
  await until("no node says that it still has some", 60_000, async () => {
    const { nodes } = await platform().status();
    return nodes.every(({ residue }) => residue === false) ? true : undefined;
  });
  expect((await own.get(`/wards/${late}-1`)).text).toBe(late);
});

test("a zone that is closed refuses callers elsewhere with exit code 6", async () => {
  await platform().ok("zone", "put", "/patients", "--outside", "refused");
  await until("apac refuses", 60_000, async () => {
    const { code } = await platform().run("ls", "/patients", "--region", "apac");
    return code === 6 ? true : undefined;
  });
  expect(await platform().ok("ls", "/patients", "--region", home)).toContain(secret);
});

test("nothing that other regions say of themselves has restricted names or values", async () => {
  const copies = join(platform().data, "copies");
  const [ready] = platform().events.of("ready");
  const { dashboard, metrics } = ready as unknown as Addresses;
  const elsewhere = Object.entries(metrics).filter(([node]) => !node.startsWith(home));
  const pages = [...elsewhere.map(([, url]) => url), new URL("/api/view", dashboard)];
  const responses = await Promise.all(pages.map((url) => fetch(url)));
  expect(responses.filter(({ ok }) => !ok).map(({ url }) => url)).toEqual([]);
  const told = await Promise.all(responses.map((response) => response.text()));
  expect(told.at(-1)).toContain('"name":"apac"');
  for (const command of reports) {
    const { stdout, stderr } = await platform().run(...command, "--region", "apac");
    told.push(stdout, stderr);
  }
  expect(told.filter((text) => text.includes(secret))).toEqual([]);
  const { code } = await platform().run("backup", "create", "--to", copies, "--region", "apac");
  expect(code).toBe(8);
  expect(found(plain, copies).length).toBeGreaterThan(0);
  expect(found(secret, copies)).toEqual([]);
});

test.each([
  [["/patients", "--residency", "eu-wets"], "there is no region eu-wets"],
  [["/patients", "--residency", "apac"], "excludes the home, eu-west"],
  [["/global/eu", "--residency", "eu-west"], "the global tier also stores its log in"],
])("zone put %s is refused with the cause", async (flags, cause) => {
  const { code, stderr } = await platform().run("zone", "put", ...flags);
  expect([code, stderr]).toEqual([2, expect.stringContaining(cause)]);
});

/** Returns the addresses of one global voter and one apac voter. */
function addressesOutside(): readonly (readonly [string, string])[] {
  const { global, regional } = platform().endpoints;
  return [
    ["global", Object.values(global ?? {}).flat()[0] ?? ""],
    ["apac", regional?.["apac"]?.[0] ?? ""],
  ];
}

/** Opens a session, resumes it on another stream, and returns the result codes of `writes`. */
async function resumedWrites(address: string, writes: readonly object[]): Promise<string[]> {
  const channel = openChannel(address);
  const session = { sessionId: 1 + randomInt(2 ** 40), secret: randomBytes(16), timeoutMs: 10_000 };
  const codes: string[] = [];
  try {
    for (const create of [true, false]) {
      let isWelcome = false;
      const stream = channel.session({
        onFrame({ welcome, responses }) {
          isWelcome ||= welcome !== undefined;
          codes.push(...responses.map(({ error }) => (error ? errorCodeName(error.code) : "")));
        },
        onClose: () => undefined,
      });
      const requests = create
        ? []
        : writes.map((write, at) => ({ ...write, id: at + 1, sequence: at + 1 }));
      stream.send({
        hello: { knowsGroups: true, ...session, create, attachment: create ? 1 : 2 },
        requests,
      });
      await until(
        "answers",
        20_000,
        () => (isWelcome && codes.length === requests.length) || undefined,
      );
    }
    return codes;
  } finally {
    channel.close();
  }
}

async function restrict(zone: string, ...flags: readonly string[]): Promise<void> {
  await platform().ok("zone", "put", zone, ...flags, "--residency", home);
}

async function write(client: Meridian, zone: string, mark: string, count: number): Promise<void> {
  for (let number = 1; number <= count; number += 1) {
    await client.create(`${zone}/${mark}-${number}`, mark);
  }
}

/** Commands that a caller in another region can run, including some that fail. */
const reports: readonly (readonly string[])[] = [
  ["status", "-o", "json"],
  ["events", "-o", "json"],
  ["sessions", "-o", "json"],
  ["lag", "-o", "json"],
  ["audit", "-o", "json"],
  ["receipts", "-o", "json"],
  ["journal", "ls", "-o", "json"],
  ["ls", "/patients"],
  ["get", "/patients", "-o", "json"],
  ["ls", "/", "--recursive"],
];

/** The platform's HTTP endpoints, from its `ready` event. */
interface Addresses {
  readonly dashboard: string;
  readonly metrics: Readonly<Record<string, string>>;
}

/** Returns all files outside the home region that contain a mark, including data and logs. */
function found(mark: string, folder: string = platform().data): readonly string[] {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map(pathOf);
  return files.filter((file) => !file.includes(`/${home}`) && contentOf(file).includes(mark));
}

function pathOf({ parentPath, name }: Dirent): string {
  return join(parentPath, name);
}

/** Reads a file, which may have been deleted since it was listed. */
function contentOf(file: string): Buffer {
  try {
    const bytes = readFileSync(file);
    return file.endsWith(".gz") ? gunzipSync(bytes) : bytes;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return Buffer.alloc(0);
    throw error;
  }
}
