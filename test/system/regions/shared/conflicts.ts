/** Two partitioned regions write the same nodes, under every conflict policy. */
import type { Meridian, Written, ZoneChange } from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { beforeAll, expect, test } from "vitest";

import { until } from "../../support/condition.ts";
import { printFigure, timed } from "../../support/figures.ts";
import { platform } from "./platform.ts";

const cutOff = "apac";
const other = "eu-west";
const witness = "us-west";
/** How long to wait for convergence on an idle machine. */
const convergedMs = 10_000;

/** What each side writes under a policy, and what all regions show in the end. */
const policies: Readonly<
  Record<string, ZoneChange & { values: readonly [string, string]; shown: string }>
> = {
  lww: { conflict: "lww", values: ["early", "late"], shown: "late" },
  fww: { conflict: "fww", values: ["early", "late"], shown: "early" },
  "region-priority": {
    conflict: "region-priority",
    priority: [cutOff, other],
    values: ["important", "late"],
    shown: "important",
  },
  siblings: { conflict: "siblings", values: ["early", "late"], shown: "late" },
  application: { conflict: "application", values: ["early", "late"], shown: "late" },
  counter: { conflict: "counter", values: ["3", "4"], shown: "7" },
  set: { conflict: "set", values: ['["a"]', '["b"]'], shown: '["a","b"]' },
  map: {
    conflict: "map",
    values: ['{"a":1,"c":1}', '{"b":2,"c":2}'],
    shown: '{"a":1,"b":2,"c":2}',
  },
};

/** How each side changes a strict value during the partition, and the final value. */
const late: Readonly<
  Record<string, readonly [before: string, inside: string, outside: string, shown: string]>
> = {
  lww: ["before", "early", "late", "late"],
  counter: ["10", "13", "14", "17"],
  set: ['["x"]', '["a","x"]', '["b","x"]', '["a","b","x"]'],
  map: ['{"x":1}', '{"a":1,"x":2}', '{"b":1,"x":3}', '{"a":1,"b":1,"x":3}'],
};

const regional = { consistency: "regional" } as const;
let clients: readonly Meridian[] = [];

beforeAll(async () => {
  clients = await Promise.all([cutOff, other, witness].map((region) => platform().connect(region)));
  const [, , client] = clients;
  for (const [name, { values: _, shown: __, ...change }] of Object.entries(policies)) {
    await client?.zones.put(`/${name}`, { consistency: "eventual", ...change });
  }
  for (const [name, [before]] of Object.entries(late)) {
    const conflict = name as keyof typeof late & ZoneChange["conflict"];
    const zone = { consistency: "strict", degraded: "provisional", conflict } as const;
    await client?.zones.put(`/late-${name}`, zone);
    await client?.create(`/late-${name}/key`, before);
  }
  for (const region of clients) {
    await until("all regions know the zones", 20_000, () => region.get("/late-map/key", regional));
  }
});

test("after a partition all regions show the same, and tell what became of the rest", async () => {
  const [inside, outside] = clients as [Meridian, Meridian];
  expect(await platform().ok("chaos", "partition", cutOff)).toContain(
    `${cutOff} is cut off from all other regions`,
  );
  await until("the region knows", 20_000, isIsolated);
  for (const [place, client] of [inside, outside].entries()) {
    for (const [name, { values }] of Object.entries(policies)) {
      await client.create(`/${name}/key`, values[place] ?? "");
    }
  }
  const writes = new Map<string, Written>();
  for (const [name, [, own, theirs]] of Object.entries(late)) {
    const written = await inside.set(`/late-${name}/key`, own);
    expect(written.receipt.provisional).toBe(true);
    writes.set(name, written);
    await outside.set(`/late-${name}/key`, theirs);
  }

  await platform().ok("chaos", "heal");
  const { elapsedMs } = await timed(() => until("all show the same", convergedMs, isLevel));
  printFigure("heal until all regions show the same", `${Math.round(elapsedMs)} ms`);
  const states = await Promise.all([...writes.values()].map(({ settled }) => settled));
  expect(states).toEqual(["SUPERSEDED", "MERGED", "MERGED", "MERGED"]);
  await until("the strict values are merged", convergedMs, isMerged);
  const journal = await platform().ok("journal", "ls");
  for (const [path, value, told] of [
    ["/lww/key", "early", "eu-west wrote later"],
    ["/fww/key", "late", "apac wrote earlier"],
    ["/region-priority/key", "late", "apac has priority"],
    ["/map/key", '{"c":1}', "eu-west wrote later"],
    ["/late-lww/key", "early", "another client wrote the znode while apac was cut off"],
    ["/late-map/key", '{"x":2}', "global wrote later"],
  ] as const) {
    const line = journal.split("\n").find((row) => row.includes(path));
    expect(line).toContain(value);
    expect(line).toContain(told);
  }
  const siblings = await platform().ok("siblings", "/siblings/key");
  expect(siblings).toMatch(/eu-west .*"late"\napac .*"early"/);
  // Wherever the command runs, it queries the region that accepted the write.
  const id = writes.get("counter")?.receipt.id ?? "";
  expect(await platform().ok("receipts", id)).toMatch(/\/late-counter\/key +set .*MERGED/);
  expect(await platform().ok("receipts")).toContain("SUPERSEDED");
});

