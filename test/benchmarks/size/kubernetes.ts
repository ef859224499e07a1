/** Stores with the data of Kubernetes clusters. The first also has a cluster's traffic. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { etcdctl } from "../../system/stores/line-program.ts";
import { until } from "../../system/support/condition.ts";
import type { Cluster } from "./clusters.ts";
import { below, EtcdClient } from "./etcd-client.ts";
import { fill, podOf, type Put, putOf } from "./pods.ts";
import { mebibyte, type Sheet } from "./sheet.ts";

/** The number of stores, of pods in each, and of seconds of traffic. */
export type Size = Readonly<Record<"stores" | "count" | "seconds", number>>;

/** Writes in each tenth of a second. */
const perTick = { pods: 15, heartbeats: 5, events: 2 };
const openMax = 300;
/** etcd's `Compare.CompareTarget.MOD`. */
const modRevision = 2;

export class Store {
  readonly prefix: string;
  readonly count: number;
  /** The revision at the start of each second of traffic. */
  readonly marks: number[] = [];
  /** A member that gets no calls. */
  spared: number | undefined;
  readonly #clients: readonly EtcdClient[];
  readonly #sheet: Sheet;
  readonly #revisions = new Map<string, number>();
  #latest = 0;
  #compacted = 0;

  constructor(name: string, addresses: readonly string[], count: number, sheet: Sheet) {
    [this.prefix, this.count, this.#sheet] = [`/${name}/`, count, sheet];
    this.#clients = addresses.map((address) => new EtcdClient(address));
  }

  at(member: number): EtcdClient {
    const clients = this.#clients.filter((_, at) => at !== this.spared);
    return clients[member % clients.length] as EtcdClient;
  }

  async reconnect(): Promise<void> {
    for (const client of this.#clients) client[Symbol.dispose]();
    await sleep(100);
  }

  fill(): Promise<void> {
    return fill(this.at(0), this, (put, revision) => this.#note(put, revision));
  }

  async list(revision = 0): Promise<void> {
    const found = await this.at(1).list(`${this.prefix}pods/`, revision);
    this.#sheet.expect("pods listed", found, this.count);
  }

  /** Updates keys under a watch, with one list and one compaction. A slow system takes longer. */
  async traffic(seconds: number, leaseSeconds = 3_600): Promise<void> {
    const [{ prefix, marks }, open] = [this, new Set<Promise<unknown>>()];
    const track = (call: Promise<unknown>): void => {
      const ended = call.catch((error: unknown) => this.#sheet.faults.push(String(error)));
      open.add(ended);
      void ended.then(() => open.delete(ended));
    };
    const first = 10 * marks.length;
    let [events, writes] = [0, 0];
    const request = { ...below(prefix), start_revision: this.#latest + 1, prev_kv: true };
    const watch = this.at(2).open("Watch/Watch", { create_request: request }, (answer) => {
      // The keys of an earlier lease may expire meanwhile.
      events += answer.events.filter((it) => !(it as { type?: number }).type).length;
    });
    const { ID: lease } = await this.at(0).call("Lease/LeaseGrant", { TTL: leaseSeconds });
    const sinceMs = performance.now();
    for (let tick = 0; tick < seconds * 10; tick += 1) {
      await sleep(Math.max(0, sinceMs + tick * 100 - performance.now()));
      while (open.size > openMax) await sleep(5);
      if (tick % 10 === 0) marks.push(this.#latest);
      // As Kubernetes does, it keeps the last five minutes.
      const revision = marks.at(-300) ?? marks[0] ?? 0;
      if (tick === seconds && revision > this.#compacted) track(this.#compact(revision));
      if (tick === seconds * 2 && this.spared === undefined) track(this.list());
      const send = (count: number, make: (number: number) => Put): void => {
        for (let at = (first + tick) * count; at < (first + tick + 1) * count; at += 1)
          track(this.#update(this.at(at), make(at)).then(() => (writes += 1)));
      };
      send(perTick.pods, (at) => this.#updated(at));
      send(perTick.heartbeats, (at) => putOf(`${prefix}leases/node-${at % 5_000}`, 500));
      send(perTick.events, (at) => ({ ...putOf(`${prefix}events/${at}`, 600), lease }));
    }
    await Promise.all(open);
    await until("the watch has all events", 20_000, () => events >= writes || undefined);
    // A write that has timed out may have an event too.
    if (this.#sheet.faults.length === 0) this.#sheet.expect("events", events, writes);
    watch.close();
  }

  /** How many seconds of the traffic's revisions a member can read. */
  async depth(member: number): Promise<number> {
    let [low, high] = [0, this.marks.length];
    while (low < high) {
      const at = (low + high) >> 1;
      const { key } = this.#updated(at * 10 * perTick.pods);
      try {
        await this.at(member).call("KV/Range", { key, revision: this.marks[at] });
        high = at;
      } catch (error) {
        if (!String(error).includes("compacted")) throw error;
        low = at + 1;
      }
    }
    return this.marks.length - low;
  }

  /** A node with a small history has compacted by itself, which Kubernetes accepts too. */
  async #compact(revision: number): Promise<void> {
    this.#compacted = revision;
    try {
      await this.at(0).call("KV/Compact", { revision });
    } catch (error) {
      if (!String(error).includes("compacted")) throw error;
    }
  }

  #updated(number: number): Put {
    return podOf(this.prefix, (number * 7_919) % this.count);
  }

  /** Writes as Kubernetes does: only if the key has not changed. */
  async #update(client: EtcdClient, put: Put): Promise<void> {
    const known = this.#revisions.get(put.key.toString()) ?? 0;
    const compare = { key: put.key, target: modRevision, mod_revision: known };
    this.#note(put, await client.put([put], [compare]));
  }

  #note({ key, value }: Put, revision: number): void {
    this.#revisions.set(key.toString(), revision);
    this.#latest = Math.max(this.#latest, revision);
    this.#sheet.writtenBytes += key.length + value.length;
  }
}

/** Runs some work beside a small put every 100 ms, and notes how long those take. */
async function probed(
  sheet: Sheet,
  small: Store,
  when: string,
  work: () => Promise<unknown>,
): Promise<void> {
  const [timesMs, done] = [[] as number[], new AbortController()];
  const probe = async (): Promise<void> => {
    for (; !done.signal.aborted; await sleep(100)) {
      const sinceMs = performance.now();
      const put = small.at(0).put([putOf("/probe", 1)]);
      await put.catch((error: unknown) => sheet.faults.push(String(error)));
      timesMs.push(Math.round(performance.now() - sinceMs));
    }
  };
  await Promise.all([probe(), work().finally(() => done.abort())]);
  timesMs.sort((a, b) => a - b);
  const figures = [0.5, 0.99, 1].map((it) => timesMs[Math.ceil(it * timesMs.length) - 1] ?? NaN);
  sheet.note(`a small put ${when}, ms: p50 / p99 / longest`, ...figures);
}

export async function measureKubernetes(cluster: Cluster, sheet: Sheet, size: Size): Promise<void> {
  const open = async (name: string) =>
    new Store(name, await cluster.store(name, "etcd"), size.count, sheet);
  const [small, busy] = [await open("small"), await open("busy")];
  const all = [busy];
  while (all.length < size.stores) all.push(await open(`idle-${all.length}`));
  for (const at of [0, 1, 2]) await until("it serves", 30_000, () => busy.at(at).ping());
  const { term } = await busy.at(0).status();
  const file = join(cluster.directory, "saved.db");
  await probed(sheet, small, "meanwhile", async () => {
    await sheet.phase("fill", async () => {
      for (const store of all) await store.fill();
    });
    sheet.note("MiB of data", Math.round(sheet.writtenBytes / mebibyte));
    await sheet.phase("traffic", () => busy.traffic(size.seconds));
    sheet.note(`seconds of revisions, of ${size.seconds}`, await busy.depth(1));
    await sheet.phase("list", () => busy.list());
    await sheet.phase("list at a revision of 30 s ago", () =>
      busy.list(busy.marks.at(-30) ?? busy.marks[0]),
    );
    await sheet.phase("snapshot save", async () => {
      using save = etcdctl(busy.at(1).address, "snapshot", "save", file);
      if ((await save.ended) !== 0) sheet.faults.push(save.output);
    });
  });
  rmSync(file, { force: true });
  const last = await busy.at(2).status();
  sheet.note("elections", last.term - term);
  const at = last.isLeader ? 1 : 2;
  const check = async (what: string): Promise<void> => {
    sheet.note(`${what}: seconds of revisions`, await busy.depth(at));
    for (const store of all) {
      const request = { ...below(`${store.prefix}pods/`), count_only: true };
      sheet.expect("pods", (await store.at(at).call("KV/Range", request))["count"], size.count);
    }
  };
  const serves = async (): Promise<unknown> => {
    // After a snapshot, etcd refuses to announce a new member until that has applied an entry.
    await small.at(0).call("KV/Put", putOf("/probe", 1), 1_000);
    return await Promise.all(all.map((it) => it.at(at).ping()));
  };
  await sheet.comebacks(at, serves, check);
  await rebuildUnderLoad(cluster, sheet, small, busy);
  if (cluster.command !== undefined && size.stores > 1) await operate(cluster, sheet, all);
}

/** Replaces a follower while the others have the traffic. An election counts as a fault. */
async function rebuildUnderLoad(
  cluster: Cluster,
  sheet: Sheet,
  small: Store,
  busy: Store,
): Promise<void> {
  for (const at of [0, 1, 2]) await until("it serves", 60_000, () => busy.at(at).ping());
  const { term, isLeader } = await busy.at(2).status();
  const at = isLeader ? 1 : 2;
  const client = busy.at(at);
  await cluster.wipe(at);
  busy.spared = at;
  await probed(sheet, small, "before a rebuild", () => busy.traffic(5));
  cluster.members[at]?.start();
  const sinceMs = performance.now();
  let tookMs: number | undefined;
  const serves = until("the new member serves", 300_000, () => client.ping()).finally(() => {
    tookMs = performance.now() - sinceMs;
  });
  const load = async (): Promise<void> => {
    for (let isDone = false; !isDone; isDone = tookMs !== undefined) await busy.traffic(5);
  };
  await probed(sheet, small, "during a rebuild", () => Promise.all([serves, load()]));
  busy.spared = undefined;
  sheet.note("an empty member serves, under load: s", (tookMs ?? NaN) / 1_000);
  sheet.expect("elections during the rebuild", (await client.status()).term - term, 0);
  sheet.expect("seconds of revisions at the new member", await busy.depth(at), busy.marks.length);
}

/** Backs up all stores, and moves each to the home `other`. */
async function operate(cluster: Cluster, sheet: Sheet, all: readonly Store[]): Promise<void> {
  const [small] = await cluster.store("staying", "etcd");
  using client = new EtcdClient(small ?? "");
  const [{ term }, place] = [await client.status(), join(cluster.directory, "backups")];
  await sheet.phase("backup", async () => cluster.command?.("backup", "create", "--to", place));
  rmSync(place, { recursive: true });
  await sheet.phase("moves", async () => {
    for (const { prefix } of all)
      await cluster.command?.("store", "move", prefix.slice(1, -1), "--to", "other");
  });
  await sheet.phase("lists at the new home", async () => {
    for (const store of all) await store.list();
  });
  sheet.note("elections meanwhile", (await client.status()).term - term);
}
