import type { CheckedClient } from "./checked-client.ts";
import { type ClusterCoverage, isFolderOf } from "./coverage.ts";
import { Register } from "./register.ts";
import type { CheckTally } from "./tally.ts";
import { WatchJudge } from "./watch-judge.ts";

/** Options for `RegisterCheck`. */
export interface RegisterCheckOptions {
  readonly cluster: string;
  /** The parent of the register node, which `cluster` owns. */
  readonly folder: string;
  /** The name of that node, which only this check writes. */
  readonly name: string;
  /** Monotonic time in milliseconds. */
  readonly nowMs: () => number;
}

/** A value of the register, its stated age, and the node that served it. */
interface Answer {
  readonly value: number;
  /** Undefined if the register is gone. */
  readonly version?: number;
  readonly ageMs: number;
  readonly from: object;
}

const deadlineMs = 5_000;
/** The register's TTL: it is deleted if it is not written for this long. */
const lifeMs = 600_000;
/** Tolerance for rounding and for the delay between measuring staleness and responding. */
const ageSlackMs = 1_000;
/** A cluster no longer counts as checked after this long without a write, or a strict read. */
const stuckMs = 2 * deadlineMs;

/**
 * Checks one cluster. It writes increasing numbers to its own register and reads them in every
 * region, so it knows which values each read may return. A round is one write and a few reads in
 * one region, so the load does not depend on the number of regions.
 */
export class RegisterCheck {
  readonly folder: string;
  readonly #path: string;
  readonly #options: RegisterCheckOptions;
  readonly #register = new Register();
  readonly #tally: CheckTally;
  readonly #judges = new Map<CheckedClient, WatchJudge>();
  readonly #stopping = new AbortController();
  /** Highest value that each client has seen. */
  readonly #seen = new Map<CheckedClient, number>();
  /** Version of the register for the next conditional write, or undefined if unknown. */
  #version: number | undefined;
  #strictReads = 0;
  #readAtMs = -Infinity;
  /** Why an operation has failed since the last acknowledged write. */
  #failure: string | undefined;

  constructor(options: RegisterCheckOptions, tally: CheckTally) {
    this.folder = options.folder;
    this.#path = `${options.folder}/${options.name}`;
    this.#options = options;
    this.#tally = tally;
  }

