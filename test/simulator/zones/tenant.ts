import type { CreateOptions, HeldLock, Watch } from "@meridian/client";
import type { ClientProcess } from "../platform/client-process.ts";
import { writerRegions } from "../writers/stage.ts";
import {
  type Answer,
  type Call,
  markOf,
  type Plot,
  type Request,
  ttlMs,
  type Watched,
} from "./history.ts";
import { deadlineMs, endingOf, type Recorder, seen } from "./recorder.ts";

const traits = {
  sequential: { sequential: true },
  ephemeral: { ephemeral: true },
  ttl: { ttlMs },
  guarded: { access: [{ scheme: "world", id: "anyone", permissions: 1 }] },
} satisfies Record<string, CreateOptions>;

/**
 * The two clients of a plot, in different regions. One writes its nodes and the other reads them.
 * Both count, lock and watch. They never look at the zones, and they judge nothing.
 */
export class Tenant {
  readonly #recorder: Recorder;
  readonly #plot: Plot;
  readonly #writer: ClientProcess;
  readonly #reader: ClientProcess;
  /** The nodes that the writer may delete. */
  readonly #items: string[] = [];
  readonly #held = new Map<ClientProcess, HeldLock>();
  readonly #watches = new Map<ClientProcess, Watch>();
  #serial = 0;

  private constructor(
    recorder: Recorder,
    plot: Plot,
    writer: ClientProcess,
    reader: ClientProcess,
  ) {
    this.#recorder = recorder;
    this.#plot = plot;
    this.#writer = writer;
    this.#reader = reader;
    for (const process of [writer, reader]) this.#followSessions(process);
  }

  /** Connects the clients, and creates the plot's first nodes. */
  static async start(recorder: Recorder, plot: Plot): Promise<Tenant> {
    const { stage, draw } = recorder;
    // Under the name `client`, a process is cut off together with its region.
    const writer = await stage.connect(draw(writerRegions), "client");
    const others = writerRegions.filter((region) => region !== writer.region);
    const tenant = new Tenant(recorder, plot, writer, await stage.connect(draw(others), "client"));
    await stage.done(tenant.#fill());
    return tenant;
  }

  /** Works until `pace`, which pauses between calls, returns false. Locks and watches stay. */
  async work(pace: () => Promise<boolean>): Promise<void> {
    const loops = [this.#writer, this.#reader].map(async (process) => {
      while (await pace()) {
        if (!this.#watches.has(process)) void this.#watch(process);
        await this.#recorder.draw(this.#stepsOf(process))();
      }
    });
    await Promise.all(loops);
  }

  /** Closes the clients, which ends their ephemeral nodes. */
  async close(): Promise<void> {
    for (const watch of this.#watches.values()) watch.close();
    for (const process of [this.#writer, this.#reader]) {
      const request = { verb: "close", path: this.#plot.root } as const;
      await this.#call(process, request, () => process.client.close());
    }
  }

  async #fill(): Promise<void> {
    const { use } = this.#plot;
    if (use === "sparse") return await this.#visit();
    await this.#add(this.#writer);
    if (use === "counter") return;
    await this.#create("register");
    await this.#create("untouched");
    if (use === "plain") return;
    for (const mode of ["guarded", "ephemeral", "ttl"] as const) await this.#create(mode, mode);
  }

  #stepsOf(process: ClientProcess): readonly (() => Promise<unknown>)[] {
    const { use } = this.#plot;
    const [add, lock] = [() => this.#add(process), () => this.#toggleLock(process)];
    const idle = () => process.runtime.pause(200);
    if (use === "counter") return [add, idle];
    if (use === "sparse") return process === this.#writer ? [() => this.#visit(), idle] : [idle];
    const both = use === "full" ? [add, lock] : [add];
    if (process === this.#reader) return [...both, () => this.#read(), () => this.#read()];
    const set = () => this.#set();
    return [...both, set, set, () => this.#createItem(), () => this.#deleteItem()];
  }

  /** Uses the plot, and leaves it empty. */
  async #visit(): Promise<void> {
    await this.#createItem();
    for (let left = this.#items.length; left > 0; left -= 1) await this.#deleteItem();
    await this.#toggleLock(this.#writer);
    if (this.#held.has(this.#writer)) await this.#toggleLock(this.#writer);
  }

  async #createItem(): Promise<void> {
    const modes = [undefined, "sequential", "sequential", "ephemeral"] as const;
    const mode = this.#plot.use === "plain" ? undefined : this.#recorder.draw(modes);
    const name = mode === "sequential" ? "job-" : `item-${this.#serial}`;
    const { outcome, path } = await this.#create(name, mode);
    if (outcome === "ok") this.#items.push(path);
  }

  async #deleteItem(): Promise<void> {
    const path = this.#items.shift();
    if (path === undefined) return;
    await this.#call(this.#writer, { verb: "delete", path }, async () => {
      const { receipt } = await this.#writer.client.delete(path, { deadlineMs });
      return { cluster: receipt.position.cluster };
    });
  }

  #create(name: string, mode?: keyof typeof traits): Promise<Call> {
    const [asked, value] = [`${this.#plot.root}/${name}`, this.#nextValue()];
    const options = { deadlineMs, parents: true, ...(mode && traits[mode]) };
    return this.#call(this.#writer, { verb: "create", path: asked, value, mode }, async () => {
      const { path, stat, receipt } = await this.#writer.client.create(asked, value, options);
      return { path, nodes: [seen(path, value, stat)], cluster: receipt.position.cluster };
    });
  }

