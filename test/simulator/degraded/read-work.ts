import {
  type Meridian,
  MeridianError,
  type NodeValue,
  type ReadConsistency,
  type ReadOptions,
} from "@meridian/client";
import { must } from "../platform/failure.ts";
import { oneOf } from "../platform/shape.ts";
import type { Caller } from "./caller.ts";
import { numberIn, type Trial, valueOf } from "./trial.ts";
import type { Work, Workload } from "./work.ts";
import { worldRegions } from "./world.ts";

/** A local view of a subtree that follows its changes. */
interface View {
  readonly ready: Promise<unknown>;
  /** The value of a znode, or undefined if the view does not know it at present. */
  textOf(path: string): string | undefined;
  /** Whether the view has ended with an error, after which the application opens another. */
  hasEnded(): boolean;
  close(): void;
}

type OpenView = (client: Meridian, root: string, consistency: "regional" | "eventual") => View;

const views: Readonly<Record<string, OpenView>> = {
  watch: (client, root, consistency) => {
    return viewOf(client.watch(root, { recursive: true, consistency }), (event) => [event]);
  },
  subtree: (client, root, consistency) => {
    const cached = client.cachedSubtree(root, { consistency });
    const textOf = (path: string) => (cached.isReady ? cached.get(path)?.text : undefined);
    return { ...viewOf(cached, () => []), textOf };
  },
  changes: (client, root) => {
    const changes = client.changes({ prefix: root, cluster: client.region });
    return viewOf(changes, (event) => event.changes);
  },
};

/** Reads, watches and caches. Each application counts upwards in a znode of its own. */
export const readWorkloads: readonly Workload[] = [
  { name: "read", uses: ["weak-read", "strict-read"], begin: (trial) => new Reads(trial) },
  ...Object.entries(views).map(([name, open]): Workload => {
    return { name, uses: ["watch"], begin: (trial) => new Views(trial, open) };
  }),
  { name: "causal-token", uses: [], begin: (trial) => new TokenReads(trial) },
  { name: "near-cache", uses: ["weak-read"], begin: (trial) => new CachedReads(trial) },
];

/** What the owner of a znode has written. */
interface Tally {
  attempted: number;
  /** The highest number that was acknowledged as final. */
  final: number;
  readonly refused: Set<number>;
  /** Whether the home may have a write that the owner's region lacks. */
  isInDoubt?: boolean;
}

/** The model of the applications' znodes. */
abstract class Tallies implements Work {
  protected readonly trial: Trial;
  protected readonly paths: readonly string[];
  readonly #tallies = new Map<string, Tally>();

  constructor(trial: Trial) {
    this.trial = trial;
    this.paths = worldRegions.map((region) => `${trial.root}/${region}`);
  }

  abstract step(caller: Caller): Promise<void>;

  async prepare({ client }: Caller): Promise<void> {
    const data = valueOf(this.trial.rules, 0);
    for (const path of this.paths) await client.create(path, data, { parents: true });
  }

  /** In the end each application writes once more, and all others must come to see that. */
  async audit(callers: readonly Caller[]): Promise<void> {
    for (const caller of callers) {
      // A provisional write that settled after the last one could replace it.
      await caller.eventually(async (options) => {
        const receipts = await caller.client.receipts({ ...options, region: caller.client.region });
        return receipts.find(({ state }) => state === "PENDING")?.id;
      });
      await caller.eventually(async () => ((await this.write(caller)) ? undefined : "no write"));
    }
    for (const caller of callers) {
      await caller.eventually(async () => {
        for (const path of this.paths) {
          const [found, { final }] = [await this.look(caller, path), this.tallyOf(path)];
          if (found !== final) return `${path} shows ${found} instead of ${final}`;
        }
        return undefined;
      });
    }
  }

  protected async look({ client }: Caller, path: string): Promise<number | undefined> {
    return numberIn((await client.get(path, { consistency: "eventual" })).text);
  }

  protected ownPath({ process }: Caller): string {
    return `${this.trial.root}/${process.region}`;
  }

  protected tallyOf(path: string): Tally {
    const tally = this.#tallies.get(path) ?? { attempted: 0, final: 0, refused: new Set() };
    this.#tallies.set(path, tally);
    return tally;
  }

