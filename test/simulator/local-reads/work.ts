import { MeridianError, type Receipt, type Watch } from "@meridian/client";
import { parentOf } from "@meridian/tree";
import { Consistency } from "@meridian/wire";
import type { Draw } from "../groups/shape.ts";
import type { ClientProcess } from "../platform/client-process.ts";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import { type Stage, writerRegions } from "../writers/stage.ts";
import { History, initial, type Seen } from "./history.ts";

/** The prefixes of the zones. */
export const zones: readonly string[] = ["/y", "/z"];
const deadlineMs = 4_000;
/** Errors that no fault excuses. */
const wrong = new Set(["NO_NODE", "UNSUPPORTED", "BAD_ARGUMENTS", "CORRUPT"]);

/** The keys of a zone. */
export function keysOf(zone: string): readonly string[] {
  return ["a", "b", "c"].map((name) => `${zone}/${name}`);
}

/** What the parts of a run share. */
export interface Setting {
  readonly stage: Stage;
  readonly counter: Counter;
  readonly draw: Draw;
  readonly tell: (text: string) => void;
  readonly ownerOf: (zone: string) => string;
}

/**
 * A writer and a reader in every region. No operation waits for another, and every region reads a
 * write as soon as any client has learned of it.
 */
export class Work {
  readonly history: History = new History();
  /** The member that last served a strict read in each region. */
  readonly servers: Map<string, string> = new Map();
  /** The owner that has had a forced promotion. */
  promoted: string | undefined;
  /** A member that is also asked directly, because the SDK would avoid it. */
  suspect: { readonly node: string; readonly region: string } | undefined;
  readonly #setting: Setting;
  readonly #readers: ClientProcess[] = [];
  readonly #latest = new Map<string, Seen>();
  readonly #watches: Watch[] = [];
  #open = 0;
  #failure: Error | undefined;
  #isOver = false;

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  async start(): Promise<void> {
    const { stage, draw } = this.#setting;
    const created = zones
      .flatMap(keysOf)
      .map((key) => stage.client("apac").client.create(key, initial));
    await stage.done(Promise.all(created));
    for (const region of writerRegions) this.#readers.push(await stage.connect(region, "reader"));
    for (const process of stage.clients) this.#begin(process, "watch", () => this.#watch(process));
    this.#repeat([100, 300, 800], () => this.#write(draw(stage.clients), draw(zones)));
    this.#repeat([100, 300], () => this.#look(draw(keysOf(draw(zones)))));
  }

