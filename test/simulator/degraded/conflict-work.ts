import type { Sibling } from "@meridian/client";
import type { ZoneRules } from "@meridian/zones";
import type { Caller } from "./caller.ts";
import type { Trial } from "./trial.ts";
import type { Work, Workload } from "./work.ts";

/** No concurrent value of an eventual zone is lost: it is a sibling, or it is in the journal. */
export const conflictWorkloads: readonly Workload[] = [
  { name: "siblings", uses: [], suits: keepsSiblings, begin: (it) => new Unions(it, false) },
  { name: "on-conflict", uses: [], suits: keepsSiblings, begin: (it) => new Unions(it, true) },
  { name: "journal", uses: [], suits: choosesValue, begin: (trial) => new Losses(trial) },
];

function keepsSiblings({ consistency, conflict }: ZoneRules): boolean {
  return consistency === "eventual" && ["siblings", "application"].includes(conflict);
}

function choosesValue({ consistency, conflict }: ZoneRules): boolean {
  return consistency === "eventual" && ["lww", "fww", "region-priority"].includes(conflict);
}

/** Each application adds words to a list, and resolves concurrent lists to their union. */
class Unions implements Work {
  readonly #path: string;
  readonly #hasResolver: boolean;
  readonly #acknowledged: string[] = [];

  constructor({ root }: Trial, hasResolver: boolean) {
    this.#path = `${root}/list`;
    this.#hasResolver = hasResolver;
  }

  async prepare({ client }: Caller): Promise<void> {
    await client.create(this.#path, "start", { parents: true });
    if (this.#hasResolver) await client.onConflict(this.#path, (it) => unionOf(it.values)).ready;
  }

  async step(caller: Caller): Promise<void> {
    const siblings = caller.client.siblings(this.#path);
    const read = await caller.call("weak-read", "siblings", (options) => siblings.get(options), [
      "STALE",
    ]);
    if (read.kind !== "ok") return;
    await caller.process.runtime.pause(caller.chance() * 200);
    const word = caller.process.nextValue();
    const list = `${unionOf(read.value)} ${word}`;
    const ended = await caller.call(
      "write",
      `add ${word}`,
      (o) => siblings.resolve(list, o),
      caller.versionErrors,
    );
    if (ended.kind === "ok") this.#acknowledged.push(word);
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    // These writes are concurrent, and only a resolver would merge them.
    if (this.#hasResolver) await Promise.all(callers.map((caller) => this.step(caller)));
    for (const caller of callers) {
      await caller.eventually(async (options) => {
        const values = await caller.client.siblings(this.#path).get(options);
        if (this.#hasResolver && values.length > 1) return "a conflict is not resolved";
        const words = unionOf(values).split(" ");
        const lost = this.#acknowledged.find((word) => !words.includes(word));
        return lost && `${lost} is lost`;
      });
    }
  }
}

function unionOf(values: readonly Sibling[]): string {
  return [...new Set(values.flatMap(({ text }) => text.split(" ")))].sort().join(" ");
}

/** The applications create the same znodes, so each value stays or goes to the journal. */
class Losses implements Work {
  readonly #root: string;
  readonly #steps = new Map<Caller, number>();
  readonly #acknowledged: string[] = [];

  constructor({ root }: Trial) {
    this.#root = root;
  }

  async step(caller: Caller): Promise<void> {
    const count = (this.#steps.get(caller) ?? 0) + 1;
    this.#steps.set(caller, count);
    const value = caller.process.nextValue();
    const ended = await caller.call(
      "write",
      `create ${count}`,
      (o) => caller.client.create(`${this.#root}/${count}`, value, { ...o, parents: true }),
      ["NODE_EXISTS"],
    );
    if (ended.kind === "ok") this.#acknowledged.push(value);
  }

  async audit(callers: readonly Caller[]): Promise<void> {
    for (const caller of callers) {
      await caller.eventually(async (options) => {
        const { client } = caller;
        const { children } = await client.children(this.#root, { ...options, withData: true });
        const losses = await client.journal.list({ ...options, path: this.#root });
        const kept = [...children, ...losses].map(({ data }) => Buffer.from(data ?? "").toString());
        const lost = this.#acknowledged.find((value) => !kept.includes(value));
        return lost && `${lost} is neither in its znode nor in the journal`;
      });
    }
  }
}
