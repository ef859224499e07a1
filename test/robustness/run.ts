import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import type { Meridian, Position } from "@meridian/client";

import { Recorder } from "../faults/recorder.ts";
import type { HistoryEvent } from "../linearizability/history.ts";
import { judge } from "../linearizability/judge.ts";
import type { SourceChange } from "../simulator/plant.ts";
import { patienceMs, until } from "../system/support/condition.ts";
import { HistoryReader } from "../system/support/history-reader.ts";
import { RecordedWatch } from "../system/support/recorded-watch.ts";
import { moveHome } from "../system/support/repeated-calls.ts";
import type { Scratch } from "../system/support/scratch.ts";
import { WatchModel } from "../watch-model/watch-model.ts";
import { Clients } from "./clients/clients.ts";
import { EtcdClient } from "./clients/etcd-client.ts";
import { Gateway } from "./clients/gateway.ts";
import { buildPrograms } from "./clients/programs.ts";
import { SdkClient } from "./clients/sdk-client.ts";
import { ZooKeeperClient } from "./clients/zookeeper-client.ts";
import { Crew } from "./crew.ts";
import { Faults } from "./faults.ts";
import { type Check, checks, type Finding, Findings, siteChecks } from "./findings.ts";
import { Log } from "./log.ts";
import {
  farOwner,
  home,
  Stage,
  strictRoot,
  threeReaders,
  threeSites,
  twoRegions,
} from "./stage.ts";
import { Values } from "./values.ts";
import { contenderTasks } from "./workloads/contenders.ts";
import { Crowd } from "./workloads/crowd.ts";
import { keyWatchTasks } from "./workloads/key-watches.ts";
import { deleteRange, keyTasks, range } from "./workloads/keys.ts";
import { lockTasks } from "./workloads/locks.ts";
import { nodeTasks } from "./workloads/nodes.ts";
import { oneTimeWatchTask } from "./workloads/one-time-watches.ts";
import { firstData, registersOf, registerTasks } from "./workloads/registers.ts";
import { renewalTasks } from "./workloads/renewals.ts";
import { areas, busyDirectories, fixed, moving, type Scene } from "./workloads/scene.ts";
import { sessionTasks } from "./workloads/sessions.ts";
import { fillWide, wide, wideTasks } from "./workloads/wide.ts";

/** Options for a run. */
export interface RunOptions {
  /** Seeds the faults and each client's operations, but not their interleaving. */
  readonly seed: number;
  /** How long to keep starting faults. With no planted bug, at least one full round runs. */
  readonly seconds: number;
  /** A dedicated directory for data, logs, histories and the report. */
  readonly scratch: Scratch;
  /** Whether the doors have a strict root, whose owner is in another region. */
  readonly isFar?: boolean;
  /** Whether no zone moves. Far doors then read and watch at their region's mirror. */
  readonly isStill?: boolean;
  /** Whether three regions serve the root's strict reads. Implies `isFar` and `isStill`. */
  readonly isReadLocally?: boolean;
  /** Whether the clients use voters at three distant sites. Implies `isStill`. */
  readonly hasSites?: boolean;
  /** A bug to plant in the servers. */
  readonly plant?: SourceChange | undefined;
  /** Prints a progress line. */
  readonly say: (line: string) => void;
}

/** The result of a run. */
export interface Report {
  /** The violations found. Empty if the run passed. */
  readonly findings: readonly Finding[];
  /** How often each guarantee was checked. */
  readonly counts: Findings["counts"];
  /** The errors that left outcomes unknown. */
  readonly errors: Clients["errors"];
}

/** Runs all clients concurrently on a dedicated platform under faults, and checks the results. */
export async function run(given: RunOptions): Promise<Report> {
  const options =
    given.isReadLocally || given.hasSites ? { ...given, isFar: true, isStill: true } : given;
  const { scratch, plant, isReadLocally } = options;
  const programs = await buildPrograms();
  const far = options.hasSites ? threeSites : farOwner;
  await using stage = await (options.isFar
    ? Stage.start(scratch, isReadLocally ? threeReaders : far, plant, strictRoot)
    : Stage.start(scratch, twoRegions, plant));
  const { root } = stage;
  const operator = await stage.connect({ deadlineMs: patienceMs(30_000) });
  const log = new Log(root);
  const addresses = stage.owners.map(({ address }) => address);
  const start = await mark(operator, root);
  using reader = new HistoryReader(addresses, start, (transaction) => log.add(transaction));
  if (options.isStill !== true) await createZone(operator, root);
  await createNodes(operator, root);
  if (isReadLocally)
    await operator.zones.put(root, { consistency: "strict", strictReads: "local" });
  const watched = { path: `${root}${fixed}/busy`, kind: "persistent-recursive" } as const;
  await using watch = await RecordedWatch.start(stage, { ...watched, withData: true });
  stage.ways.push(watch.proxies);
  using clients = new Clients(stage, programs);
  const findings = new Findings();

  await work(options, { stage, operator, clients, findings });

  await watch.stop();
  const { index } = await mark(operator, root);
  await reader.reaches(index);
  findings.settle(log);
  const [breach] = WatchModel.breachesOf(watch.log, reader.history);
  findings.note("watch-stream", breach && `not ${breach.property}: ${breach.text}`);
  const due = options.hasSites ? [...checks, ...siteChecks] : checks;
  for (const check of findings.all.length === 0 ? due : []) {
    if (!findings.counts[check]) findings.note(check, "the run has never checked this");
  }
  const report = { findings: findings.all, counts: findings.counts, errors: clients.errors };
  writeFileSync(join(scratch.path, "report.json"), `${JSON.stringify(report, null, 2)}\n`);
  return report;
}