  /** Writes the next number. Returns whether that is final. */
  protected async write(caller: Caller): Promise<boolean> {
    const path = this.ownPath(caller);
    const tally = this.tallyOf(path);
    if (!(await this.#mayWrite(caller, path))) return false;
    tally.attempted += 1;
    const number = tally.attempted;
    const ended = await caller.call("write", `set ${number}`, (options) => {
      return caller.client.set(path, valueOf(this.trial.rules, number), options);
    });
    if (ended.kind === "failed") tally.refused.add(number);
    tally.isInDoubt = ended.kind === "unknown";
    if (ended.kind === "ok" && !ended.value.receipt.provisional) tally.final = number;
    return tally.final === number;
  }

  /**
   * A provisional write under the policy `counter` adds its difference from the region's value. On
   * top of a write that only the home has, the sum would be a number that was never written.
   */
  async #mayWrite(caller: Caller, path: string): Promise<boolean> {
    const { isProvisional, conflict } = this.trial.rules;
    if (!isProvisional || conflict !== "counter" || !this.tallyOf(path).isInDoubt) return true;
    const ended = await caller.call(undefined, "strict get", (options) => {
      return caller.client.get(path, { ...options, consistency: "strict" });
    });
    return ended.kind === "ok";
  }

  /** Checks that a number was written, and is at least `least`. */
  protected check({ name }: Caller, path: string, text: string, least: number): void {
    const { attempted, refused } = this.tallyOf(path);
    const number = numberIn(text);
    const told = `${name} sees ${text} in ${path}`;
    must(number <= attempted && !refused.has(number), () => `${told}, which was not written`);
    must(number >= least, () => `${told}, after ${least}`);
  }
}

/** A read that takes longer than this has waited for something. */
const slowMs = 1_000;

type Found = Pick<NodeValue, "text" | "receipt">;

/** A strict read shows every final write, and any read shows those of its own client. */
class Reads extends Tallies {
  protected readonly levels: readonly ReadConsistency[] = ["strict", "regional", "eventual"];
  /** The applications that have waited for a cut-off edge, and so know that it is behind. */
  readonly #delayed = new Set<Caller>();

  async step(caller: Caller): Promise<void> {
    if (caller.chance() < 0.3) await this.write(caller);
    for (const consistency of this.levels) await this.#read(caller, consistency);
  }

  /** Reads a znode by itself, or in the list of its parent. */
  async #fetch(caller: Caller, path: string, options: ReadOptions): Promise<Found> {
    const { client, chance } = caller;
    if (chance() < 0.7) return await client.get(path, options);
    const { root } = this.trial;
    const { children, receipt } = await client.children(root, { ...options, withData: true });
    const { data = "" } = children.find(({ name }) => `${root}/${name}` === path) ?? {};
    return { text: Buffer.from(data).toString(), receipt };
  }

  async #read(caller: Caller, consistency: ReadConsistency): Promise<void> {
    const path = oneOf(caller.chance, this.paths);
    const isStrict = consistency === "strict";
    const least = isStrict || path === this.ownPath(caller) ? this.tallyOf(path).final : 0;
    const fromMs = caller.process.nowMs();
    const ended = await caller.call(
      isStrict ? "strict-read" : "weak-read",
      `${consistency} get ${path}`,
      (options) => this.#fetch(caller, path, { ...options, consistency }),
      // The client may have seen more than the replicas that it can reach.
      isStrict ? [] : ["STALE"],
    );
    if (ended.kind !== "ok") return;
    const { text, receipt } = ended.value;
    if (receipt.servedBy.tier === "edge") this.trial.world.counter.count("reads at edges");
    this.check(caller, path, text, least);
    if (consistency !== "eventual" || !caller.hasLostOnlyEdge(fromMs)) return;
    this.trial.world.counter.count("reads beside a cut-off edge");
    const isSlow = caller.process.nowMs() - fromMs > slowMs;
    must(!isSlow || !this.#delayed.has(caller), () => `${caller.name} waits for its edge again`);
    if (isSlow) this.#delayed.add(caller);
  }
}

/** A read with another application's causal token shows that one's writes, or is STALE. */
class TokenReads extends Tallies {
  async step(caller: Caller): Promise<void> {
    await this.write(caller);
    const writer = oneOf(caller.chance, this.trial.world.processes);
    const path = `${this.trial.root}/${writer.region}`;
    const { final } = this.tallyOf(path);
    // A sibling keeps the token from holding up the application's other reads.
    await using reader = caller.client.sibling({ token: writer.client.token });
    const consistency = oneOf(caller.chance, ["regional", "eventual"] as const);
    const ended = await caller.call(
      "weak-read",
      `${consistency} get ${path} with a token`,
      (options) => reader.get(path, { ...options, consistency }),
      ["STALE"],
    );
    if (ended.kind === "ok") this.check(caller, path, ended.value.text, final);
    else if (ended.kind === "failed") this.trial.world.counter.count(`unmet token: ${ended.code}`);
  }
}

