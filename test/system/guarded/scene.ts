import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, onTestFinished } from "vitest";

import { Cluster } from "../support/cluster.ts";
import { until } from "../support/condition.ts";
import { Scratch } from "../support/scratch.ts";

/** One node, and jobs that record their process id. */
export class Scene {
  #scratch!: Scratch;
  cluster!: Cluster;
  #count = 0;

  constructor(name: string) {
    beforeAll(async () => {
      this.#scratch = new Scratch(name);
      this.cluster = await Cluster.start(this.#scratch, 1);
    });
    afterAll(async () => {
      await this.cluster?.[Symbol.asyncDispose]();
      await this.#scratch[Symbol.asyncDispose]();
    });
  }

  /** Makes a job with a lock of its own. The job ignores the signals in `ignored`. */
  job(ignored = "HUP"): Job {
    this.#count += 1;
    const file = join(this.#scratch.path, `job-${this.#count}`);
    const record = `echo $$ > ${file}.part; mv ${file}.part ${file}.pid`;
    writeFileSync(file, `trap '' ${ignored}; ${record}; exec sleep 300 >/dev/null 2>&1`);
    return new Job(this.cluster, file, `/regions/local/lock-${this.#count}`);
  }
}

/** A script that sleeps until it is ended. */
export class Job {
  readonly command: string;
  readonly lock: string;
  readonly #cluster: Cluster;
  readonly #pidFile: string;

  constructor(cluster: Cluster, file: string, lock: string) {
    this.#cluster = cluster;
    this.#pidFile = `${file}.pid`;
    this.command = `/bin/sh ${file}`;
    this.lock = lock;
    onTestFinished(() => {
      if (existsSync(this.#pidFile) && this.isAlive) process.kill(this.#pid, "SIGKILL");
    });
  }

  get #pid(): number {
    return Number(readFileSync(this.#pidFile, "utf8"));
  }

  /** Whether the process exists, and is no zombie. */
  get isAlive(): boolean {
    return existsSync(`/proc/${this.#pid}/exe`);
  }

  async started(): Promise<void> {
    await until("the job runs", 20_000, () => existsSync(this.#pidFile) || undefined);
  }

  /** Takes the lock next, and returns whether the job was alive at that moment. */
  async meetsNextHolder(): Promise<boolean> {
    await using _ = await (await this.#cluster.client()).readWriteLock(this.lock).write();
    return this.isAlive;
  }

  /** Ends the holder's session, as an operator does. */
  async endSession(): Promise<void> {
    const client = await this.#cluster.client();
    const { children } = await client.children(this.lock, { withStats: true });
    await this.#cluster.run(["sessions", "end", `${children[0]?.stat?.ephemeralOwner}`]);
  }
}
