import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { type Meridian, MeridianError } from "@meridian/client";
import { assert } from "vitest";

import { outcomeOf, Recorder } from "../../faults/recorder.ts";
import { RegisterClient, type Registers } from "../../faults/register-client.ts";
import { judge } from "../../linearizability/judge.ts";
import { Random } from "../../linearizability/support/random.ts";
import { until } from "../support/condition.ts";
import { type Caller, type Entrances, type Protocol, sdk } from "./callers.ts";

const register = "/register";
/** A node that changes only at the end, so that its watches stay idle until then. */
const quiet = "/quiet";
const restMs = 300;
const strict = { consistency: "strict" } as const;

/** A caller, and what it has done. */
interface Worker {
  readonly name: string;
  readonly caller: Caller;
  /** Names of the nodes whose creation was acknowledged. */
  readonly created: string[];
  heard?: Readonly<Record<"quiet" | "register", () => readonly string[]>>;
  lock?: { readonly contenders: readonly string[]; readonly release: () => Promise<unknown> };
}

/** A light load on a zone: each caller creates nodes, and reads and writes a shared register. */
export class ZoneLoad implements Disposable {
  /** Every error of an operation, except a failed comparison. */
  readonly failures: string[] = [];
  readonly zone: string;
  readonly #platform: Entrances;
  readonly #observer: Meridian;
  readonly #recorder: Recorder;
  readonly #workers: Worker[] = [];
  readonly #running: Promise<unknown>[] = [];
  /** The values of the register, from a watch that began before the first write. */
  #versions: () => readonly string[] = () => [];
  #isStopped = false;

  private constructor(platform: Entrances, observer: Meridian, zone: string) {
    this.zone = zone;
    this.#platform = platform;
    this.#observer = observer;
    this.#recorder = new Recorder(join(platform.scratch.path, `${basename(zone)}.jsonl`));
  }

  /** Prepares a zone. A client at `node` will judge it. */
  static async prepare(platform: Entrances, node: string, zone: string): Promise<ZoneLoad> {
    const observer = await platform.client(node);
    for (const path of [register, quiet]) await observer.create(zone + path, "null");
    for (const name of ["created", "locks"]) await observer.create(`${zone}/${name}`);
    const watcher = await sdk(platform, node, zone);
    const load = new ZoneLoad(platform, observer, zone);
    load.#versions = await watcher.watch(register);
    return load;
  }

