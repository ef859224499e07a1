import { type Meridian, MeridianError } from "@meridian/client";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { type Stage, writerRegions } from "./stage.ts";

const deadlineMs = 4_000;
/** Nodes whose deletion wins over a concurrent write. */
const buried = ["lww/old-0", "lww/old-1", "siblings/old", "fww/old"].map((name) => `/many/${name}`);

/** The outcome of an operation: applied, definitely not applied, or unknown. */
type Fate = "done" | "failed" | "open";

/** The possible totals of a counter. An increment with an unknown outcome may or may not count. */
class Sum {
  #known = 0;
  readonly #open: number[] = [];

  note(amount: number, fate: Fate): void {
    if (fate === "done") this.#known += amount;
    else if (fate === "open") this.#open.push(amount);
  }

  allows(sum: number): boolean {
    let sums = new Set([this.#known]);
    for (const amount of this.#open) {
      sums = new Set([...sums, ...[...sums].map((known) => known + amount)]);
    }
    return sums.has(sum);
  }

  get text(): string {
    return `${this.#known}, and perhaps ${this.#open.join(", ")}`;
  }
}

/** A workload of writes from clients in three regions, with checks of the final state. */
export class WritersWork {
  readonly #stage: Stage;
  readonly #counter: Counter;
  readonly #chance: () => number;
  readonly #open = new Set<Promise<unknown>>();
  readonly #shared = new Sum();
  readonly #late = new Sum();
  readonly #elements = new Map<string, { added: Fate; removed: Fate | undefined }>();
  /** Nodes that two regions wrote while they were partitioned. */
  readonly #duels: { readonly path: string; readonly values: readonly string[] }[] = [];
  /** Nodes that were deleted after all other writes. */
  readonly #graves = new Set<string>();
  /** Nodes that a partitioned region has created, and that no other client uses. */
  readonly #fresh: string[] = [];
  readonly #receipts: string[] = [];
  /** Receipts of writes that no other client can have invalidated. */
  readonly #undisputed = new Set<string>();
  /** Nodes that were created together. */
  readonly #pairs: (readonly string[])[] = [];
  #number = 0;

  constructor(stage: Stage, counter: Counter, chance: () => number) {
    this.#stage = stage;
    this.#counter = counter;
    this.#chance = chance;
  }

  get isIdle(): boolean {
    return this.#open.size === 0;
  }

  /** Creates the initial nodes that all regions share. */
  async found(): Promise<void> {
    const { client } = this.#stage.client("us-west");
    await client.create("/late/n", "0");
    for (const path of buried) await client.create(path, "old");
  }

  /** Each client performs one operation. `cut` is the region that is partitioned, if any. */
  round(cut: string | undefined): void {
    for (const { region, client } of this.#stage.clients) this.#begin(this.#act(region, client));
    if (cut === undefined) return;
    const others = writerRegions.filter((region) => region !== cut);
    const other = others[Math.floor(this.#chance() * others.length)] ?? cut;
    if (this.#chance() < 0.4) this.#begin(this.#duel(cut, other));
    if (this.#chance() < 0.4) this.#begin(this.#bury(cut, other));
    if (this.#chance() < 0.4) this.#begin(this.#createAlone(cut));
  }

  /** Checks the final values. @throws {BrokenPromise} if one is inconsistent with the responses. */
  async check(): Promise<void> {
    for (const { region, client } of this.#stage.clients) {
      const read = <T>(work: Promise<T>): Promise<T> => this.#stage.done(work);
      const options = { consistency: "regional" } as const;
      const likes = await read(client.counter("/many/counter/n").get(options));
      must(this.#shared.allows(likes), () => `${region} counts ${likes}, not ${this.#shared.text}`);
      const late = Number((await read(client.get("/late/n"))).text);
      must(this.#late.allows(late), () => `${late} was counted apart, not ${this.#late.text}`);
      const tags = await read(client.replicatedSet("/many/set/tags").values(options));
      this.#checkElements(region, new Set(tags.map(String)));
      for (const path of this.#graves) {
        const { exists } = await read(client.exists(path, options));
        must(!exists, () => `${path} is there again in ${region}`);
      }
      for (const path of this.#fresh) {
        const { exists } = await read(client.exists(path, options));
        must(exists, () => `${path} was created without a conflict, and is not in ${region}`);
      }
      await this.#checkDuels(region, client);
    }
    const { client } = this.#stage.client("us-west");
    for (const path of this.#pairs.flat()) {
      const text = await this.#stage.done(textOf(client.get(path)));
      must(text === "1", () => `${path} was created, and is not there`);
    }
    this.#checkReceipts();
  }

  #checkElements(region: string, tags: ReadonlySet<string>): void {
    for (const [tag, { added, removed }] of this.#elements) {
      const isThere = tags.has(tag);
      const mustBe = added === "done" && removed === undefined;
      const cannotBe = added === "failed" || removed === "done";
      must(!(mustBe && !isThere) && !(cannotBe && isThere), () => {
        return `${tag} is ${isThere ? "" : "not "}in ${region}: added ${added}, removed ${removed}`;
      });
    }
  }

  /** Checks that one of two concurrent values wins, and that the other is in every journal. */
  async #checkDuels(region: string, client: Meridian): Promise<void> {
    if (this.#duels.length === 0) return;
    const losses = await this.#stage.done(client.journal.list({ path: "/many/lww" }));
    const lost = new Set(losses.map(({ data }) => Buffer.from(data).toString()));
    for (const { path, values } of this.#duels) {
      const options = { consistency: "regional" } as const;
      const text = await this.#stage.done(textOf(client.get(path, options)));
      const gone = values.filter((value) => value !== text);
      must(gone.length === 1 && gone.every((value) => lost.has(value)), () => {
        return `${region} has ${text} in ${path}, and nothing in its journal of ${gone.join()}`;
      });
    }
  }

  #checkReceipts(): void {
    for (const id of this.#receipts) {
      const region = id.slice(0, id.lastIndexOf("-"));
      const index = Number(id.slice(region.length + 1));
      const write = this.#stage.group(region).leader?.tree.provisional.get(index);
      must(write !== undefined && write.state !== "PENDING", () => `${id} is ${write?.state}`);
      const isRight = write?.state === "COMMITTED" || !this.#undisputed.has(id);
      must(isRight, () => `${id} is ${write?.state} without a conflict: ${write?.detail}`);
      this.#counter.count(`settled:${write.state}`);
    }
  }

  async #act(region: string, client: Meridian): Promise<void> {
    const chance = this.#chance();
    if (chance < 0.25) await this.#count(client);
    else if (chance < 0.3) await this.#createLate(client);
    else if (chance < 0.5) await this.#countLate(client);
    else if (chance < 0.75) await this.#tag(region, client);
    else await this.#write(region, client);
  }

  async #count(client: Meridian): Promise<void> {
    const amount = this.#next();
    const fate = await fateOf(client.counter("/many/counter/n").add(amount, { deadlineMs }));
    this.#shared.note(amount, fate);
    if (fate === "done") this.#counter.count("counted");
  }

  /** Increments a strict counter. A partitioned region uses its own view of the value. */
  async #countLate(client: Meridian): Promise<void> {
    const amount = this.#next();
    try {
      const { text, stat } = await client.get("/late/n", { consistency: "regional", deadlineMs });
      const value = String(Number(text) + amount);
      const { receipt } = await client.set("/late/n", value, { version: stat.version, deadlineMs });
      this.#late.note(amount, "done");
      if (receipt.id === undefined) return;
      this.#receipts.push(receipt.id);
      this.#counter.count("provisional");
    } catch (error) {
      this.#late.note(amount, fateOfError(error));
    }
  }

  /** Atomically creates two nodes that no other client uses. */
  async #createLate(client: Meridian): Promise<void> {
    const name = `/late/own-${this.#next()}`;
    const paths = [name, `${name}/child`];
    try {
      const operations = paths.map((path) => ({ kind: "create", path, data: "1" }) as const);
      const { receipt } = await client.multi(operations, { deadlineMs });
      this.#pairs.push(paths);
      if (receipt.id === undefined) return;
      this.#receipts.push(receipt.id);
      this.#undisputed.add(receipt.id);
    } catch (error) {
      fateOfError(error);
    }
  }

  /** Adds a new element, or removes one that was observed. */
  async #tag(region: string, client: Meridian): Promise<void> {
    const tags = client.replicatedSet("/many/set/tags");
    if (this.#chance() < 0.7) {
      const tag = `${region} ${this.#next()}`;
      this.#elements.set(tag, {
        added: await fateOf(tags.add(tag, { deadlineMs })),
        removed: undefined,
      });
      return;
    }
    const seen = await tags.values({ consistency: "regional", deadlineMs }).catch(() => []);
    const tag = seen.map(String)[Math.floor(this.#chance() * seen.length)] ?? "";
    const known = this.#elements.get(tag);
    if (known === undefined || known.removed !== undefined) return;
    known.removed = "open";
    const fate = await fateOf(tags.delete(tag, { deadlineMs }));
    known.removed = fate === "failed" ? undefined : fate;
    if (fate === "done") this.#counter.count("removed");
  }

  /** Writes or deletes a node that others also write, under any policy. */
  async #write(region: string, client: Meridian): Promise<void> {
    const policies = ["lww", "fww", "siblings", "region-priority", "application", "map"];
    const policy = policies[Math.floor(this.#chance() * policies.length)] ?? "lww";
    const path = `/many/${policy}/a`;
    const value = policy === "map" ? JSON.stringify({ [region]: this.#next() }) : `${this.#next()}`;
    if (this.#chance() < 0.2) await fateOf(client.delete(path, { deadlineMs }));
    else if ((await fateOf(client.set(path, value, { deadlineMs }))) === "failed") {
      await fateOf(client.create(path, value, { deadlineMs }));
    }
  }

  /** A partitioned region creates a node, and perhaps changes it. */
  async #createAlone(cut: string): Promise<void> {
    const { client } = this.#stage.client(cut);
    const path = `/many/${this.#chance() < 0.5 ? "lww" : "siblings"}/fresh-${this.#next()}`;
    if ((await fateOf(client.create(path, "new", { deadlineMs }))) !== "done") return;
    this.#fresh.push(path);
    if (this.#chance() < 0.5) await fateOf(client.set(path, "newer", { deadlineMs }));
  }

  /** Two regions that are partitioned from each other create the same node. */
  async #duel(cut: string, other: string): Promise<void> {
    const path = `/many/lww/duel-${this.#next()}`;
    const values = [`${path} ${cut}`, `${path} ${other}`];
    const fates = await Promise.all(
      [cut, other].map((region, place) => {
        const { client } = this.#stage.client(region);
        return fateOf(client.create(path, values[place], { deadlineMs }));
      }),
    );
    if (fates.some((fate) => fate !== "done")) return;
    this.#duels.push({ path, values });
    this.#counter.count("duels");
  }

  /** A partitioned region writes a node, and another deletes it, timed so the deletion wins. */
  async #bury(cut: string, other: string): Promise<void> {
    const path = buried[Math.floor(this.#chance() * buried.length)] ?? "";
    if (this.#graves.has(path)) return;
    this.#graves.add(path);
    const write = async (): Promise<void> => {
      await fateOf(this.#stage.client(cut).client.set(path, "late", { deadlineMs }));
    };
    const isFirstWinning = path.includes("fww");
    if (!isFirstWinning) await write();
    await this.#stage.client(other).runtime.pause(50);
    const deletion = this.#stage.client(other).client.delete(path, { deadlineMs });
    if ((await fateOf(deletion)) !== "done") return void this.#graves.delete(path);
    this.#counter.count("graves");
    await this.#stage.client(other).runtime.pause(50);
    if (isFirstWinning) await write();
  }

  #next(): number {
    this.#number += 1;
    return this.#number;
  }

  #begin(work: Promise<unknown>): void {
    this.#open.add(work);
    void work.finally(() => this.#open.delete(work));
  }
}

/** Returns a node's text, or undefined if it does not exist. */
async function textOf(read: Promise<{ readonly text: string }>): Promise<string | undefined> {
  try {
    return (await read).text;
  } catch (error) {
    if (error instanceof MeridianError && error.code === "NO_NODE") return undefined;
    throw error;
  }
}

async function fateOf(work: Promise<unknown>): Promise<Fate> {
  try {
    await work;
    return "done";
  } catch (error) {
    return fateOfError(error);
  }
}

/** Maps an error to an outcome. @throws any error that is not a rejection. */
function fateOfError(error: unknown): Fate {
  if (!(error instanceof MeridianError)) throw error;
  return error.code === "UNKNOWN" ? "open" : "failed";
}
