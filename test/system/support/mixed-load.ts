import { setTimeout as sleep } from "node:timers/promises";

import type { Changes, Meridian, SessionEvent } from "@meridian/client";

/** Options for the load. */
export interface MixedLoadOptions {
  /** The path under which all operations happen. It must exist. */
  readonly root: string;
  /** Creates a client. The load closes it. */
  readonly connect: (onSession: (event: SessionEvent) => void) => Promise<Meridian>;
  /** Number of clients. Each has a session, and a worker for each kind of operation. */
  readonly clients: number;
  /**
   * Interval between the starts of a client's operations of one kind. Delayed operations catch up,
   * so a pause does not lower the rate.
   */
  readonly paceMs: number;
}

/** Violations found by the load. All lists are empty if every guarantee held. */
export interface LoadTrouble {
  /** Operations that failed, with their codes. */
  readonly failures: readonly string[];
  readonly lostSessions: readonly string[];
  /** Acknowledged writes that the cluster does not have. */
  readonly lost: readonly string[];
}

/** One client's workload and its expected final state. */
interface Worker {
  readonly client: Meridian;
  readonly home: string;
  /** The change stream of the node `told`. */
  readonly changes: Changes;
  /** Nodes that were acknowledged as created and not deleted. */
  readonly present: Set<string>;
  readonly deleted: Set<string>;
  /** Last acknowledged data of the node `value`. */
  value: number;
  sum: number;
  jobs: number;
}

/** Runs operations of every kind concurrently, and records which were acknowledged. */
export class MixedLoad {
  readonly #options: MixedLoadOptions;
  readonly #workers: Worker[] = [];
  readonly #failures: string[] = [];
  readonly #lostSessions: string[] = [];
  #running: readonly Promise<void>[] = [];
  #isStopped = false;
  #count = 0;
  #slowestMs = 0;

  private constructor(options: MixedLoadOptions) {
    this.#options = options;
  }

  /** Connects the clients and starts the load. */
  static async start(options: MixedLoadOptions): Promise<MixedLoad> {
    const load = new MixedLoad(options);
    for (let number = 0; number < options.clients; number += 1) await load.#join(number);
    load.#running = load.#workers.flatMap((worker) => load.#kindsOf(worker));
    return load;
  }

  /** Number of completed operations. */
  get count(): number {
    return this.#count;
  }

  /** Duration of the slowest operation. */
  get slowestMs(): number {
    return this.#slowestMs;
  }

