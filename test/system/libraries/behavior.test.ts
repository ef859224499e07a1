/** What docs/libraries/behavior.md adds to the contract, for both libraries at one node. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import type { Meridian } from "@meridian/client";
import { decodeToken, encodeToken } from "@meridian/client/rules";
import { afterAll, beforeAll, expect, test } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { meridianOk, root } from "../support/program.ts";
import { Proxies } from "../support/proxy.ts";
import { Scratch } from "../support/scratch.ts";
import { buildDrivers, Driver, type Language, languages } from "./driver.ts";

let scratch: Scratch;
let cluster: Cluster;
let sdk: Meridian;
let commands: Awaited<ReturnType<typeof buildDrivers>>;
let paths = 0;

beforeAll(async () => {
  scratch = new Scratch("library-contract");
  [cluster, commands] = await Promise.all([Cluster.start(scratch, 1), buildDrivers(scratch)]);
  sdk = await cluster.client();
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await scratch[Symbol.asyncDispose]();
});

/** A client that is connected through a proxy. With `hasSpare`, the node is a second endpoint. */
async function setUp(language: Language, { hasSpare = false, ...settings }: Settings = {}) {
  const [address, path] = [cluster.nodes[0]?.address ?? "", `/regions/local/${(paths += 1)}`];
  let look: ((chunk: Buffer) => void) | undefined;
  const line = await Proxies.before([address], () => ({
    fromClient: (chunk) => look?.(chunk),
    fromServer: (chunk, pass) => (pass(chunk), true),
  }));
  const app = new Driver(commands[language]);
  const data = [line.addressOf(address), ...(hasSpare ? [address] : [])].join(",");
  // By default, no session expires within a test.
  await app.ok("connect", { data, sessionMs: 120_000, ...settings });
  await app.ok("exists", { path });
  /** Withholds all answers from the request with the text on, and resolves when that passes. */
  const deafFrom = (text: string) =>
    new Promise<void>((resolve) => {
      look = (chunk) => {
        if (!chunk.includes(text)) return;
        look = undefined;
        resolve(line.stall("answers"));
      };
    });
  const queue = async () => (await sdk.get(path)).stat.numChildren;
  const queued = (count: number) =>
    until(`a queue of ${count}`, 5_000, async () => (await queue()) === count || undefined);
  const end = (): Promise<void> => {
    app[Symbol.dispose]();
    return line[Symbol.asyncDispose]();
  };
  return { app, line, path, deafFrom, queued, [Symbol.asyncDispose]: end };
}

interface Settings {
  readonly hasSpare?: boolean;
  readonly ms?: number;
  readonly sessionMs?: number;
}

test.concurrent.for(languages)("%s: locks leave a node that hangs", async (language) => {
  await using scene = await setUp(language, { hasSpare: true, sessionMs: 10_000 });
  const { app, line, path, queued } = scene;
  await app.ok("lock", { path: `${path}-kept`, name: "kept" });
  const held = await sdk.lock(path).acquire();
  const locking = app.ok("lock", { path });
  await queued(2);
  line.stall("both");
  await held.release();
  await Promise.all([locking, sleep(10_000)]);
  expect(await app.code("release", { name: "kept" })).toBe("");
});

test.concurrent.for(languages)("%s: a holder's news follows its renewals", async (language) => {
  const sessionMs = 10_000;
  await using scene = await setUp(language, { hasSpare: true, sessionMs });
  const { app, line, path } = scene;
  await app.ok("lock", { path });
  line.stall("both");
  await sdk.delete(path, { recursive: true });
  await expect(Promise.race([app.ok("lost"), sleep(sessionMs)])).rejects.toThrow("was deleted");
});

test.concurrent.for(languages)("%s: receipts and error codes", async (language) => {
  await using scene = await setUp(language);
  const { app, path } = scene;
  expect(await app.code("get", { path })).toBe("NO_NODE");
  await app.ok("create", { path, data: "one" });
  expect(await app.ok("get", { path })).toEqual(["one", true, "local-1"]);
  expect(await app.ok("get", { path, level: "regional" })).toEqual(["one", false, "local-1"]);
  expect(await app.code("create", { path })).toBe("NODE_EXISTS");
  expect(await app.code("set", { path, version: 7 })).toBe("BAD_VERSION");
  expect(await app.code("lock", { path: "relative" })).toBe("BAD_PATH");
  expect(await app.code("lock", { path: "/regions" })).toBe("BAD_ARGUMENTS");
  expect(await app.ok("exists", { path })).toBe(true);
  await app.ok("delete", { path, version: 0 });
  expect(await app.ok("exists", { path })).toBe(false);
  expect(await app.code("connect", { data: "" })).toBe("BAD_ARGUMENTS");
});

