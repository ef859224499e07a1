import type { MeasuredLoad, Row, Stage } from "../row.ts";
import { byBound, byMargins } from "../rows/goal.ts";
import type { ServerProcess, System } from "../system.ts";
import { alternate } from "./alternation.ts";
import { heldNodes } from "./held-nodes.ts";
import { residentBytes } from "./process-use.ts";
import { round } from "./samples.ts";
import { sizesOf } from "./sizes.ts";
import { pause, until } from "../waiting.ts";

const valueBytes = 100;
const create = { kind: "create", connections: 10, outstanding: 1_000, valueBytes } as const;
/** Idle time after writes to the large tree, in which the servers finish their snapshots. */
const restSeconds = 5;
const restartMsMax = 180_000;
/** Warm-up time that suffices for the JIT compiler of any of the servers. */
const compiledSeconds = 10;
/** Length of a turn, in standard turns. Snapshots of a large tree take seconds. */
const turnLength = 3;
const smallKeys = 10_000;
/** Largest ratio at which a cost counts as constant. Two identical runs can differ by this much. */
const flatRatio = 1.25;

/**
 * Stores 100-byte nodes in a three-voter cluster, and measures their memory use, the time until a
 * killed server serves them all again, and the cost of a write in such a tree.
 */
export const millionZnodesRows: readonly Row[] = [
  znodesRow({
    name: "znode-memory",
    title: "1 M znodes of 100 B: memory of a server per znode",
    unit: "B",
    value: ({ bytesPerNode }) => bytesPerNode,
    ...byMargins({ zookeeper: 1 }),
  }),
  znodesRow({
    name: "znode-restart",
    title: "1 M znodes: restart after a kill → serves all of them",
    unit: "ms",
    value: ({ restartMs }) => restartMs,
    ...byMargins({ zookeeper: 1 }),
  }),
  znodesRow({
    name: "growth-tree",
    title: "processor time of a write, 1 M znodes ÷ 10,000 znodes",
    unit: "×",
    goal: "flat: ≤ 1.25",
    value: ({ small, large }) => large.processorUs / small.processorUs,
    judge: byBound("lower", flatRatio),
  }),
];

/** The measurements of a large tree. */
interface LargeTree {
  readonly nodes: number;
  /** Mean growth of a server's memory per node. */
  readonly bytesPerNode: number;
  /** Growth of resident memory per node, which depends on the server's memory limit. */
  readonly residentBytesPerNode: number;
  readonly restartMs: number;
  /** Memory use of each server before the tree grows. */
  readonly empty: readonly Memory[];
  readonly full: readonly Memory[];
  /** Memory use of the restarted server. */
  readonly restarted: readonly Memory[];
  readonly createSeconds: number;
  /** Cost of a write in a second cluster, whose tree stays small. */
  readonly small: Cost;
  readonly large: Cost;
}

/** The cost of a write to one of the tree's nodes. */
interface Cost {
  readonly znodes: number;
  /** CPU time per write, summed over all servers. */
  readonly processorUs: number;
  readonly writesPerSecond: number;
}

function znodesRow({
  value,
  ...row
}: Pick<Row, "name" | "title" | "unit" | "goal" | "judge"> & {
  readonly value: (tree: LargeTree) => number;
}): Row {
  return {
    ...row,
    better: "lower",
    systems: ["meridian", "zookeeper"],
    group: "million-znodes",
    roundsMax: 1,
    async measure(stage) {
      const tree = await stage.once("million-znodes", () => grow(stage));
      return { value: value(tree), details: { ...tree } };
    },
  };
}

