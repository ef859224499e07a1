/** What a call keeps when a node forwards it: its caller, its order, its token and its records. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { openChannel } from "@meridian/transport";
import { afterAll, beforeAll, expect, test } from "vitest";

import type { HistoryEvent } from "../../linearizability/history.ts";
import { judge } from "../../linearizability/judge.ts";
import { until } from "../support/condition.ts";
import { codeOf, GenericClient } from "./generic-client.ts";
import { Scratch } from "../support/scratch.ts";
import { TraceCollector } from "../support/trace-collector.ts";
import { SmallRegions } from "./small-regions.ts";

const regional = { consistency: "CONSISTENCY_REGIONAL" };
const strict = { consistency: "CONSISTENCY_STRICT" };
const collector = new TraceCollector();
let scratch: Scratch;
let platform: SmallRegions;
let a: GenericClient | undefined;
let b: GenericClient | undefined;

beforeAll(async () => {
  scratch = new Scratch("forwarding");
  const traced = { traces: { endpoint: await collector.listen(), sample: 1 } };
  platform = await SmallRegions.start(scratch, ["a", "b"], { a: traced, b: traced });
  [a, b] = ["a", "b"].map((region) => new GenericClient(platform.address(region)));
});

afterAll(async () => {
  for (const client of [a, b]) client?.[Symbol.dispose]();
  for (const part of [platform, collector, scratch]) await part[Symbol.asyncDispose]();
});

const at = (region: "a" | "b"): GenericClient => (region === "a" ? a : b)!;
const failure = (call: Promise<unknown>): Promise<string> => call.then(() => "", codeOf);
const create = (region: "a" | "b", path: string) =>
  at(region).call("Create", { create: { path, parents: true } });

test("a token makes any node show what its caller wrote, and passes to the SDK", async () => {
  const sdk = await platform.client("b");
  for (const path of ["/global/token", "/regions/a/token", "/shared/token"]) {
    await create("a", path);
    for (const text of ["1", "2", "3"]) {
      const { token } = await at("a").set(path, text);
      const { response, servedBy } = await at("b").get(path, { ...regional, token });
      expect(response.node?.data.toString()).toBe(text);
      expect(servedBy.cluster).toBe("b");
      expect((await sdk.get(path, { consistency: "regional", after: token })).text).toBe(text);
    }
  }
  expect(await failure(at("a").get("/global/token", { token: "no token" }))).toBe("BAD_ARGUMENTS");
});

test("a forgotten version is refused with the remedy", async () => {
  const set = { path: "/global/version" };
  await create("a", set.path);
  await at("a").call("Set", { set });
  await expect(at("a").call("Set", { set })).rejects.toThrow("set any_version");
  await expect(at("a").call("Delete", { delete: set })).rejects.toThrow("set any_version");
  const both = { set: { ...set, version: 1 }, anyVersion: true };
  expect(await failure(at("a").call("Set", both))).toBe("BAD_ARGUMENTS");
  await at("a").call("Delete", { delete: set, anyVersion: true });
});

test("a multi across clusters is refused", async () => {
  const operations = ["/global/multi", "/regions/a/multi"].map((path) => ({ create: { path } }));
  const call = at("b").call("Multi", { multi: { operations } });
  await expect(call).rejects.toThrow("must belong to one cluster");
});

test("a level that the protocol does not define is refused", async () => {
  const options = { consistency: 9 };
  expect(await failure(at("b").get("/shared", options))).toBe("UNSUPPORTED");
  const watch = at("b").watch("/shared", options);
  expect(await until("the watch ends", 30_000, () => watch.code)).toBe("UNSUPPORTED");
});

test("a strict watch reports the zones below its path, at any node", async () => {
  using global = new GenericClient(platform.address("global"));
  const watches = [at("a"), at("b"), global].map((client) => client.watch("/", strict));
  await until("all run", 30_000, () => watches.every(({ token }) => token !== "") || undefined);
  const zones = ["/global", "/regions/a", "/regions/b", "/shared"];
  for (const zone of zones) {
    const node = { path: `${zone}/below`, data: Buffer.from(zone), parents: true };
    await at("b").call("Create", { create: node });
  }
  for (const watch of watches) {
    const isWhole = (): boolean => zones.every((zone) => watch.values.includes(zone));
    expect(await until("it reports", 30_000, () => watch.code ?? (isWhole() || undefined))).toBe(
      true,
    );
    watch.cancel();
  }
});

test("a watch at the global tier resumes in a region that gets a zone below it", async () => {
  using global = new GenericClient(platform.address("global"));
  await create("a", "/global/above");
  const watches = [at("b"), global].map((client) => client.watch("/global/above", strict));
  await until("both run", 30_000, () => watches.every(({ token }) => token !== "") || undefined);
  const { zones } = await platform.client("a");
  await zones.put("/global/above/own", { consistency: "regional", home: "a" });
  await until("a owns it", 30_000, () => at("a").set("/global/above/own", "unseen"));
  for (const watch of watches) {
    expect(await until("the watch ends", 30_000, () => watch.code)).toBe("REGION_UNAVAILABLE");
    const resumed = at("b").watch("/global/above", { ...strict, token: watch.token });
    const told = () => resumed.code ?? resumed.values.find((value) => value === "unseen");
    expect(await until("it resumes", 30_000, told)).toBe("unseen");
    resumed.cancel();
  }
});

test.each([regional, strict])("a watch with %j goes on after the largest value", async (level) => {
  const path = `/global/${level.consistency}`;
  const { token } = await create("a", path);
  const watch = at("b").watch(path, { ...level, token });
  for (const [place, text] of ["x".repeat(1.5 * 2 ** 20), "small"].entries()) {
    await at("a").set(path, text);
    await until("the watch reports", 30_000, () => watch.values[place] ?? watch.code);
    expect(watch.code).toBeUndefined();
  }
  watch.cancel();
});

test("watches beyond a connection's streams are served, and resume without a gap", async () => {
  const path = "/home/watched";
  await (await platform.client("a")).zones.put("/home", { home: "a", replicate: "none" });
  const { token } = await until("b knows the zone", 30_000, () => create("b", path));
  await at("b").set(path, "1");
  using second = new GenericClient(platform.address("b"));
  const watches = [at("b"), second].flatMap((client) => {
    return Array.from({ length: 600 }, () => client.watch(path, { token }));
  });
  await until("all have caught up", 60_000, () => watches.every((it) => it.values[0]) || undefined);
  await at("b").set(path, "2");
  await until("all have both", 60_000, () => watches.every((it) => it.values[1]) || undefined);
  expect(new Set(watches.map(({ values }) => values.join()))).toEqual(new Set(["1,2"]));
  const [watch] = watches;
  for (const other of watches.slice(1)) other.cancel();

  platform.server("a").signal("SIGSTOP");
  const code = await until("the watch ends", 60_000, () => watch?.code);
  platform.server("a").signal("SIGCONT");
  expect(code).toBe("REGION_UNAVAILABLE");
  await until("a writes again", 60_000, () => at("a").set(path, "3"));
  const resumed = await until("the watch resumes", 60_000, async () => {
    const next = at("b").watch(path, { token: watch?.token });
    await until("it reports", 30_000, () => next.values[0] ?? next.code);
    return next.code === undefined ? next : undefined;
  });
  expect(resumed.values[0]).toBe("3");
  resumed.cancel();
});

test("forwarded calls are linearizable through a frozen and a killed owner", async () => {
  const path = "/global/register";
  await create("a", path);
  const history: HistoryEvent[] = [];
  let [isOver, count, done] = [false, 0, 0];
  const work = async (region: "a" | "b"): Promise<void> => {
    while (!isOver) {
      const process = (count += 1);
      const [f, value] = process % 2 === 0 ? ["write", String(process)] : ["read", null];
      history.push({ process, type: "invoke", f, value });
      try {
        const client = at(region);
        const call =
          value === null ? client.get(path, strict, 4_000) : client.set(path, value, {}, 4_000);
        const read = (await call).response.node?.data.toString();
        history.push({ process, type: "ok", f, value: value ?? read });
        done += 1;
      } catch (error) {
        history.push({
          process,
          type: codeOf(error).endsWith("_UNAVAILABLE") ? "fail" : "info",
          f,
        });
      }
      await sleep(20);
    }
  };
  const workers = (["a", "a", "b", "b"] as const).map(work);
  const ended = () => [...platform.servers.values()].filter(({ exit }) => exit !== undefined);
  const goesOn = async (from = done): Promise<void> => {
    await until("calls succeed", 60_000, () => done > from + 40 || ended()[0]);
    expect(ended().map(({ name, exit, output }) => `${name}: ${exit}\n${output}`)).toEqual([]);
  };
  const owner = platform.server("global");
  try {
    await goesOn();
    owner.signal("SIGSTOP");
    await sleep(6_000);
    owner.signal("SIGCONT");
    await goesOn();
    await owner.stop("SIGKILL");
    await sleep(1_000);
    owner.start();
    await goesOn();
  } finally {
    isOver = true;
    await Promise.all(workers);
  }
  expect(judge(history, "register", { initial: "" })).toMatchObject({ verdict: "linearizable" });
});

test("restricted data does not pass through a node outside its regions", async () => {
  const sdk = await platform.client("a");
  await sdk.zones.put("/patients", { home: "a", residency: ["a"] });
  await sdk.create("/patients/1", "CANARY");
  const refusal = await until("b knows the zone", 30_000, async () => {
    const error = await at("b")
      .get("/patients/1")
      .then(
        () => undefined,
        (it: Error) => it,
      );
    return error && codeOf(error) === "MOVED" ? error : undefined;
  });
  expect(refusal.message).toContain(platform.address("a"));
  expect(await failure(at("b").set("/patients/1", "CANARY"))).toBe("MOVED");
  expect(await failure(at("b").get("/patients/1", { consistency: "CONSISTENCY_QUORUM" }))).toBe(
    "MOVED",
  );
  const watch = at("b").watch("/patients/1");
  expect(await until("the watch ends", 30_000, () => watch.code)).toBe("MOVED");
  const above = at("b").watch("/", strict);
  await until("the watch runs", 30_000, () => above.token || undefined);
  await sdk.set("/patients/1", "CANARY");
  expect(await until("the watch ends", 30_000, () => above.code)).toBe("MOVED");
  expect(above.values).not.toContain("CANARY");
  await sdk.zones.put("/patients", { outside: "refused" });
  await until("a refuses callers elsewhere", 30_000, async () => {
    return (
      (await failure(at("a").get("/patients/1", { region: "b" }))) === "RESIDENCY_DENIED" ||
      undefined
    );
  });
  expect(await failure(at("a").get("/patients/1", { region: "a" }))).toBe("");
});

test("plain calls and the command read the roots of other zones, or name them", async () => {
  const [sdk, path] = [await platform.client("b"), "/global/listed"];
  const zone = { consistency: "regional", home: "b" } as const;
  await sdk.zones.put(`${path}/closed`, { ...zone, residency: ["b"], outside: "refused" });
  await sdk.zones.put(`${path}/open`, zone);
  await sdk.set(`${path}/open`, "own");
  await at("a").get(path, { ...regional, token: (await at("a").get(path)).token });
  const { response } = await at("a").call("Children", { children: { path, withData: true } });
  const children = [
    { path: "closed", stat: null, withheld: "ERROR_CODE_RESIDENCY_DENIED" },
    { data: Buffer.from("own"), stat: { version: 1 }, withheld: "ERROR_CODE_UNSPECIFIED" },
  ];
  expect(response).toMatchObject({ children: { children } });
  const list = await platform.run("ls", path, "--with-data");
  expect(list.stdout).toContain('open "own"');
  expect(list.stderr).toContain("cannot read closed: RESIDENCY_DENIED");
  expect(list.code).toBe(8);
  const stream = await platform.run("changes", "--prefix", path, "--from", "start", "--once");
  expect(stream.stderr).toContain(`the stream omits ${path}/closed`);
});

test("a forwarded call is not forwarded again", async () => {
  const channel = openChannel(platform.address("b"));
  const { response } = await channel.forward({
    request: { set: { path: "/global", version: -1 } },
  });
  channel.close();
  expect(response?.error).toMatchObject({ hint: "global" });
});

test("a forwarded call has its caller's rights, and is recorded once", async () => {
  const [open, closed] = ["/regions/a/open", "/regions/a/closed"];
  for (const path of [open, closed]) await create("a", path);
  const rules = {
    version: 1,
    roles: { users: [{ prefix: open, verbs: ["read", "write"] }] },
    bindings: [{ role: "users", to: ["anyone"] }],
    audit: ["/regions/a"],
  };
  // Without certificates a caller can pose as a node, which no rule binds.
  const channel = openChannel(platform.address("global"));
  const data = Buffer.from(JSON.stringify(rules));
  await channel.execute({ create: { path: "/meridian/access", data }, ownWork: true });
  channel.close();
  for (const region of ["a", "b"] as const) {
    await until(`${region} has the rules`, 30_000, async () => {
      return (await failure(at(region).get("/shared"))) === "PERMISSION_DENIED" || undefined;
    });
  }
  const before = await setsCounted();
  const sinceMs = Date.now() - 1;
  expect(await failure(at("b").set(open, "v"))).toBe("");
  expect(await failure(at("b").set(closed, "v"))).toBe("PERMISSION_DENIED");
  expect(await failure(at("b").get(closed, strict))).toBe("PERMISSION_DENIED");
  const watch = at("b").watch(closed, strict);
  expect(await until("the watch ends", 30_000, () => watch.code)).toBe("PERMISSION_DENIED");

  expect(await setsCounted()).toEqual([before[0], (before[1] ?? 0) + 2]);
  await until("the audit has all", 10_000, () => audited().length >= 4 || undefined);
  expect(audited()).toEqual([
    `a: set ${open} done`,
    `a: set ${closed} refused`,
    `a: watch ${closed} refused`,
    `b: get ${closed} refused`,
  ]);
  const sets = () =>
    collector.spans.filter(({ name, startMs }) => name === "set" && startMs >= sinceMs);
  await until("the owner's steps are in the caller's trace", 30_000, () => {
    const ids = sets().map(({ spanId }) => spanId);
    const steps = collector.spans.filter(({ parentSpanId = "" }) => ids.includes(parentSpanId));
    return (ids.length >= 2 && steps.some(({ name }) => name === "apply")) || undefined;
  });
  expect(sets()).toHaveLength(2);
});

/** The number of `set` operations that regions a and b have counted. */
function setsCounted(): Promise<readonly number[]> {
  return Promise.all(
    ["a", "b"].map(async (region) => {
      const page = await (
        await fetch(`http://${platform.address(region, "metrics")}/metrics`)
      ).text();
      return Number(/^meridian_operations_total\{operation="set"\} (\d+)/m.exec(page)?.[1] ?? 0);
    }),
  );
}

function audited(): readonly string[] {
  return ["a", "b"].flatMap((region) => {
    const text = readFileSync(join(platform.server(region).data, "audit.jsonl"), "utf8");
    return text
      .split("\n")
      .filter((line) => line.includes('"/regions/a/'))
      .map((line) => JSON.parse(line) as Record<string, string>)
      .map(({ action, path, decision }) => `${region}: ${action} ${path} ${decision}`);
  });
}