  get coverage(): Omit<ClusterCoverage, "cluster"> {
    const strictReads = this.#strictReads;
    const atMs = Math.min(this.#readAtMs, this.#register.latest?.atMs ?? -Infinity);
    return this.#options.nowMs() - atMs <= stuckMs
      ? { state: "checked", reason: "", strictReads }
      : { state: "failing", reason: this.#failure ?? "no response", strictReads };
  }

  /** Runs one round, which is a write and reads in the reader's region. Never rejects. */
  async look(writer: CheckedClient, reader: CheckedClient): Promise<void> {
    if (this.#register.latest === undefined) await this.#write(writer);
    if (!this.#seen.has(reader)) void this.#follow(reader);
    this.#saw(reader, 0);
    await Promise.all([
      this.#write(writer).then((value) => this.#readAfter(reader, writer, value)),
      this.#readStrictly(reader),
      this.#readNearby(reader),
    ]);
  }

  /** Closes the watches. The caller remains responsible for closing the clients. */
  stop(): void {
    this.#stopping.abort();
  }

  /** Writes the next number and returns it, or returns 0 if the outcome is unknown. */
  async #write(client: CheckedClient): Promise<number> {
    const { nowMs } = this.#options;
    try {
      if (this.#version === undefined) await this.#learn(client);
      const value = this.#register.begin();
      const options = { version: this.#version, deadlineMs };
      const { stat } = await client.set(this.#path, String(value), options);
      this.#version = stat.version;
      this.#register.acknowledge(value, nowMs());
      this.#failure = undefined;
      return value;
    } catch (error) {
      this.#failure = (error as Error).message;
      // The write may still commit, so the next one rereads the version first.
      this.#version = undefined;
      return 0;
    }
  }

  /**
   * Reads the register's version, creating the register if it does not exist. The read is judged
   * too, because the next write would hide that a failover has lost the last one.
   */
  async #learn(client: CheckedClient): Promise<void> {
    const beganAtMs = this.#options.nowMs();
    const answer = await this.#get(client, { consistency: "strict" });
    this.#judgeStrict(client, answer, beganAtMs);
    const how = { mode: "ttl", ttlMs: lifeMs, parents: true, deadlineMs } as const;
    this.#version = answer?.version ?? (await client.create(this.#path, "0", how)).stat.version;
  }

  async #readStrictly(client: CheckedClient): Promise<void> {
    const beganAtMs = this.#options.nowMs();
    this.#judgeStrict(client, await this.#read(client, { consistency: "strict" }), beganAtMs);
  }

  #judgeStrict(client: CheckedClient, answer: Answer | undefined, beganAtMs: number): void {
    const { nowMs } = this.#options;
    if (answer === undefined || this.#register.latest === undefined) return;
    this.#strictReads += 1;
    this.#readAtMs = nowMs();
    const expected = this.#register.strictFloorAt(beganAtMs);
    const { value, from } = answer;
    this.#register.noteRead(value, nowMs());
    if (value >= expected) return this.#tally.note("strict reads");
    const { region } = client;
    const text = `a strict read in ${region} returned a stale value`;
    this.#tally.note("strict reads", { region, text, evidence: { expected, value, from } });
  }

  async #readNearby(client: CheckedClient): Promise<void> {
    const { nowMs } = this.#options;
    const beganAtMs = nowMs();
    const seen = this.#seen.get(client) ?? 0;
    const answer = await this.#read(client, { consistency: "regional" });
    if (answer === undefined) return;
    const { region } = client;
    const { value, from, ageMs } = answer;
    const evidence = { value, ageMs, from };
    const old = value < seen;
    const back = `a client in ${region} read a value older than one it had already seen`;
    const broken = { region, text: back, evidence: { ...evidence, seen } };
    this.#tally.note("monotonic reads", old ? broken : undefined);
    this.#saw(client, value);
    this.#judges.get(client)?.onRead(value, nowMs());
    const expected = this.#register.floorAt(beganAtMs - ageMs - ageSlackMs);
    const text = `a read in ${region} missed a change older than its reported staleness`;
    const lacking = { region, text, evidence: { ...evidence, expected } };
    this.#tally.note("stated age", value < expected ? lacking : undefined);
  }

  async #readAfter(client: CheckedClient, writer: CheckedClient, written: number): Promise<void> {
    if (written === 0) return;
    const answer = await this.#read(client, { consistency: "regional", after: writer.token });
    if (answer === undefined) return;
    const { region } = client;
    const { value, from } = answer;
    this.#saw(client, value);
    const text =
      `a read in ${region} did not return a write, ` +
      "although it carried that write's causal token";
    const broken = { region, text, evidence: { written, value, from } };
    this.#tally.note("read your writes", value < written ? broken : undefined);
  }

  #saw(client: CheckedClient, value: number): void {
    this.#seen.set(client, Math.max(value, this.#seen.get(client) ?? 0));
  }

  /** Reads the register, or returns undefined on failure. */
  #read(
    client: CheckedClient,
    options: Parameters<CheckedClient["get"]>[1],
  ): Promise<Answer | undefined> {
    return this.#get(client, options).catch((error: Error) => {
      this.#failure = error.message;
      return undefined;
    });
  }

  /** Returns undefined if the register need not exist. One that was deleted early reads as 0. */
  async #get(
    client: CheckedClient,
    options: Parameters<CheckedClient["get"]>[1],
  ): Promise<Answer | undefined> {
    const { nowMs } = this.#options;
    const isAlive = nowMs() - (this.#register.latest?.atMs ?? -Infinity) < lifeMs / 2;
    try {
      const { text, stat, receipt } = await client.get(this.#path, { ...options, deadlineMs });
      const { servedBy, position, stalenessMs: ageMs } = receipt;
      const from = { ...servedBy, cluster: this.#options.cluster, index: position.index };
      return { value: Number(text), version: stat.version, ageMs, from };
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== "NO_NODE") throw error;
      if (!isAlive) return undefined;
      await this.#confirmOwner(client);
      return { value: 0, ageMs: Infinity, from: { cluster: this.#options.cluster } };
    }
  }

  /** Rejects if the register has gone with its zone, as when the last zone leaves the groups. */
  async #confirmOwner(client: CheckedClient): Promise<void> {
    const { cluster, folder } = this.#options;
    const table = await client.zones.list({ deadlineMs });
    const zones = table.map(({ prefix, consistency, home }) => ({ prefix, consistency, home }));
    if (!isFolderOf(cluster, folder, zones)) throw new Error(`${cluster} no longer owns ${folder}`);
  }

  /** Watches the register in a client's region until the checker stops. */
  async #follow(client: CheckedClient): Promise<void> {
    const { signal } = this.#stopping;
    const judge = new WatchJudge(client.region, this.#register, this.#tally);
    this.#judges.set(client, judge);
    while (!signal.aborted) {
      judge.restart();
      try {
        for await (const event of client.watch(this.#path, { signal })) {
          if (event.kind === "changed") judge.onEvent(Number(event.text));
        }
      } catch {
        // A watch fails if it cannot resume without a gap. Open a new one.
      }
      if (!signal.aborted) await new Promise((resolve) => setTimeout(resolve, deadlineMs).unref());
    }
  }
}
