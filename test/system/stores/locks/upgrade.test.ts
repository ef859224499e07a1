/** Locks and leases of both doors and the SDK, through an upgrade, the way back, and finalizing. */
import { join } from "node:path";

import * as sdk from "@meridian/client";
import { openChannel } from "@meridian/transport";
import { expect, test } from "vitest";

import { Recorder } from "../../../faults/recorder.ts";
import { Driver, sessionTimeoutMs } from "../../../robustness/clients/driver.ts";
import { EtcdClient } from "../../../robustness/clients/etcd-client.ts";
import { Gateway } from "../../../robustness/clients/gateway.ts";
import {
  buildPrograms,
  type Library,
  missingPrograms,
} from "../../../robustness/clients/programs.ts";
import { SdkClient } from "../../../robustness/clients/sdk-client.ts";
import { ZooKeeperClient } from "../../../robustness/clients/zookeeper-client.ts";
import { Crew, type Task } from "../../../robustness/crew.ts";
import { Findings, siteChecks } from "../../../robustness/findings.ts";
import { Log } from "../../../robustness/log.ts";
import { judgeHistory } from "../../../robustness/run.ts";
import { Values } from "../../../robustness/values.ts";
import { contenderTasks, type LockCalls } from "../../../robustness/workloads/contenders.ts";
import { ofKeys, ofNodes } from "../../../robustness/workloads/registers.ts";
import { renewalTasks } from "../../../robustness/workloads/renewals.ts";
import { areas, type Scene } from "../../../robustness/workloads/scene.ts";
import { sessionTasks } from "../../../robustness/workloads/sessions.ts";
import { patienceMs, until } from "../../support/condition.ts";
import { earlierRelease, hasEarlierRelease } from "../../support/earlier-release.ts";
import { printFigure, timed } from "../../support/figures.ts";
import { HistoryReader } from "../../support/history-reader.ts";
import { program } from "../../support/program.ts";
import { type Contender, counterTasks, type Records } from "./guarded-counter.ts";
import { StorePlatform, threeNodes } from "../store-platform.ts";

const seed = 1;
const regions = Object.keys(threeNodes.processes);
/** The process and the region of a second cluster, which has one voter. */
const apart = "sa";
const plan = {
  ...threeNodes,
  regions: { [apart]: { voters: 1 } },
  processes: { ...threeNodes.processes, [apart]: [`${apart}-1`] },
  hasGlobalDoors: true,
};
const [keys, znodes] = ["/stores/keys", "/stores/znodes"];
/** The timeout of the sessions that must outlast all restarts: the most that a door grants. */
const lastingMs = 40_000;
/** How many steps each client completes in each phase. */
const stepsMin = 2;

test("locks and leases pass the judge during an upgrade and the way back", async (context) => {
  context.skip(!hasEarlierRelease(), "needs the last release in the repository's history");
  const install = missingPrograms();
  context.skip(install !== undefined, `needs kazoo and Go: ${install}`);
  const built = earlierRelease();
  const released = join(built, "packages/cli/bin/meridian.js");
  await using platform = await StorePlatform.start(plan, released);
  await using clients = await openClients(platform, built);
  const { operator } = clients;
  const log = new Log(keys);
  const mark = async () =>
    (await operator.create("/global/mark", "", { sequential: true })).receipt;
  const start = (await mark()).position;
  using reader = new HistoryReader(globalEndpointsOf(platform), start, (entry) => log.add(entry));
  using locks = new Recorder(join(platform.scratch.path, "locks.jsonl"));
  using counters = new Recorder(join(platform.scratch.path, "counters.jsonl"));
  const [findings, waits] = [new Findings(), new Waits()];
  const records = { locks, counters, onWait: waits.add };
  const scene = await leaseScene(clients, findings);
  const sessionsNow = () => Promise.all(scene.nodeClients.map((client) => client.session()));
  const sessions = await until("the sessions are open", 30_000, async () => {
    const ids = await sessionsNow();
    // A ZooKeeper library reports 0 until it has connected.
    const isOpening = scene.nodeClients.some(
      (client, at) => client instanceof ZooKeeperClient && ids[at] === "0",
    );
    return isOpening ? undefined : ids;
  });
  const tasks = [
    ...(await lockTasks(clients, records)),
    ...contenderTasks(lockCalls(clients.gateway(), records), findings),
    ...sessionTasks(scene),
  ];
  using crew = new Crew(tasks, seed, findings);
  const advance = async (phase: string): Promise<void> => {
    for (let step = 0; step < stepsMin; step += 1) {
      await crew.advances();
      expect({ [phase]: findings.all }).toEqual({ [phase]: [] });
    }
    waits.print(phase);
  };

  await advance("on the last release");
  await replaceNodes(platform, program, (node) => advance(`upgrading ${node}`));
  await renewLeasesLate(clients.gateway(), findings);
  await advance("on this release");
  await replaceNodes(platform, released, (node) => advance(`taking back ${node}`));
  await replaceNodes(platform, program, () => Promise.resolve());
  await until("the upgrade is finalized", 30_000, () => platform.must("fleet", "finalize"));
  await advance("finalized");

  expect(await sessionsNow()).toEqual(sessions);
  await crew.stops();
  await reader.reaches((await mark()).position.index);
  findings.settle(log);
  judgeHistory(findings, "lock", locks);
  judgeHistory(findings, "linearizable", counters);
  printFigure("checked", JSON.stringify(findings.counts));
  expect(findings.all).toEqual([]);
  expect(Object.keys(findings.counts)).toEqual(
    expect.arrayContaining([...siteChecks, "lock", "linearizable", "session", "lease"]),
  );
  expectGuarded(locks, counters);
  expectJudgeToFail(locks, counters);
});

