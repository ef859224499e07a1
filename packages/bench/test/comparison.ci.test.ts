import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";

import { compare, type ComparisonOptions } from "../src/comparison/comparison.ts";
import { enters, entrantsOf } from "../src/comparison/entrant.ts";
import { OwnProcess } from "../src/own-process.ts";
import { rampUpSeconds, type Row } from "../src/row.ts";
import { rows as allRows } from "../src/rows.ts";
import { loadRows } from "../src/rows/load-rows.ts";
import { quietRow } from "../src/rows/quiet-row.ts";
import { workloadOf } from "../src/rows/rate-rows.ts";
import {
  type Place,
  type ServerProcess,
  type Starter,
  type System,
  type SystemName,
  serviceNames,
  Unmeasured,
} from "../src/system.ts";
import type { LoadResult, Workload } from "../src/workload.ts";
import { firstPort } from "./first-port.ts";

let directory: string;
let story: string[];
/** Every load so far, with the cluster that got it. */
let loads: (Workload & { readonly place: Place })[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "meridian-comparison-"));
  story = [];
  loads = [];
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

const nothing: LoadResult = {
  operations: 10,
  failures: 0,
  seconds: 1,
  latencyUs: { p50: 1, p90: 1, p99: 1, p999: 1, max: 1 },
  processorMs: 100,
  longestGapMs: 0,
};

/** A stub cluster that records the calls made to it. */
function system(name: SystemName, place: Place, label: string): System {
  writeFileSync(join(place.directory, "data"), "");
  return {
    name,
    servers: [],
    leader: () => Promise.resolve(undefined),
    untilWritable: () => Promise.resolve(),
    run: (workload, { onMeasuring }) => {
      story.push(`${label} ${workload.kind}`);
      loads.push({ ...workload, place });
      onMeasuring?.();
      return Promise.resolve(nothing);
    },
    [Symbol.asyncDispose]: () => {
      story.push(`${label} ends`);
      return Promise.resolve();
    },
  };
}

function starter(name: SystemName): Starter {
  return {
    name,
    find: () => Promise.resolve({ installed: true, version: "1.2", notes: [] }),
    start: (place, door) => {
      const label = door === undefined ? name : `${door}-door`;
      story.push(`${label} starts`);
      return Promise.resolve(system(name, place, label));
    },
  };
}

function row(name: string, measure: Row["measure"], more: Partial<Row> = {}): Row {
  return {
    name,
    title: name,
    unit: "op/s",
    better: "higher",
    goal: "some",
    systems: serviceNames,
    judge: () => null,
    measure,
    ...more,
  };
}

const counting: Row["measure"] = async (stage) => {
  await stage.cluster();
  return { value: stage.round };
};

function options(rows: readonly Row[], more: Partial<ComparisonOptions> = {}): ComparisonOptions {
  return {
    rows,
    starters: [starter("meridian"), starter("zookeeper")],
    rounds: 2,
    seconds: 1,
    warmUpSeconds: 0,
    directory,
    basePort: firstPort(18_060),
    program: "meridian.js",
    signal: new AbortController().signal,
    say: (line) => void story.push(`: ${line}`),
    ...more,
  };
}

test("systems take turns on one row before the next, on clusters that stay up", async () => {
  const noting = (name: string): Row =>
    row(name, (stage) => {
      story.push(`> ${name} ${stage.system}`);
      return counting(stage);
    });
  const { rows } = await compare(options([noting("a"), noting("b")]));
  const order = ["zookeeper", "meridian", "meridian", "zookeeper"];
  const turns = ["a", "b"].flatMap((name) => order.map((each) => `> ${name} ${each}`));
  expect(story.filter((line) => line.startsWith(">"))).toEqual(turns);
  expect(story.filter((line) => line.endsWith("starts"))).toHaveLength(2);
  expect(story.slice(-2)).toEqual(["zookeeper ends", "meridian ends"]);
  expect(rows[1]?.samples.zookeeper.map(({ value }) => value)).toEqual([1, 2]);
  expect(readdirSync(directory)).toEqual([]);
});

test("a peer's turn lies between its door's and the SDK's, and serves both rows", async () => {
  const locks = loadRows.filter(({ name }) => name.endsWith("lock"));
  const more = { rounds: 1, starters: serviceNames.map(starter) };
  const { rows } = await compare(options([...locks, row("later", counting)], more));
  const order = ["zookeeper-door", "zookeeper", "meridian", "etcd", "etcd-door"];
  const turns = story.filter((line) => /^\S+ lock$/.test(line));
  expect(turns).toEqual(order.map((name) => `${name} lock`));
  const counts = rows.map(({ samples }) => serviceNames.map((name) => samples[name].length).join());
  expect(counts).toEqual(["1,1,1", "1,1,0", "1,0,1", "1,1,1"]);
  // No later row needs the doors, so their clusters stop before it.
  const later = story.findIndex((line) => line.includes("later"));
  expect(story.slice(later - 2, later)).toEqual(["zookeeper-door ends", "etcd-door ends"]);
});

