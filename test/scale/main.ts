import { join } from "node:path";
import { parseArgs } from "node:util";
import { isConflictPolicy } from "@meridian/merge";
import { Cluster } from "../system/support/cluster.ts";
import { Scratch } from "../system/support/scratch.ts";
import { mergeBacklog } from "./backlog.ts";
import { measureBackup } from "./backup.ts";
import { Crowd } from "./crowd.ts";
import { measureFloods } from "./floods/measurement.ts";
import { measureGroups } from "./groups.ts";
import { keepIdle } from "./idle.ts";
import { watchedBy } from "./loop-log.ts";
import { measureCosts, measureDashboard, measureScrape } from "./observation.ts";
import { saturate } from "./saturate.ts";
import { writeShapes } from "./shapes.ts";
import { watchSlowly } from "./slow.ts";
import { ThreeRegions } from "./three-regions.ts";
import { moveLarge } from "./zones/large-move.ts";
import { addTenants } from "./zones/tenants.ts";

const usage = `Large loads on a region of three servers, or on three regions: what they cost.

  npm run scale -- crowd [--sessions N] [--watches N] [--killed N] [--leader-kills N] [--timeout MS]
                         [--rest MS] [--nice N]
  npm run scale -- idle [--sessions N] [--siblings N] [--processes N] [--seconds N] [--only PHASE]
  npm run scale -- slow [--watchers N] [--events N] [--bytes N]
  npm run scale -- saturate [--seconds N] [--factor N] [--writers N] [--processes N] [--value N]
  npm run scale -- shapes [--seconds N] [--large N] [--multi N] [--depth N] [--children N]
  npm run scale -- backlog [--keys N] [--conflict POLICY] [--value N] [--rate N] [--seconds N]
  npm run scale -- floods [--nice N] [--only PATTERN] [--rounds N] [--follower]
  npm run scale -- backup [--seconds N] [--turns N] [--rate N] [--value N]
  npm run scale -- groups [--seconds N]
  npm run scale -- tenants [--zones N] [--megabytes N]
  npm run scale -- move [--nodes N]
  npm run scale -- observation [--sessions N] [--rate N] [--turns N] [--seconds N] [--only NAME]

  crowd  N sessions with N watches each; one event to all of them; leaders are killed with
         kill -9, and at last a process with many clients
  idle   N idle SDK sessions: at rest, beside a saturating load, and while the leader is killed;
         one phase alone: rest, load, kill
  slow   watchers that never read, while many events come by
  saturate  writers that ask for more than can be done, and what becomes of all that is asked for
  shapes    large values, big multis, deep paths and a wide directory, beside many small writes
  backlog   three regions that were cut off from each other merge the same N nodes of each, while
            each writes its own data at a fixed rate
  floods    10,000 watches at once, 40,000 reads, frames that are never ended, connections that
            read nothing, and large values: what another client notices, and how much memory grows;
            one protocol or one flood alone: --only etcd, --only zookeeper/watches
  backup    writes in turns, with a continuous backup and without one
  groups    a group's write latency and failover time; a write's cost with one group and with four
  tenants   N zones are created and every tenth is moved, beside other data under load
  move      a large zone moves while it is written, locked, and watched at a mirror that lags
  observation  what a node spends on metrics, sampled traces and the dashboard; one of them alone:
               scrape, costs, dashboard`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    sessions: { type: "string", default: "10000" },
    siblings: { type: "string", default: "100" },
    watches: { type: "string", default: "10" },
    killed: { type: "string", default: "1000" },
    loaders: { type: "string", default: "3" },
    timeout: { type: "string", default: "12000" },
    single: { type: "string", default: "100" },
    nice: { type: "string", default: "5" },
    "leader-kills": { type: "string", default: "3" },
    rest: { type: "string", default: "30000" },
    watchers: { type: "string", default: "50" },
    events: { type: "string", default: "200000" },
    bytes: { type: "string", default: "1024" },
    seconds: { type: "string" },
    factor: { type: "string", default: "2.5" },
    writers: { type: "string", default: "8" },
    processes: { type: "string", default: "2" },
    value: { type: "string", default: "256" },
    turns: { type: "string", default: "3" },
    large: { type: "string", default: "102400" },
    multi: { type: "string", default: "128" },
    depth: { type: "string", default: "30" },
    children: { type: "string", default: "200000" },
    zones: { type: "string", default: "500" },
    megabytes: { type: "string", default: "50" },
    nodes: { type: "string", default: "500000" },
    keys: { type: "string", default: "10000" },
    conflict: { type: "string", default: "lww" },
    rate: { type: "string" },
    only: { type: "string" },
    rounds: { type: "string", default: "1" },
    follower: { type: "boolean", default: false },
    help: { type: "boolean", short: "h" },
  },
});

const runs = {
  crowd: runCrowd,
  idle: runIdle,
  slow: runSlow,
  saturate: runSaturate,
  shapes: runShapes,
  backup: runBackup,
};

/** Where a run reports progress, and where servers log event loop delays. */
interface Surroundings {
  readonly say: (line: string) => void;
  readonly logOf: (name: string) => string;
  /** A temporary directory, removed at the end. */
  readonly directory: string;
}

/** The limit on V8's young generation that `npm start` sets for its nodes. */
const youngGeneration = "--max-semi-space-size=4";

process.exitCode = await main();