/** Only a write that has outlived its call, or its holder's turn, may get in a holder's way. */
function expectGuarded(locks: Recorder, counters: Recorder): void {
  const lapses = locks.events.filter(({ type, f }) => type === "info" && f === "release").length;
  const { applied, unknown, codes } = counters.tally;
  printFigure("counters", JSON.stringify({ applied, lapses, codes }));
  expect(codes["BAD_VERSION"] ?? 0).toBeLessThanOrEqual(unknown + lapses);
}

/** Changes the run's own histories: a holder keeps its lock, and a write is left out. */
function expectJudgeToFail(locks: Recorder, counters: Recorder): void {
  const first = locks.events.find(({ type }) => type === "ok")?.process;
  const kept = locks.events.filter(({ f, process }) => f !== "release" || process !== first);
  const lost = counters.events.filter(({ value }) => JSON.stringify(value) !== "[null,1]");
  const findings = new Findings();
  judgeHistory(findings, "lock", { events: kept });
  judgeHistory(findings, "linearizable", { events: lost });
  expect(findings.all).toEqual([
    { check: "lock", text: expect.stringMatching(/^violated/) },
    { check: "linearizable", text: expect.stringMatching(/^violated/) },
  ]);
}

/** Restarts the region, the followers and then the leader, so that it leads the other release. */
async function replaceNodes(
  platform: StorePlatform,
  release: string,
  afterEach: (node: string) => Promise<void>,
): Promise<void> {
  platform.program = release;
  await platform.stop(apart, "SIGTERM");
  platform.run(apart);
  await until(`${apart} serves`, 40_000, () => platform.must("sync", `/regions/${apart}`));
  await afterEach(`${apart}, the region`);
  for (const left = new Set(regions); left.size > 0;) {
    const leader = await leaderOf(platform);
    const region = [...left].find((it) => it !== leader) ?? leader;
    left.delete(region);
    await platform.stop(region, "SIGTERM");
    platform.run(region);
    await leaderOf(platform);
    await afterEach(`${region}, ${region === leader ? "the leader" : "a follower"}`);
    expect(platform.dead).toEqual([]);
  }
}

function globalEndpointsOf(platform: StorePlatform): readonly string[] {
  return platform.endpoints.filter((it) => !it.startsWith(`${platform.hostOf(`${apart}-1`)}:`));
}

/** Waits until all global voters respond and follow one leader. Returns the leader's region. */
function leaderOf(platform: StorePlatform): Promise<string> {
  const endpoints = globalEndpointsOf(platform);
  return until("all nodes follow one leader", 40_000, async () => {
    const statuses = endpoints.map(async (address) => {
      const channel = openChannel(address);
      return await channel.status({ deadlineMs: patienceMs(3_000) }).finally(() => channel.close());
    });
    const [leader, ...others] = new Set((await Promise.all(statuses)).map((it) => it.leader));
    return others.length === 0 ? regions.find((it) => leader?.startsWith(`${it}-`)) : undefined;
  });
}

/** Creates the two stores, and returns the means to open clients that know all three nodes. */
async function openClients(platform: StorePlatform, built: string) {
  const doorsOf = async (name: string, protocol: string): Promise<string> => {
    const addressAt = await platform.create(name, protocol);
    return Object.values(threeNodes.processes).flat().map(addressAt).join();
  };
  const [etcd, zookeeper] = [await doorsOf("keys", "etcd"), await doorsOf("znodes", "zookeeper")];
  const programs = await buildPrograms();
  const released = (await import(join(built, "packages/client/dist/index.js"))) as typeof sdk;
  const endpoints = globalEndpointsOf(platform);
  const [opened, sessions] = [[] as Disposable[], [] as sdk.Meridian[]];
  const own = <T extends Disposable>(client: T): T => {
    opened.push(client);
    return client;
  };
  const connect = async (library: typeof sdk, timeoutMs: number): Promise<sdk.Meridian> => {
    const region = regions[sessions.length % regions.length];
    const patience = { connectDeadlineMs: patienceMs(30_000), deadlineMs: patienceMs(30_000) };
    const options = { endpoints, region, sessionTimeoutMs: timeoutMs, ...patience };
    const client = await library.connect(options);
    sessions.push(client);
    return client;
  };
  return {
    gateway: () => own(new Gateway(etcd)),
    operator: await connect(sdk, lastingMs),
    driver(library: Library, timeoutMs = sessionTimeoutMs): Driver {
      const doors = library === "clientv3" ? etcd : zookeeper;
      return own(new Driver(library, programs[library], doors, timeoutMs));
    },
    async sdk(release: "current" | "released", root: string, timeoutMs = sessionTimeoutMs) {
      return new SdkClient(await connect(release === "current" ? sdk : released, timeoutMs), root);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      for (const each of opened) each[Symbol.dispose]();
      await Promise.all(sessions.map((client) => client.close()));
    },
  };
}