test.concurrent.for(languages)("%s: large values and lists are whole", async (language) => {
  await using scene = await setUp(language);
  const { app, path } = scene;
  const data = "x".repeat(1 << 20);
  await app.ok("watch", { path });
  await app.ok("create", { path, data });
  expect((await app.ok<string[]>("get", { path }))[0]?.length).toBe(data.length);
  expect((await app.ok<number[]>("next"))[1]).toBe(data.length);
  for (const times of [2, 9]) {
    expect(await app.code("set", { path, data: data.repeat(times) })).toBe("TOO_LARGE");
  }
  const names = Array.from({ length: 10_500 }, (_, at) => String(100_000 + at));
  await sdk.create(`${path}-list`);
  for (let at = 0; at < names.length; at += 500) {
    const part = names.slice(at, at + 500);
    await sdk.multi(part.map((name) => ({ kind: "create", path: `${path}-list/${name}` })));
  }
  expect(await app.ok("children", { path: `${path}-list` })).toEqual(names);
});

test.concurrent.for(languages)("%s: tokens merge, and travel with calls", async (language) => {
  await using scene = await setUp(language);
  const { app, path } = scene;
  const [own] = decodeToken(await app.ok("create", { path }));
  const far = (incarnation: number, index: number) => ({ cluster: "far", incarnation, index });
  let token = "";
  for (const position of [far(1, 2 ** 52), far(2, 300), far(2, 5), far(1, 900)]) {
    token = await app.ok("observe", { token: encodeToken([position]) });
  }
  expect(decodeToken(token)).toEqual([far(2, 300), own]);
  expect(decodeToken(await app.ok("create", { path: `${path}/a` }))[0]).toEqual(far(2, 300));
  expect(await app.code("observe", { token: token.slice(0, 4) })).toBe("BAD_ARGUMENTS");
});

test.concurrent.for(languages)("%s: only a write that was sent is in doubt", async (language) => {
  await using scene = await setUp(language, { ms: 3_000 });
  const { app, line, path, deafFrom } = scene;
  await app.ok("watch", { path: `${path}-quiet` });
  const adding = Promise.all([deafFrom(path), app.code("add", { path })]);
  await until("the addition", 5_000, async () => (await sdk.counter(path).get()) || undefined);
  // The later attempts are not sent, which must not hide the first.
  line.dark = true;
  const watching = app.code("next");
  expect((await adding)[1]).toBe("UNKNOWN");
  expect([await app.code("add", { path }), await watching]).toEqual(["UNAVAILABLE", "UNAVAILABLE"]);
  expect(await sdk.counter(path).get()).toBe(1);
});

test.concurrent.for(languages)("%s: a wait that ends leaves nothing", async (language) => {
  await using scene = await setUp(language, { hasSpare: true });
  const { app, path, deafFrom, queued } = scene;
  const held = await sdk.lock(path).acquire();
  expect(await app.code("lock", { path, ms: 2_000 })).toBe("LOCKED");
  await queued(1);
  await held.release();
  const locking = Promise.all([deafFrom("unheard"), app.code("lock", { path, data: "unheard" })]);
  await queued(1);
  await app.ok("cancel");
  expect((await locking)[1]).toBe("CLOSED");
  await queued(0);
});

test.concurrent.for(languages)("%s: a waiter waits through an outage", async (language) => {
  await using scene = await setUp(language, { ms: 1_000, sessionMs: 2_000 });
  const { app, line, path, queued } = scene;
  const held = await sdk.lock(path).acquire();
  const locking = app.code("lock", { path });
  await queued(2);
  line.dark = true;
  await queued(1);
  await held.release();
  await sleep(4_000);
  line.dark = false;
  expect(await locking).toBe("");
});

test.concurrent.for(languages)("%s: a waiter outlasts its lock's deletion", async (language) => {
  await using scene = await setUp(language);
  const { app, path, queued } = scene;
  const held = await sdk.lock(path).acquire();
  const locking = app.code("lock", { path });
  await queued(2);
  await sdk.delete(path, { recursive: true });
  expect(await locking).toBe("");
  await held.release();
});