test("every system gets the same rehearsal, and the full warm-up once in a row", async () => {
  const warmUp = row("warm-up", async (stage) => {
    await stage.cluster();
    return { value: stage.warmUpSeconds };
  });
  const { rows } = await compare(options([warmUp], { warmUpSeconds: 2 }));
  for (const name of ["meridian", "zookeeper"] as const) {
    const steps = ["starts", "create", "write", "read", "write", "ends"];
    const deeds = steps.map((deed) => `${name} ${deed}`);
    expect(story.filter((line) => line.startsWith(name))).toEqual(deeds);
    expect(rows[0]?.samples[name].map(({ value }) => value)).toEqual([2, rampUpSeconds]);
  }
});

test("all systems share one quiet time, except one that failed before it", async () => {
  vi.stubEnv("MERIDIAN_BENCH_QUIET_SECONDS", "1");
  const broken = { ...starter("etcd"), start: () => Promise.reject(new Error("it fell over")) };
  const starters = [starter("meridian"), starter("floor"), broken];
  const { rows } = await compare(options([quietRow], { starters }));
  const writes = ["meridian write", "floor write"];
  expect(story.filter((line) => / write$|idle/.test(line))).toEqual([
    ...writes,
    ": all systems idle for 1 s",
    ...writes,
  ]);
  expect(story.filter((line) => line.includes("it fell over"))).toHaveLength(1);
  expect(rows[0]?.samples).toMatchObject({
    meridian: [{ details: { warmProcessorUs: 0 } }],
    etcd: [],
  });
});

/** Seconds of load that each cluster has had, in the order of their start. */
function loadedSeconds(): readonly number[] {
  return [...new Set(loads.map(({ place }) => place))].map((place) =>
    loads.filter((load) => load.place === place).reduce((sum, { seconds }) => sum + seconds, 0),
  );
}

test("a rate is measured fresh, and then on a new cluster after a minute of load", async () => {
  const both = allRows.filter(({ name }) => /^(sustained-)?write-1x1$/.test(name));
  const starters = [starter("meridian"), starter("floor")];
  const { rows } = await compare(options(both, { starters }));
  expect(rows.map((each) => [each.row.name, each.row.state, each.samples.floor.length])).toEqual([
    ["write-1x1", "fresh", 2],
    ["sustained-write-1x1", "sustained", 2],
  ]);
  // Each cluster also has two turns of a second.
  expect(loadedSeconds()).toEqual([2, 2, 62, 62]);
  const lives = story.filter((line) => / (starts|ends)$/.test(line));
  const life = ["meridian starts", "floor starts", "meridian ends", "floor ends"];
  expect(lives).toEqual([...life, ...life]);
  expect(story).toContain(": meridian-sustained: under load for 60 s");
  expect(story).not.toContain("floor read");
});

test("a cluster that replaces a failed one gets the sustained load too", async () => {
  vi.stubEnv("MERIDIAN_BENCH_SUSTAINED_SECONDS", "20");
  const failing = row("bad", async (stage) => {
    await stage.cluster();
    throw new Error("it fell over");
  });
  const sustained = [failing, row("good", counting), row("later", counting)].map((each): Row => ({
    ...each,
    state: "sustained",
  }));
  const more = { rounds: 1, starters: [starter("etcd")] };
  const { overrides } = await compare(options(sustained, more));
  expect(loadedSeconds()).toEqual([20, 20]);
  expect(overrides).toEqual(["MERIDIAN_BENCH_SUSTAINED_SECONDS=20"]);
});

test("sustained rates come last, so that no other cluster runs beside theirs", () => {
  const rates = loadRows.filter((each) => each.unit === "op/s" && each !== quietRow);
  expect(allRows.slice(-rates.length).map(({ name }) => name)).toEqual(
    rates.map(({ name }) => `sustained-${name}`),
  );
});

test("single servers enter only the first rows, so that no cluster runs beside them", () => {
  const entrants = entrantsOf([starter("meridian")]);
  const names = loadRows.map((each) =>
    entrants
      .filter((entrant) => enters(entrant, each))
      .map(({ name }) => name)
      .join(),
  );
  expect(names.slice(0, 3)).toEqual(["meridian-solo", "zookeeper-door-solo", "etcd-door-solo"]);
  expect(names.slice(3).join()).not.toContain("solo");
});