type Clients = Awaited<ReturnType<typeof openClients>>;

/** Four locks with a counter each. The SDKs share theirs with clientv3 and with kazoo. */
async function lockTasks(clients: Clients, records: Records): Promise<readonly Task[]> {
  const ofDoor = (library: Library): Contender => {
    const locker = clients.driver(library);
    const isEtcd = library === "clientv3";
    const store = isEtcd ? ofKeys(new EtcdClient(locker)) : ofNodes(new ZooKeeperClient(locker));
    return { locker, store };
  };
  const ofSdk = async (release: "current" | "released", root: string): Promise<Contender> => {
    const locker = await clients.sdk(release, root);
    return { locker, store: { ...ofNodes(locker), name: `the ${release} SDK` } };
  };
  const fenced = (contender: Contender): Contender => ({ ...contender, hasTokens: true });
  const regional = `/regions/${apart}`;
  const directories = [`${keys}/etcd`, `${znodes}/zookeeper`, `${znodes}/sdk`, `${regional}/apart`];
  for (const directory of directories)
    await clients.operator.create(`${directory}/count`, "", { parents: true });
  const contenders = {
    "/etcd": [fenced(ofDoor("clientv3")), fenced(ofDoor("clientv3")), await ofSdk("current", keys)],
    "/zookeeper": [fenced(ofDoor("kazoo")), ofDoor("go-zookeeper")],
    "/sdk": [
      fenced(await ofSdk("current", znodes)),
      fenced(await ofSdk("released", znodes)),
      ofDoor("kazoo"),
    ],
    "/apart": [fenced(await ofSdk("current", regional)), fenced(await ofSdk("released", regional))],
  };
  return Object.entries(contenders).flatMap(([path, all]) => counterTasks(path, all, records));
}

/** The clients that hold ephemeral znodes and leased keys. */
async function leaseScene(clients: Clients, findings: Findings): Promise<Scene> {
  for (const area of areas)
    await clients.operator.create(`${znodes}${area}/own`, "", { parents: true });
  const nodeClients = [
    new ZooKeeperClient(clients.driver("kazoo", lastingMs)),
    new ZooKeeperClient(clients.driver("go-zookeeper", lastingMs)),
    await clients.sdk("current", znodes, lastingMs),
  ];
  const etcd = new EtcdClient(clients.driver("clientv3"));
  return { findings, values: new Values(), nodeClients, etcd };
}

/** Renews leases just as they end. */
async function renewLeasesLate(gateway: Gateway, findings: Findings): Promise<void> {
  using crew = new Crew(renewalTasks(gateway, findings), seed, findings);
  await until("late renewals are checked", 30_000, () => findings.counts.renewal);
  await crew.stops();
  gateway[Symbol.dispose]();
}

/** Reports the waits in etcd's `Lock` and `Election` services. */
function lockCalls(gateway: Gateway, records: Records): LockCalls {
  return {
    call: gateway.call.bind(gateway),
    grant: gateway.grant.bind(gateway),
    revoke: gateway.revoke.bind(gateway),
    has: gateway.has.bind(gateway),
    async insist(method, body) {
      const { value, elapsedMs } = await timed(() => gateway.insist(method, body));
      records.onWait(`the gateway's ${method}`, elapsedMs);
      return value;
    },
  };
}

/** The waits for locks that have ended in the present phase. */
class Waits {
  #count = 0;
  #longest = { client: "", ms: 0 };

  readonly add = (client: string, ms: number): void => {
    this.#count += 1;
    if (ms > this.#longest.ms) this.#longest = { client, ms };
  };

  /** Prints the longest wait, and begins the next phase. */
  print(phase: string): void {
    const { client, ms } = this.#longest;
    printFigure(phase, `longest of ${this.#count} waits ${Math.round(ms)} ms, by ${client}`);
    [this.#count, this.#longest] = [0, { client: "", ms: 0 }];
  }
}