/** Runs the linearizability checker on a history. */
export function judgeHistory(
  findings: Findings,
  check: Extract<Check, "linearizable" | "lock">,
  { events }: { readonly events: readonly HistoryEvent[] },
): void {
  const model = check === "lock" ? "mutex" : "register";
  const { verdict, explanation, operations } = judge(events, model, { ms: patienceMs(60_000) });
  const wrong = verdict === "linearizable" ? undefined : `${verdict}: ${explanation}`;
  findings.note(check, wrong, operations);
}

interface Parts {
  readonly stage: Stage;
  readonly operator: Meridian;
  readonly clients: Clients;
  readonly findings: Findings;
}

/** Runs the workloads under faults. After each fault, every task must make progress. */
async function work(options: RunOptions, parts: Parts): Promise<void> {
  const { seed, seconds, scratch, plant, say } = options;
  const { stage, operator, clients, findings } = parts;
  using registers = new Recorder(join(scratch.path, "history.jsonl"));
  using locks = new Recorder(join(scratch.path, "locks.jsonl"));
  const zooKeepers = async (): Promise<readonly ZooKeeperClient[]> => [
    new ZooKeeperClient(await clients.driver("kazoo")),
    new ZooKeeperClient(await clients.driver("go-zookeeper")),
  ];
  const nodeClients = [...(await zooKeepers()), await clients.sdk()];
  const etcd = new EtcdClient(await clients.driver("clientv3"));
  if (options.isReadLocally) etcd.onFall = (text) => findings.note("linearizable", text);
  const scene: Scene = { findings, values: new Values(), nodeClients, etcd };
  await until("etcd's door answers", 30_000, () => range(scene, `${fixed}/registers`));
  await etcd.compact(etcd.revision);
  using gateway = new Gateway(await stage.wayTo("etcd"));
  const ofSites = options.hasSites ? [contenderTasks, renewalTasks] : [];
  const writing = [
    new Crowd(gateway, findings),
    ...ofSites.flatMap((tasksOf) => tasksOf(gateway, findings)),
    ...registerTasks(scene, registers),
    ...[nodeTasks, keyTasks, wideTasks, sessionTasks].flatMap((tasksOf) => tasksOf(scene)),
    ...(await lockTasks(clients, locks)),
  ];
  const oneTime = (await zooKeepers()).map((client) => oneTimeWatchTask(scene, client));
  // The watchers stop first, because they wait for changes.
  using watchers = new Crew([...oneTime, ...keyWatchTasks(scene)], seed + 1, findings);
  using writers = new Crew(writing, seed + 2, findings);
  const advance = async (): Promise<boolean> => {
    await sleep(500);
    return (await Promise.all([writers.advances(), watchers.advances()])).every(Boolean);
  };
  const faults = new Faults(stage, operator, seed, options.isStill !== true);
  const startedMs = performance.now();
  const elapsed = (): number => (performance.now() - startedMs) / 1_000;
  let isLive = await advance();
  while (isLive && (elapsed() < seconds || !(faults.hasDoneRound || plant))) {
    say(`${elapsed().toFixed(1).padStart(6)} s ${await faults.next()}`);
    isLive = await advance();
  }
  if (isLive && options.isReadLocally) {
    await stage
      .untilReadLocally()
      .catch(({ message }: Error) => findings.note("progress", message));
  }
  isLive &&= (await watchers.stops()) && (await writers.stops());
  if (isLive) await until("the wide directory is deleted", 30_000, () => deleteWide(scene));
  judgeHistory(findings, "linearizable", registers);
  judgeHistory(findings, "lock", locks);
}

async function deleteWide(scene: Scene): Promise<true> {
  await deleteRange(scene, wide);
  return true;
}

/** Writes to the root that the doors create, and returns the position of that write. */
async function mark(operator: Meridian, root: string): Promise<Position> {
  const written = await until("the root takes a write", 30_000, () => operator.set(root, ""));
  return written.receipt.position;
}

async function createZone(operator: Meridian, root: string): Promise<void> {
  // The etcd door of a group serves only those zones of other homes that have moved there.
  const isStrict = root === strictRoot;
  const zone = isStrict
    ? { consistency: "strict" as const }
    : { consistency: "regional" as const, home };
  await operator.zones.put(root + moving, zone);
  if (isStrict) await moveHome(operator, root + moving, home);
}

async function createNodes(operator: Meridian, root: string): Promise<void> {
  const directories = [...busyDirectories, wide, ...areas.map((area) => `${area}/own`)];
  for (const path of directories) await operator.create(root + path, "", { parents: true });
  for (const path of areas.flatMap((area) => registersOf(area))) {
    await operator.create(root + path, firstData, { parents: true });
  }
  await fillWide(new SdkClient(operator, root));
}
