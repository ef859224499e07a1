import { type ChildProcess, fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Cluster } from "../system/support/cluster.ts";
import { until } from "../system/support/condition.ts";
import type { IdlerPlan, IdlerTally } from "./idler.ts";
import { Floods, makeNodes } from "./saturate.ts";
import { leaderOf, statesOf } from "./servers.ts";

/** The size of a run with idle sessions. */
export interface IdleOptions {
  readonly sessions: number;
  /** Number of clients that share their connections. */
  readonly siblings: number;
  readonly processes: number;
  /** Length of each phase. A session can only expire in a phase that outlasts its timeout. */
  readonly seconds: number;
  /** The name of the only phase to run. */
  readonly only: string | undefined;
  readonly say: (line: string) => void;
}

/** The results of one phase. */
interface PhaseReport {
  /** Cores that the surviving servers used together, and those of the idle clients. */
  readonly cores: number;
  readonly clientCores: number;
  /** Number of times that a session lost its stream, got another one, or expired. */
  readonly detached: number;
  readonly attached: number;
  readonly expired: number;
}

const patienceMs = 180_000;
const program = fileURLToPath(new URL("idler.ts", import.meta.url));

/** Keeps idle SDK sessions at rest, beside a saturating load, and while their leader is killed. */
export async function keepIdle(
  cluster: Cluster,
  options: IdleOptions,
): Promise<Readonly<Record<string, PhaseReport>>> {
  const { sessions, seconds, only, say } = options;
  const writers = { sessions: 1, processes: 1, bytes: 1_000 };
  using floods = new Floods(cluster, writers, await makeNodes(cluster));
  await floods.begun();
  using idlers = new Idlers(cluster, options);
  await until("all are open", patienceMs, () => idlers.sum("opened") >= sessions || undefined);
  say(`${sessions} sessions are open`);
  const reports: Record<string, PhaseReport> = {};
  const phase = async (name: string, run: () => Promise<unknown>): Promise<void> => {
    if ((only ?? name) !== name) return;
    reports[name] = await measure(cluster, idlers, run);
    say(`${name}: ${JSON.stringify(reports[name])}`);
  };
  // A client is idle only some time after its last request.
  await sleep(seconds * 500);
  await phase("rest", () => sleep(seconds * 1_000));
  await phase("load", async () => {
    const { done } = await floods.run({ kind: "closed", outstanding: 2_000 }, seconds);
    say(`${Math.round(done.count / seconds)} writes/s`);
  });
  const leader = await until("a member leads", patienceMs, () => leaderOf(cluster));
  await phase("kill", async () => {
    await leader.stop("SIGKILL");
    say("the leader is killed");
    for (let second = 0; second < seconds; second += 1) {
      await sleep(1_000);
      const away = idlers.sum("detached") - idlers.sum("attached") - idlers.sum("expired");
      if (away > 0) say(`${away} sessions have no node`);
    }
  });
  return reports;
}

async function measure(
  cluster: Cluster,
  idlers: Idlers,
  run: () => Promise<unknown>,
): Promise<PhaseReport> {
  const counts = () => ({
    detached: idlers.sum("detached"),
    attached: idlers.sum("attached"),
    expired: idlers.sum("expired"),
    processorMs: idlers.sum("processorMs"),
    atMs: performance.now(),
  });
  const [before, servers] = [counts(), await statesOf(cluster)];
  await run();
  const after = counts();
  const usedMs = (await statesOf(cluster))
    .map(({ processorMs }, at) => Math.max(0, processorMs - (servers[at]?.processorMs ?? 0)))
    .reduce((sum, ms) => sum + ms);
  const coresOf = (ms: number): number => Number((ms / (after.atMs - before.atMs)).toFixed(3));
  return {
    cores: coresOf(usedMs),
    clientCores: coresOf(after.processorMs - before.processorMs),
    detached: after.detached - before.detached,
    attached: after.attached - before.attached,
    expired: after.expired - before.expired,
  };
}

/** The processes of the idle clients. */
class Idlers implements Disposable {
  readonly #tallies = new Map<ChildProcess, IdlerTally | undefined>();

  constructor(cluster: Cluster, { sessions, siblings, processes }: IdleOptions) {
    const endpoints = cluster.nodes.map(({ address }) => address);
    const plan: IdlerPlan = { endpoints, siblings, sessions: Math.ceil(sessions / processes) };
    for (let started = 0; started < processes; started += 1) {
      const child = fork(program);
      this.#tallies.set(child, undefined);
      child.on("message", (tally) => this.#tallies.set(child, tally as IdlerTally));
      child.send(plan);
    }
  }

  sum(state: keyof IdlerTally): number {
    return [...this.#tallies.values()].reduce((sum, tally) => sum + (tally?.[state] ?? 0), 0);
  }

  [Symbol.dispose](): void {
    for (const child of this.#tallies.keys()) child.kill("SIGKILL");
  }
}