test("what makes no sense is refused at once, with the cause", async () => {
  const refused = async (...args: readonly string[]): Promise<string> => {
    const { code, stderr } = await platform().run(...args);
    return `${code} ${stderr}`;
  };
  expect(await refused("zone", "put", "/lww", "--conflict", "newest")).toMatch(/^2 .*newest.*lww/s);
  expect(await refused("zone", "put", "/lww", "--conflict", "counter")).toMatch(
    /^2 .*\/lww\/key: a counter must hold an integer, found "late"/s,
  );
  expect(await refused("set", "/counter/key", "many")).toMatch(/^2 .*an integer, found "many"/s);
});

test("the admin API has all that zones need, and servers refuse bad tables", async () => {
  const [address = ""] = platform().endpoints["regional"]?.[other] ?? [];
  const channel = openChannel(address);
  const call = (method: Parameters<typeof channel.admin>[0], request: object): Promise<string> => {
    const answer = channel.admin(method, request, { deadlineMs: 20_000 });
    return answer.then((value) => JSON.stringify(value), String);
  };
  try {
    const zone = { prefix: "/made", consistency: "eventual", conflict: "set" };
    expect(await call("planZone", { zone })).toContain('"misfits":[]');
    expect(await call("putZone", { zone })).toContain('"conflict":"set"');
    expect(await call("zones", { path: "/made/a" })).toContain('"prefix":"/made"');
    expect(await call("removeZone", { prefix: "/made" })).toContain('"prefix":"/made"');
    expect(await call("putZone", { zone: { prefix: "/lww", conflict: "counter" } })).toMatch(
      /BAD_ARGUMENTS.*a counter must hold an integer, found "late"/,
    );
    const path = "/meridian/zones";
    const [, client] = clients as [Meridian, Meridian];
    const zones = JSON.parse((await client.get(path)).text) as readonly { prefix: string }[];
    const table = zones.map((each) => {
      return each.prefix === "/lww" ? { ...each, conflict: "counter" } : each;
    });
    const set = { path, data: Buffer.from(JSON.stringify(table)), version: -1 };
    const [global = ""] = Object.values(platform().endpoints["global"] ?? {}).flat();
    const owner = openChannel(global);
    const raw = owner.execute({ set }).then(() => "done", String);
    expect(await raw.finally(() => owner.close())).toMatch(/BAD_ARGUMENTS.*\/lww\/key: a counter/);
  } finally {
    channel.close();
  }
});

async function isMerged(): Promise<true> {
  for (const client of clients) {
    for (const [name, [, , , shown]] of Object.entries(late)) {
      const { text } = await client.get(`/late-${name}/key`, regional);
      if (text !== shown) throw new Error(`${client.region} shows ${text} in /late-${name}/key`);
    }
  }
  return true;
}

async function isIsolated(): Promise<true | undefined> {
  const nodes = await platform().statusWithin(cutOff);
  return nodes.some(({ partitionState }) => partitionState === "ISOLATED") ? true : undefined;
}

async function isLevel(): Promise<true> {
  for (const client of clients) {
    for (const [name, { shown }] of Object.entries(policies)) {
      const { text } = await client.get(`/${name}/key`, regional);
      if (text !== shown) throw new Error(`${client.region} shows ${text} in /${name}/key`);
    }
  }
  return true;
}