/** An eventual read shows the writes of its client, also if a near cache answers it. */
class CachedReads extends Reads {
  protected override readonly levels: readonly ReadConsistency[] = ["eventual"];
  readonly #cached = new Set<Caller>();

  override async step(caller: Caller): Promise<void> {
    if (!this.#cached.has(caller)) {
      const { client } = caller;
      const ended = await caller.call("watch", "open", (o) => client.nearCache(this.trial.root, o));
      if (ended.kind === "ok") this.#cached.add(caller);
    }
    await super.step(caller);
  }
}

/** A view never goes back, and ends with the last writes. */
class Views extends Tallies {
  readonly #open: OpenView;
  readonly #views = new Map<Caller, { view: View; seen: Map<string, number> }>();

  constructor(trial: Trial, open: OpenView) {
    super(trial);
    this.#open = open;
  }

  async step(caller: Caller): Promise<void> {
    if (caller.chance() < 0.4 || !this.#isOpen(caller)) await this.#reopen(caller);
    if (caller.chance() < 0.4) await this.write(caller);
    for (const path of this.paths) await this.look(caller, path);
  }

  override async audit(callers: readonly Caller[]): Promise<void> {
    for (const caller of callers) {
      await caller.eventually(async () => {
        if (!this.#isOpen(caller)) await this.#reopen(caller);
        return this.#isOpen(caller) ? undefined : "no view opens";
      });
    }
    await super.audit(callers);
  }

  protected override look(caller: Caller, path: string): Promise<number | undefined> {
    const { view, seen } = this.#views.get(caller) ?? {};
    const text = view?.textOf(path);
    if (text === undefined || seen === undefined) return Promise.resolve(undefined);
    this.check(caller, path, text, seen.get(path) ?? 0);
    seen.set(path, numberIn(text));
    return Promise.resolve(seen.get(path));
  }

  /** A view may wait only as long as a read would. The read's STALE then stands for the wait. */
  async #untilReady(
    caller: Caller,
    { ready }: View,
    { consistency, deadlineMs }: { consistency: ReadConsistency; deadlineMs: number },
  ): Promise<void> {
    const hasStarted = await caller
      .within(
        slowMs,
        ready.then(() => true),
      )
      .catch(() => false);
    if (hasStarted) return;
    const leftMs = deadlineMs - slowMs;
    const read = caller.client.exists(this.trial.root, { consistency, deadlineMs: leftMs });
    read.catch(() => undefined); // Its error matters only if the view does not start.
    await caller.within(leftMs, ready).catch(async (error: unknown) => {
      await read;
      throw error;
    });
  }

  #isOpen(caller: Caller): boolean {
    return this.#views.get(caller)?.view.hasEnded() === false;
  }

  async #reopen(caller: Caller): Promise<void> {
    this.#views.get(caller)?.view.close();
    this.#views.delete(caller);
    const level = oneOf(caller.chance, ["regional", "eventual"] as const);
    const view = this.#open(caller.client, this.trial.root, level);
    const ended = await caller.call(
      "watch",
      `open at ${level}`,
      ({ deadlineMs }) => this.#untilReady(caller, view, { consistency: level, deadlineMs }),
      ["STALE"],
    );
    if (ended.kind === "ok") this.#views.set(caller, { view, seen: new Map() });
    else view.close();
  }
}

/** Keeps the last value that a stream has reported for each path. */
function viewOf<Event>(
  stream: AsyncIterable<Event> & Pick<View, "ready" | "close">,
  valuesIn: (event: Event) => readonly { path: string; text: string | undefined }[],
): View {
  const texts = new Map<string, string | undefined>();
  let hasEnded = false;
  const follow = async (): Promise<void> => {
    for await (const event of stream) {
      for (const { path, text } of valuesIn(event)) texts.set(path, text);
    }
  };
  follow().catch((error: unknown) => {
    if (!(error instanceof MeridianError)) throw error;
    hasEnded = true;
  });
  return {
    ready: stream.ready,
    textOf: (path) => texts.get(path),
    hasEnded: () => hasEnded,
    close: () => stream.close(),
  };
}
