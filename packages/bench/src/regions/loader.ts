/** The client of one system in one site. It keeps its connection from one plan to the next. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import type { Send } from "../load/closed-loop.ts";
import { drive, type Load } from "../load/drive.ts";
import { type Marks, servePlans } from "../load/serve.ts";
import { Tally } from "../load/tally.ts";
import { standardValueBytes } from "../row.ts";
import { machineMs, until } from "../waiting.ts";
import type { LoadResult, TimedCall } from "../workload.ts";
import type { Caller, Protocol, Target } from "./caller.ts";
import { openers } from "./callers.ts";
import { leads } from "./leaders.ts";
import type { Manner, Operation } from "./rows.ts";

/** What a loader does with its connection. */
export type Task =
  | { readonly kind: "load"; readonly operation: Operation; readonly load: Load }
  /** Performs an operation `count` times, and reports how long each took. */
  | { readonly kind: "each"; readonly operation: Operation; readonly count: number }
  /** Changes the watched key `count` times, and reports when it sent each write. */
  | { readonly kind: "change"; readonly count: number }
  /** Reports when each of `count` events arrived. The watch is ready at `onMeasuring`. */
  | { readonly kind: "watch"; readonly count: number }
  /** Begins a write at fixed intervals, whatever becomes of the others, and reports each. */
  | { readonly kind: "steady"; readonly seconds: number }
  /** Begins one write after another, and reports when the first was acknowledged. */
  | { readonly kind: "recover" };

/** One line of a loader's input: a task, or the wait until the first of `voters` leads. */
export type Plan =
  | (Task & Manner & { readonly target: Target })
  | { readonly kind: "lead"; readonly protocol: Protocol; readonly voters: readonly string[] };

const keys = 500;
/** Time between two large changes, in which a distant watcher receives the first. */
const largePeriodMs = 300;
/** Time between two changes of a watched key, and between two attempts during an outage. */
const periodMs = 50;
/** The deadline of a steady write. It exceeds the seven seconds after which etcd gives up. */
const callMs = 10_000;
const patience = { deadlineMs: 45_000, periodMs: 250, signal: new AbortController().signal };

let connected: Caller | undefined;

servePlans(async (plan: Plan, marks) => {
  if (plan.kind === "lead") {
    const { protocol, voters } = plan;
    await eventually(
      `${voters[0]} leads`,
      async () => (await leads[protocol](voters)) || undefined,
    );
    return timed([]);
  }
  const { parent } = plan.target;
  const caller = (connected ??= await open(plan.target));
  const operations = operationsOf(caller, parent, plan.largeBytes);
  if ("operation" in plan && plan.operation === "large-read") await operations["large-write"](0);
  switch (plan.kind) {
    case "load":
      return await repeat(operations[plan.operation], plan.load, marks);
    case "each":
      return timed(await each(operations[plan.operation], plan.count));
    case "change":
      return timed(await change(caller, `${parent}/watched`, plan));
    case "watch":
      return timed(await watch(caller, `${parent}/watched`, plan, marks));
    case "steady":
      return {
        ...timed([]),
        calls: await steady(operations.write, plan.seconds),
      };
    case "recover":
      return timed([await recover(caller, `${parent}/0`)]);
  }
});

/** Connects once the server is ready, and creates the keys. */
async function open(target: Target): Promise<Caller> {
  const { protocol, address, parent } = target;
  const caller = await eventually(`${address} accepts a client`, () => openers[protocol](target));
  await eventually(`${address} accepts a write`, () =>
    caller.create(parent, value()).then(() => true),
  );
  const names = ["large", "lock", "watched", ...Array(keys).keys()];
  await Promise.all(names.map((name) => caller.create(`${parent}/${name}`, value())));
  return caller;
}