async function main(): Promise<number> {
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.once(signal, () => process.exit(130));
  if (values.help === true) {
    console.info(usage);
    return 0;
  }
  const [what = ""] = positionals;
  if (what === "backlog") return await runBacklog();
  if (what === "tenants" || what === "move") return await runZones(what);
  if (what === "floods") return await runFloods();
  if (what === "observation") return await runObservation();
  if (what === "groups") return await measureGroups(Number(values.seconds ?? 10)).then(() => 0);
  if (!isRun(what)) {
    console.error(usage);
    return 2;
  }
  await using scratch = new Scratch("scale");
  const logOf = (name: string): string => join(scratch.path, `${name}.loop`);
  const environmentOf = (name: string): Readonly<Record<string, string>> =>
    what === "crowd" ? watchedBy(logOf(name)) : {};
  await using cluster = await Cluster.start(scratch, 3, {}, { environmentOf });
  const surroundings = { say: sayer(), logOf, directory: scratch.path };
  console.info(JSON.stringify(await runs[what](cluster, surroundings), undefined, 2));
  return 0;
}

/** Returns a function that prints progress with the seconds elapsed. */
function sayer(): (line: string) => void {
  const startedMs = performance.now();
  return (line) => {
    console.info(`${Math.round((performance.now() - startedMs) / 1_000)} s: ${line}`);
  };
}

async function runZones(what: "tenants" | "move"): Promise<number> {
  const report = await (what === "move"
    ? moveLarge(Number(values.nodes), sayer())
    : addTenants(Number(values.zones), Number(values.megabytes), sayer()));
  console.info(JSON.stringify(report, undefined, 2));
  return report.faults.length === 0 ? 0 : 1;
}

async function runBacklog(): Promise<number> {
  const { conflict } = values;
  if (!isConflictPolicy(conflict)) {
    console.error(`there is no policy ${conflict}`);
    return 2;
  }
  await using scratch = new Scratch("backlog");
  const logOf = (name: string): string => join(scratch.path, `${name}.loop`);
  const environmentOf = (name: string): Readonly<Record<string, string>> => {
    const watched = watchedBy(logOf(name));
    return { ...watched, NODE_OPTIONS: `${watched.NODE_OPTIONS} ${youngGeneration}` };
  };
  await using platform = await ThreeRegions.start(scratch, environmentOf);
  const report = await mergeBacklog(platform, {
    keys: Number(values.keys),
    bytes: Number(values.value),
    conflict,
    rate: Number(values.rate ?? 100),
    seconds: Number(values.seconds ?? 10),
    logOf,
    say: sayer(),
  });
  console.info(JSON.stringify(report, undefined, 2));
  return 0;
}

async function runObservation(): Promise<number> {
  const { only } = values;
  const options = {
    sessions: Number(values.sessions),
    rate: Number(values.rate ?? 1_000),
    pages: 10,
    turns: Number(values.turns),
    seconds: Number(values.seconds ?? 5),
    say: sayer(),
  };
  const measures = { scrape: measureScrape, costs: measureCosts, dashboard: measureDashboard };
  for (const [name, measure] of Object.entries(measures)) {
    if ((only ?? name) !== name) continue;
    await using scratch = new Scratch(name);
    console.info(JSON.stringify({ [name]: await measure(scratch, options) }, undefined, 2));
  }
  return 0;
}

function isRun(name: string): name is keyof typeof runs {
  return Object.hasOwn(runs, name);
}

function runCrowd(cluster: Cluster, { say, logOf }: Surroundings): Promise<object> {
  const crowd = new Crowd(cluster, {
    sessions: Number(values.sessions),
    watchesPerSession: Number(values.watches),
    timeoutMs: Number(values.timeout),
    killed: Number(values.killed),
    loaders: Number(values.loaders),
    single: Number(values.single),
    niceness: Number(values.nice),
    sessionsPerConnection: 100,
    leaderKills: Number(values["leader-kills"]),
    changes: 5,
    restMs: Number(values.rest),
    loopLogs: cluster.nodes.map(({ name }) => logOf(name)),
    say,
  });
  return crowd.run();
}

function runIdle(cluster: Cluster, { say }: Surroundings): Promise<object> {
  return keepIdle(cluster, {
    sessions: Number(values.sessions),
    siblings: Number(values.siblings),
    processes: Number(values.processes),
    seconds: Number(values.seconds ?? 30),
    only: values.only,
    say,
  });
}

function runSlow(cluster: Cluster, { say }: Surroundings): Promise<object> {
  const { watchers, events, bytes } = values;
  const sizes = { watchers: Number(watchers), events: Number(events), bytes: Number(bytes) };
  return watchSlowly(cluster, { ...sizes, say });
}

function runSaturate(cluster: Cluster, { say }: Surroundings): Promise<object> {
  return saturate(cluster, {
    seconds: Number(values.seconds ?? 600),
    probeSeconds: 5,
    factor: Number(values.factor),
    sessions: Number(values.writers),
    processes: Number(values.processes),
    bytes: Number(values.value),
    say,
  });
}

async function runFloods(): Promise<number> {
  const options = {
    niceness: Number(values.nice),
    only: values.only,
    rounds: Number(values.rounds),
    isAtFollower: values.follower,
    say: sayer(),
  };
  console.info(JSON.stringify(await measureFloods(options), undefined, 2));
  return 0;
}

function runShapes(cluster: Cluster, { say }: Surroundings): Promise<object> {
  return writeShapes(cluster, {
    seconds: Number(values.seconds ?? 5),
    bytes: Number(values.large),
    operations: Number(values.multi),
    depth: Number(values.depth),
    children: Number(values.children),
    say,
  });
}

function runBackup(cluster: Cluster, { say, directory }: Surroundings): Promise<object> {
  return measureBackup(cluster, {
    seconds: Number(values.seconds ?? 8),
    turns: Number(values.turns),
    rate: Number(values.rate ?? 500),
    bytes: Number(values.value),
    directory,
    say,
  });
}