  /** Starts callers at a node, which may also hold a lock each and watch the register. */
  async add(
    node: string,
    protocols: readonly Protocol[],
    also: readonly ("lock" | "watch")[] = [],
  ): Promise<void> {
    const start = async (protocol: Protocol): Promise<void> => {
      const caller = await protocol(this.#platform, node, this.zone);
      const seed = this.#workers.length;
      const worker: Worker = { name: `${caller.name}-at-${node}-${seed}`, caller, created: [] };
      this.#workers.push(worker);
      await until(`${worker.name} reads`, 30_000, () => caller.get(register));
      if (also.includes("watch")) {
        worker.heard = { register: await caller.watch(register), quiet: await caller.watch(quiet) };
      }
      if (also.includes("lock")) {
        const release = await caller.lock(`/locks/${worker.name}`);
        worker.lock = { release, contenders: await this.#list(`/locks/${worker.name}`) };
        assert.isNotEmpty(worker.lock.contenders, worker.name);
      }
      const running = this.#work(worker, new Random(seed));
      // `finish` reports the error.
      running.catch(() => {});
      this.#running.push(running);
    };
    await Promise.all(protocols.map(start));
  }

  /** Waits for new writes of every caller, except those at a node that is lost. */
  async untilAllWrite(when: string, lostNode?: string): Promise<void> {
    const workers = this.#workers.filter(({ name }) => !name.includes(`-at-${lostNode}-`));
    const waits = workers.map(({ name, created }) => {
      const wanted = created.length + 3;
      return until(`${name} writes in ${this.zone} ${when}`, 30_000, () => {
        if (created.length >= wanted) return true;
        throw new Error(this.failures.findLast((it) => it.startsWith(name)) ?? "no answer");
      });
    });
    await Promise.all(waits);
  }

  /** Stops the callers, and checks their writes, history, watches and locks. */
  async finish(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#running);
    const stored = new Set(await this.#list("/created"));
    const acknowledged = this.#workers.flatMap(({ created }) => created);
    const lost = acknowledged.filter((name) => !stored.has(name));
    assert.deepEqual(lost, [], "lost writes");
    const { verdict, explanation } = judge(this.#recorder.events, "register", { initial: null });
    assert.equal(verdict, "linearizable", explanation);
    await this.#checkWatches();
    await Promise.all(this.#workers.map((worker) => this.#checkLock(worker)));
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    for (const { caller } of this.#workers) caller.close?.();
    void Promise.allSettled(this.#running).then(() => this.#recorder[Symbol.dispose]());
  }

  async #work({ name, caller, created }: Worker, random: Random): Promise<void> {
    const note = (thrown: unknown): never => {
      const error = ofThisRelease(thrown);
      const isExpected = error instanceof MeridianError && error.code === "BAD_VERSION";
      if (!isExpected) this.failures.push(`${name}: ${String(error)}`);
      throw error;
    };
    const registers: Registers = {
      async get(path) {
        const { data, version } = await caller.get(path).catch(note);
        return { text: data, stat: { version } };
      },
      async set(path, text, { version = -1 }) {
        return { stat: { version: await caller.set(path, text, version).catch(note) } };
      },
    };
    const client = new RegisterClient(registers, this.#recorder.process());
    for (let turn = 0; !this.#isStopped; turn += 1) {
      await client.any(register, random);
      const { fate } = await outcomeOf(() => caller.create(`/created/${name}-${turn}`).catch(note));
      if (fate === "applied") created.push(`${name}-${turn}`);
      await sleep(restMs);
    }
  }

  /** From its first event on, a watcher hears every version of the register once, in order. */
  async #checkWatches(): Promise<void> {
    const { stat } = await this.#observer.set(this.zone + register, "last");
    await this.#observer.set(this.zone + quiet, "last");
    const untilLast = (name: string, heard: () => readonly string[]) => {
      return until(`${name} hears the last write in ${this.zone}`, 10_000, () => {
        assert.equal(heard().at(-1), "last");
        return heard();
      });
    };
    const all = await untilLast("the first watcher", this.#versions);
    assert.deepEqual([all.length, new Set(all).size], [stat.version, stat.version]);
    for (const { name, caller, heard } of this.#workers) {
      if (heard === undefined) continue;
      await untilLast(`the idle watch of ${name}`, heard.quiet);
      const values = await untilLast(name, heard.register);
      if (caller.name !== "kazoo") assert.deepEqual(values, all.slice(-values.length), name);
    }
  }

  async #checkLock({ name, lock }: Worker): Promise<void> {
    if (lock === undefined) return;
    assert.deepEqual(await this.#list(`/locks/${name}`), lock.contenders, `the lock of ${name}`);
    await lock.release();
    await until(`the lock of ${name} is free`, 30_000, async () => {
      return (await this.#list(`/locks/${name}`)).length === 0 || undefined;
    });
  }

  /** Lists a node's children. The parent of a lock's contenders may go with the last. */
  async #list(path: string): Promise<readonly string[]> {
    try {
      return (await this.#observer.children(this.zone + path, strict)).names;
    } catch (thrown) {
      const error = ofThisRelease(thrown);
      if (error instanceof MeridianError && error.code === "NO_NODE") return [];
      throw error;
    }
  }
}

/** Converts an error of an earlier release's SDK, which has a class of its own. */
function ofThisRelease(error: unknown): unknown {
  const { name, code, description } = error as MeridianError;
  if (error instanceof MeridianError || name !== "MeridianError") return error;
  return new MeridianError(code, description, { cause: error });
}