test.concurrent.for(languages)("%s: expiry counts from the request", async (language) => {
  await using scene = await setUp(language, { sessionMs: 3_000 });
  const { app, line, path, deafFrom } = scene;
  const [sent, opened] = [deafFrom(path), app.ok("session", { path })];
  await sent;
  const expiry = sleep(2_750);
  await sleep(700);
  line.stall("requests");
  await Promise.all([opened, expiry]);
  expect(await app.code("ensure")).toBe("SESSION_EXPIRED");
});

test.concurrent.for(languages)("%s: a deleted node and a suspend are losses", async (language) => {
  await using scene = await setUp(language);
  const { app, line, path } = scene;
  await app.ok("lock", { path });
  const [name] = await app.ok<string[]>("children", { path });
  await sdk.delete(`${path}/${name}`);
  expect(await app.code("lost")).toBe("SESSION_EXPIRED");
  expect(await app.code("release")).toBe("SESSION_EXPIRED");
  await app.ok("lock", { path });
  line.stall("both");
  await app.ok("suspend");
  expect(await app.code("ensure")).toBe("SESSION_EXPIRED");
});

test.concurrent.for(languages)("%s: closing releases and ends everything", async (language) => {
  await using scene = await setUp(language);
  const { app, path, queued } = scene;
  await app.ok("lock", { path, name: "held" });
  await app.ok("session", { path, name: "session" });
  await app.ok("ephemeral", { path: `${path}-own`, name: "session" });
  await app.ok("watch", { path: `${path}-quiet`, name: "watch" });
  const calls = [app.code("lock", { path }), app.code("next", { name: "watch" })];
  await queued(2);
  await app.ok("close");
  calls.push(app.code("lost", { name: "held" }), app.code("add", { path }));
  expect(await Promise.all(calls)).toEqual(["CLOSED", "CLOSED", "CLOSED", "CLOSED"]);
  await queued(0);
  await expect(sdk.get(`${path}-own`)).rejects.toMatchObject({ code: "NO_NODE" });
  await app.ok("close");
});

test("certificates and bearer tokens admit a client", async () => {
  await using place = new Scratch("library-tls");
  const run = (line: string) => meridianOk(line.split(" "), { cwd: place.path });
  await run("certs init --platform shop --dir .");
  await run("certs issue local-1 --role node --region local --host 127.0.0.1 --dir .");
  await run("certs issue app --role client --dir .");
  const [token, authority] = [await run("token create ci"), join(place.path, "ca.pem")];
  const filesOf = (name: string) => {
    const stem = join(place.path, name);
    return { authority, certificate: `${stem}.pem`, key: `${stem}.key` };
  };
  const own = filesOf("app");
  const tls = {
    authority: readFileSync(authority),
    certificate: readFileSync(own.certificate),
    key: readFileSync(own.key),
  };
  const tokens = { secrets: join(place.path, "tokens.json") };
  await using secure = await Cluster.start(place, 1, { tls: filesOf("local-1"), tokens }, { tls });
  const [data, path] = [secure.nodes[0]?.address ?? "", "/regions/local/lock"];
  for (const language of languages) {
    using app = new Driver(commands[language]);
    for (const identity of [own, { authority, token }]) {
      await app.ok("connect", { data, ...identity });
      for (const op of ["watch", "lock", "release", "close"]) await app.ok(op, { path });
    }
    await app.ok("connect", { data, authority, token: "wrong" });
    expect(await app.code("add", { path })).toBe("UNAUTHENTICATED");
    expect(await app.code("connect", { data, token })).toBe("BAD_ARGUMENTS");
  }
});

test.for([
  ["a client goes on after Ctrl-C within its calls", "interrupts", "None"],
  ["idle holders keep their locks under gevent", "greenlets", "kept"],
  ["a forked child leaves its parent's lock and watch alone", "forks", "kept"],
  ["a child that is forked under gevent exits", "gevent-forks", "kept"],
  ["hundreds of waiters leave the interpreter time for renewals", "waiters", "200"],
])("python: %s", async ([, name, printed]) => {
  const library = join(root, "packages/python");
  const { stdout } = await promisify(execFile)(
    commands.python[0]!,
    [join(library, `test/${name}.py`), cluster.nodes[0]!.address, `/regions/local/${name}`],
    { env: { PYTHONPATH: join(library, "src") }, timeout: 60_000 },
  );
  expect(stdout).toBe(`${printed}\n`);
});
