import { rehearseBatches } from "../rehearsal.ts";
import { type Row, type Stage, standardKeys, standardValueBytes } from "../row.ts";
import { byBound, byMargins, type Goal } from "../rows/goal.ts";
import { type ServerProcess, type System, serviceNames } from "../system.ts";
import { heldNodes } from "./held-nodes.ts";
import { describe, type Distribution, distributionOf } from "./samples.ts";
import { sizesOf } from "./sizes.ts";
import { pause, until } from "../waiting.ts";

const medianGoal = byMargins({ zookeeper: 4, etcd: 4 });
const longestGoal: Goal = { goal: "≤ 1 s", judge: byBound("lower", 1_000) };
/** Number of writes in flight when the leader is killed. */
const outstanding = 16;
/** Load duration: long enough for the slowest system to elect a leader and complete a write. */
const loadSeconds = 6;
const leaderMsMax = 30_000;

/**
 * Kills the leader of a three-voter cluster while a client configured with all servers writes
 * continuously. Measures the longest gap between acknowledged writes for each of many crashes.
 */
export const leaderCrashRows: readonly Row[] = [
  leaderCrashRow("crash-region", "leader killed → next write, median", "p50"),
  leaderCrashRow("crash-region-longest", "leader killed → next write, longest", "max"),
];

function leaderCrashRow(name: string, title: string, figure: "p50" | "max"): Row {
  return {
    name,
    title,
    unit: "ms",
    better: "lower",
    ...(figure === "p50" ? medianGoal : longestGoal),
    systems: serviceNames,
    group: "leader-crash",
    roundsMax: 1,
    async measure(stage) {
      const gaps = await stage.once("leader-crash", () => crash(stage));
      return { value: gaps[figure], details: { ...gaps } };
    },
  };
}

async function crash(stage: Stage): Promise<Distribution> {
  const { leaderCrashes } = sizesOf(process.env);
  await using system = await stage.ownCluster();
  await rehearseBatches(system, stage);
  const gaps: number[] = [];
  for (let trial = 1; trial <= leaderCrashes; trial += 1) {
    gaps.push(await crashOnce(stage, system));
    stage.say(`leader crash ${trial} of ${leaderCrashes}: ${Math.round(gaps.at(-1) ?? 0)} ms`);
  }
  const distribution = distributionOf(gaps);
  stage.say(`leader killed → next write: ${describe(distribution, "ms")}`);
  return distribution;
}

/** Kills the leader under load. Resolves once it has restarted and the cluster is healthy. */
async function crashOnce(stage: Stage, system: System): Promise<number> {
  const { signal } = stage;
  const leader = await leaderOf(system, signal);
  let killed: Promise<void> = Promise.resolve();
  const kill = async (): Promise<void> => {
    // Crash at a random moment while clients and servers are busy.
    await pause(300 + Math.random() * 500, signal);
    await leader.kill();
  };
  const { longestGapMs } = await system.run(
    {
      kind: "write",
      connections: 1,
      outstanding,
      valueBytes: standardValueBytes,
      keys: standardKeys,
      warmUpSeconds: 0.5,
      seconds: loadSeconds,
    },
    {
      signal,
      onMeasuring: () => {
        killed = kill();
        killed.catch(() => {});
      },
    },
  );
  await killed;
  leader.start();
  await system.untilWritable(signal);
  await untilServing(stage, system, leader);
  return longestGapMs;
}

async function leaderOf(system: System, signal: AbortSignal): Promise<ServerProcess> {
  const wait = { what: "a leader is elected", deadlineMs: leaderMsMax, signal };
  return await until(wait, () => system.leader());
}

/** Waits until a server has rejoined, so that the cluster keeps a quorum at the next crash. */
async function untilServing(
  { signal }: Stage,
  system: System,
  server: ServerProcess,
): Promise<void> {
  const what = `${server.name} is serving again`;
  await until({ what, deadlineMs: leaderMsMax, signal }, () => heldNodes(system.name, server));
}
