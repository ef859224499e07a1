/**
 * `lock-queue.ts WAY COUNT…`: that many waiters arrive at a held lock together, and then each takes
 * its turn. Prints a `QueueCost` for each count, as JSON. Admission limits are the defaults.
 */
import { randomBytes } from "node:crypto";
import { setImmediate as turn } from "node:timers/promises";
import { withRecipes, withRouting } from "@meridian/calls";
import type { Meridian } from "@meridian/client";
import { serve } from "@meridian/transport";
import { RecipeClient } from "../../system/regions/recipe-client.ts";
import { CallMeter } from "./call-meter.ts";
import { Stage } from "./stage.ts";

/** What one waiter took on average, in the client and the node together. */
export interface QueueCost {
  readonly calls: number;
  readonly steps: number;
  /** The part of `calls` that was inside the tree. */
  readonly treeCalls: number;
}

/** Waits for a turn at the lock. */
type Waiter = () => Promise<{ readonly fencingToken: number; release(): Promise<unknown> }>;

const [way, ...counts] = process.argv.slice(2);
const connections = 50;
const callMs = 280_000;

const meter = new CallMeter();
const stage = await Stage.start([{ cluster: "us-west", voters: 1 }]);
const member = await stage.group(0).led();
const clients: Meridian[] = [];
for (let n = 0; n < (way === "the SDK" ? connections : 1); n += 1) {
  clients.push(await stage.client(`c${n}`, member.place.node));
}
const { others, sessions, clock } = member;
const connectionTo = (): never => fail("there is no other node");
const links = { others, clock, topology: () => member.topology, connectionTo };
const routed = withRouting(member.services(), sessions, links);
const means = { node: member, clock, randomBytes, log: console };
const { address } = await serve({ ...withRecipes(routed, means), listen: "127.0.0.1:0" });
const plain = new RecipeClient(...Array<string>(connections).fill(address));

function fail(message: string): never {
  throw new Error(message);
}

/** Runs the clock and serves the sockets until a condition holds. */
async function until(holds: () => boolean): Promise<void> {
  while (!holds()) {
    await stage.scene.run(1);
    await turn();
  }
}

async function settled<T>(work: Promise<T>): Promise<T> {
  let isOver = false;
  const [result] = await Promise.all([work.finally(() => (isOver = true)), until(() => isOver)]);
  return result;
}

function sdkWaiter(path: string, place: number): Waiter {
  return () => (clients[place % clients.length] ?? fail("no client")).lock(path).acquire();
}

async function plainWaiter(path: string): Promise<Waiter> {
  const { session } = await plain.once("OpenSession", { path, timeoutMs: callMs }, callMs);
  return async () => {
    const { fencingToken } = await plain.once("Lock", { path, session }, callMs);
    return { fencingToken, release: () => plain.once("Unlock", { path, session, fencingToken }) };
  };
}

async function costOf(count: number): Promise<QueueCost> {
  const path = `/regions/us-west/lock-${count}`;
  const opened = Array.from({ length: count }, async (_, place) => {
    return way === "the SDK" ? sdkWaiter(path, place) : await plainWaiter(path);
  });
  const waiters = await settled(Promise.all(opened));
  const first = await settled(sdkWaiter(path, 0)());
  let latest = Infinity;
  meter.reset();
  const turns = waiters.map(async (acquire) => {
    const held = await acquire();
    if (held.fencingToken <= latest) fail("a waiter got the lock out of turn");
    latest = held.fencingToken;
    await held.release();
  });
  await until(() => member.tree.stat(path)?.numChildren === count + 1);
  await until(() => sessions.watches.size >= count);
  latest = first.fencingToken;
  await settled(Promise.all([first.release(), ...turns]));
  const { calls, steps, byFunction } = meter.take();
  let treeCalls = 0;
  for (const [name, made] of byFunction) if (name.startsWith("tree/")) treeCalls += made;
  return { calls: calls / count, steps: steps / count, treeCalls: treeCalls / count };
}

const costs: QueueCost[] = [];
for (const count of counts) costs.push(await costOf(Number(count)));
process.stdout.write(JSON.stringify(costs), () => process.exit(0));