  /** Writes a zone from every region. */
  writeEverywhere(zone: string): void {
    for (const process of this.#setting.stage.clients) this.#write(process, zone);
  }

  /** Reads all keys in a region. */
  readIn(region: string): void {
    for (const reader of this.#readers.filter((it) => it.region === region))
      for (const zone of zones) this.#list(reader, zone);
    for (const key of zones.flatMap(keysOf)) this.#askSuspect(key);
  }

  /** Stops the clients, and waits for their operations. */
  async end(): Promise<void> {
    this.#isOver = true;
    for (const watch of this.#watches) watch.close();
    await this.#setting.stage.scene.until("all operations end", () => this.#open === 0);
    if (this.#failure !== undefined) throw this.#failure;
  }

  #repeat(pausesMs: readonly number[], step: () => void): void {
    this.#later(pausesMs, () => {
      step();
      this.#repeat(pausesMs, step);
    });
  }

  #later(delaysMs: readonly number[], step: () => void): void {
    const { stage, draw } = this.#setting;
    stage.scene.clock.after(draw(delaysMs), () => this.#isOver || step());
  }

  #write(process: ClientProcess, zone: string): void {
    const { draw, stage, ownerOf } = this.#setting;
    const key = draw(keysOf(zone));
    const neighbours = zones.filter((it) => ownerOf(it) === ownerOf(zone)).flatMap(keysOf);
    this.#set(process, [...new Set([key, draw([key, draw(neighbours)])])]);
    const before = this.#latest.get(key);
    this.#later([20, 60, 150, 400], () => {
      if (draw([false, false, true])) this.#set(draw(stage.clients), [key], before);
      else this.#look(key);
    });
  }

  /** Writes keys. With `before`, does so only if the key is still in that state. */
  #set(process: ClientProcess, keys: readonly string[], before?: Seen): void {
    const [{ client, name }, value, [key = ""]] = [process, process.nextValue(), keys];
    const kind = keys.length > 1 ? "multi" : "set";
    const sets = keys.map((path) => ({ kind: "set", path, data: value }) as const);
    const options = { deadlineMs, ...(before && { version: before.version }) };
    this.#begin(process, kind, async () => {
      const end = this.history.write(keys, value);
      this.#setting.tell(`${name} writes ${value} to ${keys.join()}`);
      try {
        const [first] =
          kind === "multi"
            ? (await client.multi(sets, options)).parts
            : [await client.set(key, value, options)];
        end("ok");
        this.#see(kind, name, { key, value, version: first?.stat?.version ?? 0 });
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        end(error.code === "UNKNOWN" ? "unknown" : "failed");
        // One of the zones has just moved.
        if (error.code === "BAD_ARGUMENTS" && new Set(keys.map(parentOf)).size > 1) return;
        if (error.code !== "BAD_VERSION" || before === undefined) throw error;
        this.history.see({ ...before, version: before.version + 1 }, `a condition of ${name}`);
        this.#setting.counter.count("failed conditions");
        for (const reader of this.#readers) this.#get(reader, key, "strict");
      }
    });
  }

  /** Reads a key in any way. */
  #look(key: string): void {
    const { draw, stage } = this.#setting;
    const process = draw(draw([this.#readers, this.#readers, stage.clients]));
    const way = draw(["strict", "strict", "children", "regional", "eventual"] as const);
    if (way === "children") this.#list(process, parentOf(key));
    else this.#get(process, key, way);
  }

  #get(process: ClientProcess, key: string, consistency: "strict" | "regional" | "eventual"): void {
    this.#begin(process, "get", async () => {
      const began = consistency === "strict" ? this.history.now() : undefined;
      const { text, stat, receipt } = await process.client.get(key, { consistency, deadlineMs });
      if (began !== undefined) this.#count(receipt);
      const seen = { key, value: text, version: stat.version };
      this.#see(`${consistency} get`, `${process.name} at ${receipt.servedBy.node}`, seen, began);
    });
  }

  #askSuspect(key: string): void {
    if (this.suspect === undefined) return;
    const [{ stage }, { node, region }] = [this.#setting, this.suspect];
    const process = stage.client(region);
    this.#begin(process, "call", async () => {
      const began = this.history.now();
      const channel = stage.scene.network.openChannel(process.name, node);
      const request = { get: { path: key }, consistency: Consistency.STRICT, acceptsMirror: true };
      const { response } = await channel
        .execute(request, { deadlineMs })
        .finally(() => channel.close());
      const { data, stat } = response?.node ?? {};
      if (stat === undefined) return;
      this.#see(
        "call",
        `${process.name} at ${node}`,
        { key, value: textOf(data), version: stat.version },
        began,
      );
    });
  }

  #list(process: ClientProcess, zone: string): void {
    this.#begin(process, "children", async () => {
      const began = this.history.now();
      const { children, receipt } = await process.client.children(zone, {
        withData: true,
        deadlineMs,
      });
      const by = `${process.name} at ${receipt.servedBy.node}`;
      must(children.length === keysOf(zone).length, () => `${by} missed children of ${zone}`);
      this.#count(receipt);
      for (const { name, data, stat } of children) {
        const seen = { key: `${zone}/${name}`, value: textOf(data), version: stat?.version ?? 0 };
        this.#see("children", by, seen, began);
      }
    });
  }

  async #watch({ client, name }: ClientProcess): Promise<void> {
    const { draw } = this.#setting;
    const key = draw(keysOf(draw(zones)));
    const consistency = draw(["strict", "regional", "regional"] as const);
    const watch = client.watch(key, { kind: "persistent", consistency, withData: true });
    this.#watches.push(watch);
    for await (const { data, stat } of watch) {
      if (stat !== undefined)
        this.#see("event", name, { key, value: textOf(data), version: stat.version });
    }
  }

  #count({ servedBy: { tier, region, node }, position }: Receipt): void {
    const { counter } = this.#setting;
    if (tier !== "regional") return counter.count("reads at the owner");
    this.servers.set(region, node);
    counter.count(`local reads in ${region}`);
    counter.count(`local reads of ${position.cluster}`);
    if (position.incarnation > 1) counter.count("local reads after a promotion");
  }

  #see(kind: string, by: string, seen: Seen, began?: number): void {
    const { counter, tell } = this.#setting;
    tell(`${kind} of ${by}: ${seen.key} is ${seen.value}, version ${seen.version}`);
    const revealed = this.history.see(seen, `${kind} of ${by}`, began);
    if (revealed.length === 0) return;
    counter.count(`revealed by: ${kind}`);
    this.#latest.set(seen.key, seen);
    const key = revealed.find((it) => it !== seen.key) ?? seen.key;
    this.#askSuspect(key);
    for (const reader of this.#readers) this.#get(reader, key, "strict");
  }

  /** Lets a client go on after a promotion, which alone can have cost it what it has seen. */
  #forget({ client, name }: ClientProcess): void {
    if (this.promoted === undefined) this.#failure ??= new Error(`${name} has lost its history`);
    else client.forget(this.promoted);
  }

  #begin(process: ClientProcess, what: string, operation: () => Promise<void>): void {
    this.#open += 1;
    process.renew();
    void operation()
      .catch((error: unknown) => {
        this.#setting.tell(`${what} of ${process.name}: ${String(error)}`);
        if (error instanceof MeridianError && error.code === "CAUSALITY_LOST")
          this.#forget(process);
        if (!(error instanceof MeridianError) || wrong.has(error.code))
          this.#failure ??= error as Error;
        else this.#setting.counter.count(`error ${error.code}`);
      })
      .finally(() => (this.#open -= 1));
  }
}

function textOf(data: Uint8Array | undefined): string {
  return Buffer.from(data ?? []).toString();
}
