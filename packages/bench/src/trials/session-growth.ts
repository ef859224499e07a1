import { runLoader } from "../loader-process.ts";
import { region } from "../meridian/server.ts";
import { programPath } from "../programs.ts";
import { rehearseBatches } from "../rehearsal.ts";
import type { Measurement, Row, Stage } from "../row.ts";
import { standardKeys, standardValueBytes } from "../row.ts";
import { byBound } from "../rows/goal.ts";
import type { System } from "../system.ts";
import { alternate, medianOf, type Pair } from "./alternation.ts";
import { processorMs } from "./process-use.ts";
import type { HolderPlan } from "./session-holder.ts";
import { sizesOf } from "./sizes.ts";
import { pause } from "../waiting.ts";

const writers = {
  kind: "write",
  connections: 10,
  outstanding: 1_000,
  valueBytes: standardValueBytes,
  keys: standardKeys,
} as const;
/** How long the cost of idle sessions is measured. */
const idleSeconds = 5;
/** Length of a turn in standard turns. By default, it spans one heartbeat of every session. */
const turnLength = 2;
/** Largest ratio at which a cost counts as constant. Two identical runs can differ by this much. */
const flatRatio = 1.25;
const idleCoresMax = 0.1;
const group = "session-growth";

/** Rows for the servers' CPU time with many open sessions: per write, and without writes. */
export const sessionGrowthRows: readonly Row[] = [
  {
    name: "growth-sessions",
    title: "cost of a write, 10,000 sessions ÷ 10 sessions",
    unit: "×",
    better: "lower",
    goal: "flat: ≤ 1.25",
    systems: ["meridian"],
    roundsMax: 1,
    group,
    measure: (stage) => stage.once(group, () => grow(stage)),
    judge: byBound("lower", flatRatio),
  },
  {
    name: "idle-sessions",
    title: "10,000 idle sessions: load on the servers",
    unit: "cores",
    better: "lower",
    goal: `≤ ${idleCoresMax}`,
    systems: ["meridian"],
    roundsMax: 1,
    group,
    async measure(stage) {
      const { details } = await stage.once(group, () => grow(stage));
      return { value: details.many.idleMsPerSecond / 1_000, details };
    },
    judge: byBound("lower", idleCoresMax),
  },
];

/** The cost of a write while idle sessions are open. */
interface Cost {
  readonly sessions: number;
  /** CPU time of all servers per write, including the heartbeats of idle sessions. */
  readonly processorUs: number;
  /** CPU time of all servers per second while there are no writes. */
  readonly idleMsPerSecond: number;
  readonly writesPerSecond: number;
}

async function grow(stage: Stage): Promise<Measurement & { details: { few: Cost; many: Cost } }> {
  const { sessions } = sizesOf(process.env);
  await using quiet = await stage.ownCluster();
  await using crowded = await stage.ownCluster();
  for (const system of [quiet, crowded]) await rehearseBatches(system, stage);
  await using crowd = await Crowd.gather(stage, crowded, sessions - writers.connections);
  const idle = await Promise.all([idleCost(stage, quiet), idleCost(stage, crowded)]);
  stage.say(`when idle, the clusters use ${idle.map(Math.round).join(" and ")} ms per second`);
  const load = writers;
  const sides = [
    { system: quiet, load },
    { system: crowded, load },
  ] as const;
  const pairs = await alternate(stage, ...sides, turnLength);
  // The idle cost is not subtracted: a busy server spends less on heartbeats than an idle one if it
  // falls behind, so the difference would understate the cost of a write.
  const writeUs = (pair: Pair, side: 0 | 1): number => pair[side].serverProcessorUsPerOperation;
  const costOf = (side: 0 | 1, idleSessions: number): Cost => ({
    sessions: writers.connections + idleSessions,
    processorUs: medianOf(pairs, (pair) => writeUs(pair, side)),
    idleMsPerSecond: idle[side],
    writesPerSecond: medianOf(pairs, (pair) => pair[side].operationsPerSecond),
  });
  return {
    value: medianOf(pairs, (pair) => writeUs(pair, 1) / writeUs(pair, 0)),
    details: { few: costOf(0, 0), many: costOf(1, crowd.sessions) },
  };
}

/** Measures the CPU time of a cluster without writes, in milliseconds per second. */
async function idleCost({ signal }: Stage, { servers }: System): Promise<number> {
  const pids = servers.map(({ pid }) => pid);
  const beforeMs = processorMs(pids);
  await pause(idleSeconds * 1_000, signal);
  return (processorMs(pids) - beforeMs) / idleSeconds;
}

/** Idle clients in a separate process, each with a session. */
class Crowd implements AsyncDisposable {
  readonly sessions: number;
  readonly #leaving = new AbortController();
  readonly #run: Promise<unknown>;

  private constructor(sessions: number, run: (signal: AbortSignal) => Promise<unknown>) {
    this.sessions = sessions;
    this.#run = run(this.#leaving.signal);
  }

  /** Starts the clients. Resolves when all of them have a session. */
  static async gather(stage: Stage, system: System, sessions: number): Promise<Crowd> {
    const endpoints = system.servers.map(({ address }) => address);
    const plan: HolderPlan = { endpoints, region, sessions };
    const program = programPath("sessionHolder");
    return await new Promise((resolve, reject) => {
      const crowd = new Crowd(sessions, (leaving) => {
        const signal = AbortSignal.any([leaving, stage.signal]);
        return runLoader(program, plan, { signal, onMeasuring: () => resolve(crowd) });
      });
      crowd.#run.catch(reject);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#leaving.abort();
    await this.#run.catch(() => undefined);
  }
}