  /** Stops the load and compares the stored data with the acknowledged writes. */
  async stop(): Promise<LoadTrouble> {
    this.#isStopped = true;
    await Promise.all(this.#running);
    const lost = (await Promise.all(this.#workers.map((worker) => this.#lostOf(worker)))).flat();
    await Promise.all(this.#workers.map(({ client }) => client.close()));
    const lostSessions = this.#lostSessions;
    return { failures: this.#failures, lostSessions, lost };
  }

  async #join(number: number): Promise<void> {
    const { root, connect } = this.#options;
    const client = await connect(({ state, sessionId }) => {
      if (state === "expired") this.#lostSessions.push(String(sessionId));
    });
    const home = `${root}/load-${number}`;
    await client.create(home, "");
    await client.create(`${home}/value`, "0");
    await client.create(`${home}/jobs`, "");
    await client.create(`${home}/told`, "");
    await client.create(`${home}/own`, "", { ephemeral: true });
    const changes = client.changes({ prefix: `${home}/told` });
    await changes.ready;
    const counts = { value: 0, sum: 0, jobs: 0 };
    this.#workers.push({
      client,
      home,
      changes,
      present: new Set(),
      deleted: new Set(),
      ...counts,
    });
  }

  #kindsOf(worker: Worker): readonly Promise<void>[] {
    const { client, home, changes } = worker;
    const counter = client.counter(`${home}/sum`);
    const queue = client.queue(`${home}/queue`);
    return [
      this.#repeat("create", async (turn) => {
        await client.create(`${home}/n${turn}`, String(turn));
        worker.present.add(`n${turn}`);
      }),
      this.#repeat("delete", async () => {
        const [name] = worker.present;
        if (name === undefined || worker.present.size < 20) return;
        await client.delete(`${home}/${name}`);
        worker.present.delete(name);
        worker.deleted.add(name);
      }),
      this.#repeat("set", async (turn) => {
        await client.set(`${home}/value`, String(turn), { version: turn });
        worker.value = turn;
      }),
      this.#repeat("multi", async (turn) => {
        await client.multi([
          { kind: "check", path: home },
          { kind: "create", path: `${home}/m${turn}`, data: "x" },
          { kind: "delete", path: `${home}/m${turn}` },
        ]);
      }),
      this.#repeat("sequential", async () => {
        await client.create(`${home}/jobs/job-`, "", { sequential: true });
        worker.jobs += 1;
      }),
      this.#repeat("count", async () => {
        await counter.increment();
        worker.sum += 1;
      }),
      this.#repeat("strict read", async () => {
        const known = worker.value;
        const { text } = await client.get(`${home}/value`, { consistency: "strict" });
        if (Number(text) < known) throw new Error(`read ${text} after ${known} was acknowledged`);
      }),
      this.#repeat("read", async () => {
        await client.children(home, { limit: 5 });
      }),
      this.#repeat("lock", async () => {
        await using lock = await client.lock(`${home}/lock`).acquire();
        if (!lock.isHeld) throw new Error("a lock was lost at once");
      }),
      this.#repeat("watch", async (turn) => {
        const path = `${home}/watched-${turn}`;
        await using watch = client.watch(path);
        await watch.ready;
        await client.create(path, "", { ephemeral: true });
        for await (const { kind } of watch) if (kind === "created") break;
        await client.delete(path);
      }),
      this.#repeat("change stream", async (turn) => {
        await client.set(`${home}/told`, String(turn));
        const told = await nextIn(changes, String(turn));
        if (told !== String(turn)) throw new Error(`it told of ${told}, not of ${turn}`);
      }),
      this.#repeat("queue", async (turn) => {
        await queue.offer(String(turn));
        await using item = await queue.take();
        if (item.text !== String(turn)) throw new Error(`it gave ${item.text}, not ${turn}`);
        await item.ack();
      }),
    ];
  }

  async #repeat(kind: string, operation: (turn: number) => Promise<void>): Promise<void> {
    const { paceMs } = this.#options;
    const beganMs = performance.now();
    for (let turn = 0; !this.#isStopped; turn += 1) {
      await sleep(Math.max(0, beganMs + turn * paceMs - performance.now()));
      const startedMs = performance.now();
      try {
        await operation(turn);
      } catch (error) {
        // Stop here, because later steps depend on this one.
        this.#failures.push(`${kind} ${turn}: ${String(error)}`);
        return;
      }
      const tookMs = performance.now() - startedMs;
      this.#count += 1;
      this.#slowestMs = Math.max(this.#slowestMs, tookMs);
    }
  }

  async #lostOf(worker: Worker): Promise<readonly string[]> {
    const { client, home, present, deleted, value, sum, jobs } = worker;
    const names = new Set((await client.children(home, { consistency: "strict" })).names);
    const lost = [...present].filter((name) => !names.has(name)).map((name) => `no ${name}`);
    lost.push(...[...deleted].filter((name) => names.has(name)).map((name) => `${name} is back`));
    if (!names.has("own")) lost.push("no ephemeral node");
    const found = {
      value: Number((await client.get(`${home}/value`)).text),
      sum: await client.counter(`${home}/sum`).get(),
      jobs: (await client.get(`${home}/jobs`)).stat.numChildren,
    };
    for (const [name, acknowledged] of Object.entries({ value, sum, jobs })) {
      const is = found[name as keyof typeof found];
      if (is !== acknowledged) lost.push(`${name} is ${is}, and ${acknowledged} was acknowledged`);
    }
    return lost.map((what) => `${home}: ${what}`);
  }
}

/**
 * Returns the data written by a stream's next transaction. Snapshots may repeat older values,
 * including those that the followed cluster imports without an index.
 */
async function nextIn(changes: Changes, expected: string): Promise<string | undefined> {
  let mayRepeat = false;
  for (;;) {
    const { done, value } = await changes.next();
    if (done === true) throw new Error("the stream ended");
    const told = value.changes[0]?.text;
    if (told === expected) return told;
    mayRepeat ||= value.kind === "snapshot";
    if (value.kind === "transaction" && value.position.index > 0 && !mayRepeat) return told;
  }
}