test("a cluster of one row's own runs alone", async () => {
  const own = row("own", async (stage) => {
    const cluster = await stage.ownCluster();
    story.push("own");
    await cluster[Symbol.asyncDispose]();
    return { value: 1 };
  });
  await compare(options([row("a", counting), own], { rounds: 1, starters: [starter("etcd")] }));
  const deeds = story.filter((line) => !line.startsWith(":"));
  const expected = ["etcd starts", "etcd create", "etcd ends", "etcd starts", "own", "etcd ends"];
  expect(deeds.slice(0, expected.length)).toEqual(expected);
  expect(readdirSync(directory)).toEqual([]);
});

test("a row that fails is reported, and the next one begins with another cluster", async () => {
  const failing = row("bad", async (stage) => {
    await stage.cluster();
    throw new Error("it fell over");
  });
  const { rows } = await compare(
    options([failing, row("good", counting)], { rounds: 1, starters: [starter("meridian")] }),
  );
  expect(rows[0]).toMatchObject({ hasFailed: true, reasons: { meridian: "it fell over" } });
  expect(rows[1]).toMatchObject({ hasFailed: false, samples: { meridian: [{ value: 1 }] } });
  expect(story.filter((line) => line === "meridian starts")).toHaveLength(2);
});

test.each([
  ["SIGKILL", "server one has exited"],
  ["SIGSTOP", "server one was stopped by a signal"],
] as const)("a load during which a server gets %s has no figure", async (signal, reason) => {
  const child = new OwnProcess(join(directory, "log"));
  child.start({ program: "sleep", args: ["600"], hasChannel: false });
  const server = Object.assign(child, { name: "one" }) as unknown as ServerProcess;
  const damaged = row("damaged", async (stage) => {
    const run: System["run"] = async (_, events) => {
      child.signal(signal);
      await once(events.signal, "abort");
      return nothing;
    };
    const cluster = { ...(await stage.cluster()), servers: [server], run };
    const load = workloadOf(stage, { kind: "write", connections: 1, outstanding: 1 });
    return { value: (await stage.load(cluster, load)).operations };
  });
  const { rows } = await compare(options([damaged], { rounds: 1, starters: [starter("etcd")] }));
  await child.kill();
  expect(rows[0]).toMatchObject({
    hasFailed: true,
    reasons: { etcd: reason },
    samples: { etcd: [] },
  });
});

test("what a system does not offer is no failure", async () => {
  const missing = row("none", () => Promise.reject(new Unmeasured("no such reads")));
  const { rows } = await compare(options([missing], { rounds: 1 }));
  expect(rows[0]).toMatchObject({ hasFailed: false, reasons: { zookeeper: "no such reads" } });
});

test("a peer that is not installed is left out, with the reason", async () => {
  const absent: Starter = {
    ...starter("etcd"),
    find: () => Promise.resolve({ installed: false, reason: "install etcd-server" }),
  };
  const { versions, rows } = await compare(
    options([row("a", counting)], { rounds: 1, starters: [starter("meridian"), absent] }),
  );
  expect(versions).toMatchObject({
    meridian: "1.2",
    etcd: "not measured: install etcd-server",
    zookeeper: "not measured: not selected",
  });
  expect(story).toContain(": skipping etcd: install etcd-server");
  expect(rows[0]?.samples.etcd).toEqual([]);
});

test("an interruption keeps the figures so far, and leaves no cluster or data", async () => {
  const stop = new AbortController();
  let data = "";
  const stuck = row("stuck", async (stage) => {
    await stage.cluster();
    data = (await stage.place()).directory;
    stop.abort(new Error("enough"));
    stage.signal.throwIfAborted();
    return { value: 1 };
  });
  const all = [row("done", counting), stuck, row("never", counting)];
  const { interrupted, rows } = await compare(options(all, { signal: stop.signal }));
  expect(interrupted).toBe(true);
  expect(rows.map((each) => [each.row.name, each.samples.meridian.length])).toEqual([["done", 2]]);
  expect(story.slice(-2)).toEqual(["zookeeper ends", "meridian ends"]);
  expect(existsSync(data)).toBe(false);
  expect(readdirSync(directory)).toEqual([]);
});

test("rows of one group share what they do once", async () => {
  let done = 0;
  const sharing: Row["measure"] = (stage) =>
    stage.once("work", async () => ({ value: await Promise.resolve((done += 1)) }));
  const group = ["a", "b"].map((name) => row(name, sharing, { group: "both" }));
  const { rows } = await compare(options(group, { rounds: 1 }));
  expect(rows.map(({ samples }) => samples.meridian[0]?.value)).toEqual([2, 2]);
  expect(done).toBe(2);
});

test("a row of fewer rounds is left out of the others", async () => {
  const { rows } = await compare(options([row("a", counting, { roundsMax: 1 })], { rounds: 3 }));
  expect(rows[0]?.samples.meridian).toHaveLength(1);
});
