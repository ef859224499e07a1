/** A native client, the SDK and a door share a counter and a lock while every component fails. */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test, type TestContext } from "vitest";

import type { HistoryEvent } from "../../linearizability/history.ts";
import { judge } from "../../linearizability/judge.ts";
import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { Proxies } from "../support/proxy.ts";
import { claimPorts, Scratch } from "../support/scratch.ts";
import { etcdClient, kazooClient, type KeyClient, sdkClient } from "./key-clients.ts";
import { killLeader, level, RealSystem, root, type SystemKind, zookeeper } from "./real-systems.ts";

const [counter, lock] = ["/app/counter", "/app/lock"];

/** Clients that increment by compare-and-set and contend for a lock until they are disposed of. */
class Contenders implements AsyncDisposable {
  readonly history: HistoryEvent[] = [];
  readonly overlaps: string[] = [];
  /** Number of acknowledged increments and lock turns per client. */
  readonly #done = new Map<string, number>();
  readonly #running: Promise<void>[];
  #holder: string | undefined;
  #isOver = false;

  constructor(makers: Readonly<Record<string, () => KeyClient>>) {
    this.#running = Object.entries(makers).flatMap(([name, make]) => [
      this.#repeat(`${name} counts`, make(), (...turn) => this.#count(...turn)),
      this.#repeat(`${name} locks`, make(), (...turn) => this.#lock(...turn)),
    ]);
  }

  /** Waits until every client has succeeded again. */
  async progress(): Promise<void> {
    const before = new Map(this.#done);
    const late = () =>
      [...before].filter(([name, count]) => (this.#done.get(name) ?? 0) < count + 2);
    await until("all go on", 90_000, () => late().length === 0 || undefined).catch(
      (cause: unknown) => {
        throw new Error(`no progress: ${late().join("; ")}`, { cause });
      },
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
  }

  async #repeat(
    name: string,
    client: KeyClient,
    turn: (process: string, client: KeyClient, name: string) => Promise<boolean>,
  ): Promise<void> {
    this.#done.set(name, 0);
    for (let number = 0; !this.#isOver; number += 1) {
      const isDone = await turn(`${name} ${number}`, client, name).catch(() => false);
      if (isDone) this.#done.set(name, (this.#done.get(name) ?? 0) + 1);
      await sleep(Math.random() * 120);
    }
  }

  async #count(process: string, client: KeyClient): Promise<boolean> {
    const record = (type: HistoryEvent["type"], f: string, value: unknown): void => {
      this.history.push({ process, type, f, value });
    };
    record("invoke", "read", null);
    const found = await client.read(counter).catch((error: unknown) => {
      record("fail", "read", null);
      throw error;
    });
    record("ok", "read", found?.text ?? null);
    // Each value is unique, so the history shows which client wrote it.
    const values = [found?.text, `${Number.parseInt(found?.text ?? "") + 1} by ${process}`];
    record("invoke", "cas", values);
    const isDone = await client
      .write(counter, values[1] ?? "", found?.version)
      .catch(() => undefined);
    record(isDone === undefined ? "info" : isDone ? "ok" : "fail", "cas", values);
    return isDone === true;
  }

  /** A write with an unknown outcome may have taken the lock, so each turn ends with a check. */
  async #lock(_: string, client: KeyClient, name: string): Promise<boolean> {
    const isHeld = await client.own(lock, name).catch(() => false);
    if (isHeld) {
      if (this.#holder !== undefined) this.overlaps.push(`${name} and ${this.#holder}`);
      this.#holder = name;
      await sleep(15);
      this.#holder = undefined;
    }
    const found = await client.read(lock);
    if (found?.text === name) await client.remove(lock, found.version);
    return isHeld;
  }
}

/** Declares a test for each kind of backend. */
export function testContention(kinds: readonly SystemKind[]): void {
  test.for(kinds)("in front of $name", (kind, context) => expectOneHistory(kind, context));
}

async function expectOneHistory(kind: SystemKind, context: TestContext): Promise<void> {
  context.skip(!kind.isThere, `needs it: ${kind.remedy}`);
  await using scratch = new Scratch("contention");
  await using system = await RealSystem.start(kind);
  await using proxies = await Proxies.before([system.server]);
  const address = system.addressAt(proxies.addressOf(system.server));
  const base = await claimPorts("servers");
  const doorOf = (node: string): string => `127.0.0.1:${base + Number(node.at(-1))}`;
  const isTree = kind === zookeeper;
  const native = system.client();
  await native.write(counter, "0");
  await using cluster = await Cluster.start(scratch, 3, (node) => ({
    backend: [{ address, root }, { address: "meridian" }],
    backendPolicy: { dwellMs: 1_000 },
    doors: { [isTree ? "zookeeper" : "etcd"]: { listen: doorOf(node), root } },
  }));
  expect((await cluster.run(["backends", "hold"])).code).toBe(0);
  const meridian = await cluster.client();
  const sdk = sdkClient(meridian, root);
  const doors = cluster.nodes.map(({ name }) => doorOf(name));
  const door = () => (isTree ? kazooClient(doors.join(), scratch) : etcdClient(doors[0] ?? ""));

  // While the authority is unchanged, all clients see a single history.
  await using contenders = new Contenders({ native: () => system.client(), sdk: () => sdk, door });
  const faults = [
    () => system.restart(),
    () => sleep(1_500, system.signal("SIGSTOP")).then(() => system.signal("SIGCONT")),
    () => sleep(1_500, (proxies.dark = true)).then(() => (proxies.dark = false)),
    () => killLeader(cluster),
    () => killLeader(cluster),
  ];
  await contenders.progress();
  for (const fault of faults) {
    await fault();
    await contenders.progress();
  }
  await contenders[Symbol.asyncDispose]();
  const { verdict, explanation } = judge(contenders.history, "register", { initial: "0" });
  expect([verdict, explanation, contenders.overlaps]).toEqual(["linearizable", undefined, []]);
  expect(await level(cluster)).toMatchObject([{ epoch: 1, lost: 0 }]);

  await loseData(cluster, system, sdk);

  // Across a forced switch, each native write is either adopted or journaled.
  await cluster.run(["backends", "release"]);
  const stranded = system.client();
  proxies.dark = true;
  await stranded.write(counter, "loses");
  await stranded.write("/app/other", "is adopted");
  await meridian.set(root + counter, "wins");
  proxies.dark = false;
  await level(cluster, ({ authority, epoch }) => authority === address && epoch === 3);
  for (const client of [sdk, stranded]) {
    expect(await client.read(counter)).toMatchObject({ text: "wins" });
    expect(await client.read("/app/other")).toMatchObject({ text: "is adopted" });
    expect(await client.read("/app/held")).toMatchObject({ isOwned: true });
  }
  expect((await cluster.run(["journal", "ls"])).stdout).toContain("counter");
}

/** Checks that a backend that loses data gets all acknowledged writes back. */
async function loseData(cluster: Cluster, system: RealSystem, sdk: KeyClient): Promise<void> {
  await sdk.own("/app/held", "sdk");
  let restore = (): void => undefined;
  await system.restart(() => (restore = system.backUp()));
  for (const [text, lose] of [
    ["restored", () => restore()],
    ["wiped", () => system.wipe()],
  ] as const) {
    await level(cluster);
    await sdk.write(counter, text);
    await system.restart(lose);
    const reader = system.client();
    await until(text, 60_000, async () => (await reader.read(counter))?.text === text || undefined);
    await level(cluster);
    expect(await sdk.read(counter)).toMatchObject({ text });
    expect(await reader.read("/app/held")).toMatchObject({ isOwned: true });
  }
}