function operationsOf(
  caller: Caller,
  parent: string,
  largeBytes = 500_000,
): Record<Operation, (n: number) => Promise<unknown>> {
  return {
    write: (n) => caller.write(`${parent}/${n % keys}`, value()),
    "large-write": () => caller.write(`${parent}/large`, value(largeBytes)),
    read: (n) => caller.read(`${parent}/${n % keys}`, false),
    "large-read": async () => checkSize(await caller.read(`${parent}/large`, false), largeBytes),
    "stale-read": (n) => caller.read(`${parent}/${n % keys}`, true),
    lock: () => caller.lock(`${parent}/lock`),
  };
}

/** Runs a closed loop. Rejects at the first failure, also during the warm-up. */
function repeat(
  operate: (n: number) => Promise<unknown>,
  load: Load,
  marks: Marks,
): Promise<LoadResult> {
  return new Promise((resolve, reject) => {
    const send: Send = async (n, _, done) => {
      try {
        await operate(n);
        done(undefined);
      } catch (error) {
        reject(error);
      }
    };
    drive([send], load, marks).then(resolve, reject);
  });
}

async function each(operate: (n: number) => Promise<unknown>, count: number): Promise<number[]> {
  const timesMs: number[] = [];
  while (timesMs.length < count) {
    const beganMs = machineMs();
    await operate(timesMs.length);
    timesMs.push(machineMs() - beganMs);
  }
  return timesMs;
}

type Changes = Manner & { readonly count: number };

async function change(
  caller: Caller,
  path: string,
  { count, largeBytes }: Changes,
): Promise<number[]> {
  const timesMs: number[] = [];
  while (timesMs.length < count) {
    await sleep(largeBytes === undefined ? periodMs : largePeriodMs);
    timesMs.push(machineMs());
    await caller.write(path, value(largeBytes));
  }
  return timesMs;
}

async function watch(
  caller: Caller,
  path: string,
  { count, largeBytes }: Changes,
  marks: Marks,
): Promise<number[]> {
  const timesMs: number[] = [];
  const onEvent = (bytes: number): void => {
    if (largeBytes !== undefined) checkSize(bytes, largeBytes);
    timesMs.push(machineMs());
  };
  await caller.watch(path, onEvent, largeBytes !== undefined);
  marks.onMeasuring();
  while (timesMs.length < count) await sleep(periodMs);
  return timesMs;
}

async function steady(
  write: (n: number) => Promise<unknown>,
  seconds: number,
): Promise<TimedCall[]> {
  const call = async (n: number): Promise<TimedCall> => {
    const beganMs = machineMs();
    const outcome = Promise.race([write(n).then(() => true), sleep(callMs, false)]);
    return { beganMs, isDone: await outcome.catch(() => false), endedMs: machineMs() };
  };
  const calls: Promise<TimedCall>[] = [];
  for (const sinceMs = machineMs(); calls.length * periodMs < 1_000 * seconds;) {
    calls.push(call(calls.length));
    await sleep(Math.max(0, sinceMs + calls.length * periodMs - machineMs()));
  }
  return await Promise.all(calls);
}

/** Attempts overlap, because etcd holds a write that went to the lost leader for seven seconds. */
async function recover(caller: Caller, path: string): Promise<number> {
  let acknowledgedMs: number | undefined;
  const attempt = (): number | undefined => {
    caller.write(path, value()).then(
      () => (acknowledgedMs ??= machineMs()),
      () => {},
    );
    return acknowledgedMs;
  };
  return await until({ ...patience, periodMs, what: "a write is acknowledged" }, attempt);
}

/** Polls as `until` does. The loader reports only a message, so that includes the last failure. */
function eventually<T>(what: string, look: () => Promise<T | undefined>): Promise<T> {
  return until({ ...patience, what }, look).catch(({ message, cause }: Error) => {
    throw new Error(cause instanceof Error ? `${message}: ${cause.message}` : message);
  });
}

/** Values are random, so that compression cannot shorten their transfer. */
function value(bytes: number = standardValueBytes): Buffer {
  return randomBytes(bytes);
}

function checkSize(bytes: number, expected: number): void {
  if (bytes !== expected) throw new Error(`expected a value of ${expected} bytes, found ${bytes}`);
}

function timed(timesMs: readonly number[]): LoadResult {
  return { ...new Tally().result(), timesMs };
}