  #set(): Promise<Call> {
    const [path, value] = [`${this.#plot.root}/register`, this.#nextValue()];
    return this.#call(this.#writer, { verb: "set", path, value }, async () => {
      const { stat, receipt } = await this.#writer.client.set(path, value, { deadlineMs });
      return { nodes: [seen(path, value, stat)], cluster: receipt.position.cluster };
    });
  }

  #read(): Promise<Call> {
    const path = `${this.#plot.root}/register`;
    return this.#call(this.#reader, { verb: "read", path, mode: "strict" }, async () => {
      const options = { consistency: "strict", deadlineMs } as const;
      const { text, stat, receipt } = await this.#reader.client.get(path, options);
      return { nodes: [seen(path, text, stat)], cluster: receipt.position.cluster };
    });
  }

  #add(process: ClientProcess): Promise<Call> {
    const path = `${this.#plot.root}/counter`;
    return this.#call(process, { verb: "add", path }, async () => {
      return { number: await process.client.counter(path).increment({ deadlineMs }) };
    });
  }

  #toggleLock(process: ClientProcess): Promise<Call> {
    const { root, use } = this.#plot;
    // A lock on the root leaves no node behind.
    const path = use === "sparse" ? root : `${root}/lock`;
    const own = this.#held.get(process);
    this.#held.delete(process);
    if (own !== undefined)
      return this.#call(process, { verb: "unlock", path }, () => own.release());
    return this.#call(process, { verb: "lock", path }, async () => {
      const held = await process.client.lock(path).tryAcquire();
      if (held === undefined) return {};
      const isShared = held.isHeld && [...this.#held.values()].some((other) => other.isHeld);
      this.#held.set(process, held);
      return { number: held.fencingToken, isShared };
    });
  }

  async #watch(process: ClientProcess): Promise<void> {
    const [recorder, { root, isBystander }, { region }] = [this.#recorder, this.#plot, process];
    const top = root.split("/", 2).join("/");
    const path = isBystander ? root : recorder.draw([root, root, root, top]);
    const mode = recorder.draw([undefined, undefined, "strict"] as const);
    const name = `the ${mode ?? "regional"} watch of ${path} in ${region}`;
    const omitted: string[] = [];
    let watched: Watched | undefined;
    try {
      const watch = process.client.watch(path, {
        recursive: true,
        consistency: mode ?? "regional",
        onOmitted: (zone) => omitted.push(zone),
      });
      this.#watches.set(process, watch);
      await watch.ready;
      const span = { fromMs: recorder.nowMs, toMs: Infinity };
      watched = { name, root, omitted, events: [], ...span };
      recorder.history.watches.push(watched);
      recorder.tell(`  ${name} is ready`);
      for await (const { kind, path: at, text, maybeSeen } of watch) {
        if (!at.startsWith(`${root}/`)) continue;
        const data = kind === "deleted" ? undefined : text;
        watched.events.push({ kind, path: at, data, maybeSeen });
        recorder.counter.count("events");
        const value = text?.startsWith("mark:") ? text : "";
        recorder.tell(`  ${name}: ${kind} ${at} ${value}${maybeSeen ? " (maybe seen)" : ""}`);
      }
    } catch (error) {
      recorder.note({ verb: "watch", path, mode, root, region, ...endingOf(error) });
    }
    if (watched !== undefined) watched.toMs = recorder.nowMs;
    this.#watches.delete(process);
  }

  #followSessions({ client, region, runtime }: ClientProcess): void {
    const { root } = this.#plot;
    client.onSession(({ state, cluster }) => {
      if (state !== "expired") return;
      const ending = { outcome: "SESSION_EXPIRED", message: `expired at ${cluster}` };
      this.#recorder.note({ verb: "session", path: root, root, region, ...ending });
      runtime.defer(() => client.renew());
    });
  }

  async #call(
    { client, region }: ClientProcess,
    request: Request,
    run: () => Promise<Answer | void>,
  ): Promise<Call> {
    const call = await this.#recorder.call({ ...request, root: this.#plot.root, region }, run);
    if (call.outcome === "CAUSALITY_LOST") client.forget();
    return call;
  }

  #nextValue(): string {
    this.#serial += 1;
    return markOf(this.#plot.root, this.#recorder.history.rounds.length - 1) + this.#serial;
  }
}
