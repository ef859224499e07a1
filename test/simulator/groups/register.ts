import { MeridianError, type Watch, type WatchEvent, type WatchOptions } from "@meridian/client";
import type { HistoryEvent } from "../../linearizability/history.ts";
import { judge } from "../../linearizability/judge.ts";
import type { ClientProcess } from "../platform/client-process.ts";
import type { Counter } from "../platform/counter.ts";
import { must } from "../platform/failure.ts";
import type { Stage } from "../writers/stage.ts";
import type { Draw } from "./shape.ts";

const deadlineMs = 5_000;

/**
 * One node that all clients write, read and watch. Its version counts its writes at every home, so
 * the checks need no log.
 */
export class Register {
  readonly #stage: Stage;
  readonly #counter: Counter;
  readonly #draw: Draw;
  readonly #zone: string;
  readonly #path: string;
  readonly #history: HistoryEvent[] = [];
  /** The open watches, and the version that each has reached. */
  readonly #heard = new Map<Watch, number>();
  /** The names of the clients that have written, read or heard of the node. */
  readonly #informed = new Set<string>();
  readonly #users: Promise<void>[] = [];
  #isOver = false;
  #hurriesUntilMs = 0;

  constructor(stage: Stage, counter: Counter, draw: Draw, zone: string) {
    this.#stage = stage;
    this.#counter = counter;
    this.#draw = draw;
    this.#zone = zone;
    this.#path = `${zone}/register`;
  }

  /** Creates the node, and starts the clients once every mirror has it. */
  async start(): Promise<void> {
    const stage = this.#stage;
    const creator = stage.client("apac");
    await stage.done(creator.client.create(this.#path, "0"));
    this.#informed.add(creator.name);
    await stage.scene.run(1_000);
    for (const process of stage.clients) {
      this.#users.push(this.#use(process));
      void this.#watch(process);
    }
  }

  /** Speeds the clients up for a moment. They are slow while nothing changes, to save real time. */
  hurry(): void {
    this.#hurriesUntilMs = this.#stage.scene.clock.nowMs() + 600;
  }

  /** Stops the clients. The history must be linearizable, and every open watch must catch up. */
  async end(): Promise<void> {
    const stage = this.#stage;
    this.#isOver = true;
    await stage.done(Promise.all(this.#users));
    const limits = { initial: "0", steps: 1_000_000 };
    const { verdict, explanation } = judge(this.#history, "register", limits);
    must(verdict !== "violated", () => explanation ?? "not linearizable");
    this.#counter.count(verdict);
    const { stat } = await stage.done(stage.client("apac").client.set(this.#path, "last"));
    await stage.scene.until(`all watches of ${this.#path} report its last write`, () => {
      return [...this.#heard.values()].every((version) => version === stat.version);
    });
    for (const watch of this.#heard.keys()) watch.close();
  }

  async #use({ client, runtime, name }: ClientProcess): Promise<void> {
    const key = this.#path;
    let seen = 0;
    while (!this.#isOver) {
      const kind = this.#draw(["write", "write", "strict", "regional", "eventual"] as const);
      const process = `${name} ${this.#history.length}`;
      const note = (type: HistoryEvent["type"], text?: string): void => {
        if (kind === "strict") this.#history.push({ process, key, type, f: "read", value: text });
        if (kind === "write") this.#history.push({ process, key, type, f: kind, value: process });
      };
      note("invoke");
      try {
        const { stat, text, receipt } =
          kind === "write"
            ? { ...(await client.set(key, process, { deadlineMs })), text: process }
            : await client.get(key, { consistency: kind, deadlineMs });
        note("ok", text);
        const what = `${name}: ${kind} of ${key} at ${receipt.servedBy.node}`;
        must(stat.version >= seen, () => `${what} gave version ${stat.version} after ${seen}`);
        seen = stat.version;
        this.#informed.add(name);
        this.#counter.count(`register: ${kind}`);
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        const isFalse = ["NO_NODE", "CAUSALITY_LOST", "UNSUPPORTED"].includes(error.code);
        must(!isFalse, () => `${name}: ${kind} of ${key}: ${error.message}`);
        note(error.code === "UNKNOWN" ? "info" : "fail");
      }
      await runtime.pause(this.#draw([0, 30, 150]));
      const isCalm = () => this.#stage.scene.clock.nowMs() > this.#hurriesUntilMs;
      for (let pause = 0; pause < 10 && isCalm(); pause += 1) await runtime.pause(200);
    }
  }

  /** A watch reports every version in order, or ends with an error that admits a gap. */
  async #watch({ client, runtime, name }: ClientProcess): Promise<void> {
    while (!this.#isOver) {
      const recursive = this.#draw([false, true]);
      const options = { recursive, ...this.#draw<WatchOptions>([{}, { consistency: "strict" }]) };
      const what = `${name}: a watch ${JSON.stringify(options)} of ${this.#path}`;
      try {
        await this.#follow(client.watch(recursive ? this.#zone : this.#path, options), name, what);
      } catch (error) {
        if (!(error instanceof MeridianError)) throw error;
        const isDue = error.code === "COMPACTED" || (recursive && error.code === "UNSUPPORTED");
        must(isDue, () => `${what} ended: ${error.message}`);
        this.#counter.count(`watch ${error.code}`);
      }
      await runtime.pause(500);
    }
  }

  async #follow(watch: Watch, name: string, what: string): Promise<void> {
    const wasInformed = this.#informed.has(name);
    try {
      await watch.ready;
      if (!this.#isOver) this.#heard.set(watch, -1);
      for await (const { path, kind, stat, position } of watch) {
        if (path !== this.#path) continue;
        const [last, version] = [this.#heard.get(watch) ?? -1, stat?.version ?? -1];
        must(mayFollow({ last, wasInformed }, kind, version), () => {
          return `${what} got "${kind}" ${version} after ${last}, at ${JSON.stringify(position)}`;
        });
        this.#heard.set(watch, version);
        this.#informed.add(name);
        this.#counter.count("events");
      }
    } finally {
      this.#heard.delete(watch);
    }
  }
}

/** What the client of a watch knows of the register. */
interface Watcher {
  /** The version of the watch's last event, or -1 before its first. */
  readonly last: number;
  /** Whether the client had seen the node when the watch began. */
  readonly wasInformed: boolean;
}

/**
 * Whether an event may be the next of a watch. A watch starts at its server's state, which need
 * only include what the client has seen. A server that has just restarted may not have applied the
 * node's creation again, so a client that has never seen the node may hear of that first.
 */
export function mayFollow(
  { last, wasInformed }: Watcher,
  kind: WatchEvent["kind"],
  version: number,
): boolean {
  if (kind === "created") return !wasInformed && last === -1 && version === 0;
  return kind === "changed" && (last === -1 || version === last + 1);
}