async function grow(stage: Stage): Promise<LargeTree> {
  const { signal } = stage;
  const { znodes } = sizesOf(process.env);
  await using system = await stage.ownCluster();
  const few = Math.min(smallKeys, Math.ceil(znodes / 2));
  // Warm up first, so that compiled code and the history of recent writes are not attributed to the
  // nodes.
  await warmUp(stage, system, few);
  const empty = await memoryOf(system.servers);
  stage.say(`creating ${znodes} znodes`);
  const load = { ...create, keys: znodes, warmUpSeconds: 0, seconds: 0 };
  const { seconds: createSeconds } = await stage.load(system, load);
  await pause(restSeconds * 1_000, signal);
  // Measure writes before memory. Measuring memory forces a full garbage collection, after which
  // writes take up to twice as long for half a minute. A restarted server is cold as well.
  const costs = await costsOf(stage, system, few, znodes);
  await pause(restSeconds * 1_000, signal);
  const full = await memoryOf(system.servers);
  const addedBytes = sum(full, "heldBytes") - sum(empty, "heldBytes");
  const bytesPerNode = addedBytes / system.servers.length / (znodes - few);
  const residentBytesPerNode =
    (sum(full, "residentBytes") - sum(empty, "residentBytes")) /
    system.servers.length /
    (znodes - few);
  stage.say(`${round(bytesPerNode)} bytes per znode; ${mebibytes(full)}`);
  const { restartMs, server } = await restart(stage, system, znodes);
  const restarted = await memoryOf([server]);
  stage.say(`restarted in ${Math.round(restartMs)} ms; ` + mebibytes(restarted));
  return {
    nodes: znodes,
    bytesPerNode,
    restartMs,
    residentBytesPerNode,
    empty,
    full,
    restarted,
    createSeconds,
    ...costs,
  };
}

/** Creates a small tree, and writes to it until the servers have compiled their code. */
async function warmUp(stage: Stage, system: System, keys: number): Promise<void> {
  const load = { ...create, keys, warmUpSeconds: 0 };
  await stage.load(system, { ...load, seconds: 0 });
  await stage.load(system, { ...load, kind: "write", seconds: compiledSeconds });
}

/** Compares the cost of a write in the large tree with that in a new cluster with `few` nodes. */
async function costsOf(
  stage: Stage,
  system: System,
  few: number,
  many: number,
): Promise<Pick<LargeTree, "small" | "large">> {
  await using control = await stage.ownCluster();
  await warmUp(stage, control, few);
  const write = { ...create, kind: "write" } as const;
  const pairs = await alternate(
    stage,
    { system: control, load: { ...write, keys: few } },
    { system, load: { ...write, keys: many } },
    turnLength,
  );
  // A median would hide the cost of snapshots, which only some of the turns contain.
  const costOf = (side: 0 | 1, znodes: number): Cost => {
    const total = (of: (turn: MeasuredLoad) => number): number =>
      pairs.reduce((all, pair) => all + of(pair[side]), 0);
    const writes = total((turn) => turn.operations);
    const processorUs = total((turn) => turn.serverProcessorUsPerOperation * turn.operations);
    const seconds = total((turn) => turn.seconds);
    return { znodes, processorUs: processorUs / writes, writesPerSecond: writes / seconds };
  };
  return { small: costOf(0, few), large: costOf(1, many) };
}

/** Kills and restarts a follower. The other servers keep serving, so only startup is measured. */
async function restart(
  { signal }: Stage,
  system: System,
  nodes: number,
): Promise<{ readonly restartMs: number; readonly server: ServerProcess }> {
  const leader = await until(
    { what: "a leader is elected", deadlineMs: restartMsMax, signal },
    () => system.leader(),
  );
  const server = system.servers.find(({ name }) => name !== leader.name);
  if (server === undefined) throw new Error("the cluster has no follower");
  await server.kill();
  const startedAtMs = performance.now();
  server.start();
  await until(
    { what: "the restarted server has all znodes", deadlineMs: restartMsMax, signal },
    async () => {
      const held = await heldNodes(system.name, server);
      return held !== undefined && held >= nodes ? true : undefined;
    },
  );
  return { restartMs: performance.now() - startedAtMs, server };
}

/** The memory use of a server. */
interface Memory {
  /** Memory in use, excluding garbage if the server supports that. */
  readonly heldBytes: number;
  /** Resident memory, read before the garbage collection that measuring `heldBytes` triggers. */
  readonly residentBytes: number;
}

async function memoryOf(servers: readonly ServerProcess[]): Promise<readonly Memory[]> {
  const found: Memory[] = [];
  for (const server of servers) {
    const resident = residentBytes(server.pid);
    const heldBytes = (await server.liveBytes?.()) ?? resident;
    found.push({ heldBytes, residentBytes: resident });
  }
  return found;
}

function mebibytes(servers: readonly Memory[]): string {
  const each = (key: keyof Memory): string =>
    servers.map((server) => Math.round(server[key] / 2 ** 20)).join(", ");
  return `${each("heldBytes")} MiB held, ${each("residentBytes")} MiB resident`;
}

function sum(servers: readonly Memory[], key: keyof Memory): number {
  return servers.reduce((total, server) => total + server[key], 0);
}
