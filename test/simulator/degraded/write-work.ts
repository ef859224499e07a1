import type { Done, SettledState } from "@meridian/client";
import type { Ended } from "../platform/client-process.ts";
import { must } from "../platform/failure.ts";
import { between, oneOf } from "../platform/shape.ts";
import type { Caller } from "./caller.ts";
import { isProvisional } from "./cells.ts";
import { type Trial, valueOf } from "./trial.ts";
import type { Work, Workload } from "./work.ts";

/** Plain writes. Each is applied at most once, and its answer and receipt say whether it was. */
export const writeWorkloads: readonly Workload[] = [
  { name: "set", uses: ["write"], begin: (trial) => new SharedZnode(trial) },
  { name: "create", uses: ["write"], begin: (trial) => new OwnZnodes(trial) },
  { name: "owned", uses: ["owned-znode"], begin: (trial) => new OwnedZnodes(trial) },
];

/** A write, and a way to count how often it has been applied. */
interface Sent {
  readonly caller: Caller;
  readonly what: string;
  readonly ended: Ended<Done>;
  readonly applications: () => number;
}

/** The model of writes: it compares their answers with what the clusters have applied. */
abstract class WriteWork implements Work {
  protected readonly trial: Trial;
  protected readonly sent: Sent[] = [];

  constructor(trial: Trial) {
    this.trial = trial;
  }

  abstract step(caller: Caller): Promise<void>;

  async audit(_callers: readonly Caller[]): Promise<void> {
    const fates = await Promise.all(this.sent.map(({ caller, ended }) => fateOf(caller, ended)));
    for (const [place, { caller, what, applications }] of this.sent.entries()) {
      const fate = fates[place];
      const count = applications();
      const told = `${what} of ${caller.name} is ${fate}, and was applied ${count} times`;
      // A merged write of a counter is applied as a difference, and a merged map's field can lose.
      const isHidden = fate === "MERGED" && ["counter", "map"].includes(this.trial.rules.conflict);
      if (fate === "UNKNOWN" || isHidden) must(count <= 1, () => told);
      else must(count === (isApplied(fate) ? 1 : 0), () => told);
    }
  }

  /** A number that no other write has, and that is no sum or difference of others. */
  protected draw({ chance }: Caller): number {
    return between(chance, 1e9, 2e9);
  }

  /** How often a number has come into a znode's value by a cluster's own write. */
  protected arrivals(path: string, number: number, { process }: Caller): number {
    const { world, rules } = this.trial;
    const has = world
      .historyOf(path)
      .filter(({ cluster }) => rules.consistency !== "eventual" || cluster === process.region)
      .map(({ kind, text }) => kind !== "deleted" && text.includes(String(number)));
    return has.filter((isThere, place) => isThere && has[place - 1] !== true).length;
  }
}

/** All applications overwrite one znode, and half of their writes have a condition. */
class SharedZnode extends WriteWork {
  get #path(): string {
    return `${this.trial.root}/shared`;
  }

  async prepare({ client }: Caller): Promise<void> {
    await client.create(this.#path, valueOf(this.trial.rules, 0), { parents: true });
  }

  async step(caller: Caller): Promise<void> {
    const { client, chance } = caller;
    const path = this.#path;
    let version: number | undefined;
    if (chance() < 0.3) {
      const read = await caller.call(undefined, "get", (options) => {
        return client.get(path, { ...options, consistency: "regional" });
      });
      if (read.kind === "ok") version = read.value.stat.version;
    }
    const number = this.draw(caller);
    const data = valueOf(this.trial.rules, number);
    const what = `set ${number}${version === undefined ? "" : ` at version ${version}`}`;
    const ended = await caller.call(
      "write",
      what,
      (options) => client.set(path, data, { ...options, version }),
      version === undefined ? [] : caller.versionErrors,
    );
    const applications = (): number => this.arrivals(path, number, caller);
    this.sent.push({ caller, what, ended, applications });
  }

  override async audit(callers: readonly Caller[]): Promise<void> {
    await super.audit(callers);
    const path = this.#path;
    const fates = await Promise.all(this.sent.map(({ caller, ended }) => fateOf(caller, ended)));
    const most = fates.filter((fate) => fate === "UNKNOWN" || isApplied(fate)).length;
    const changes = this.trial.world.historyOf(path).filter(({ kind }) => kind === "changed");
    must(changes.length <= most, () => `${most} writes have made ${changes.length} changes`);
    await callers[0]?.eventually(async (options) => {
      const reading = { ...options, consistency: "eventual" } as const;
      const found = await Promise.all(callers.map(({ client }) => client.get(path, reading)));
      const texts = new Set(found.map(({ text }) => text));
      return texts.size === 1 ? undefined : `the regions show ${[...texts].join(" and ")}`;
    });
  }
}

/** Each application creates znodes, alone or two in a multi, and deletes some of them. */
class OwnZnodes extends WriteWork {
  /** The znodes that each application has created for good, and has not tried to delete. */
  readonly #created = new Map<Caller, string[]>();

  async prepare({ client }: Caller): Promise<void> {
    const { root, rules } = this.trial;
    await client.create(`${root}/own`, valueOf(rules, 0), { parents: true });
  }

  async step(caller: Caller): Promise<void> {
    const created = this.#created.get(caller) ?? [];
    this.#created.set(caller, created);
    const old = caller.chance() < 0.3 ? created.shift() : undefined;
    if (old !== undefined) return await this.#delete(caller, old);
    const { client } = caller;
    const number = this.draw(caller);
    const data = valueOf(this.trial.rules, number);
    const path = `${this.trial.root}/own/${number}`;
    const paths = caller.chance() < 0.5 ? [path] : [path, `${path}-twin`];
    const what = `${paths.length === 1 ? "create" : "multi"} ${number}`;
    const parts = paths.map((each) => ({ kind: "create", path: each, data }) as const);
    const ended = await caller.call<Done>("write", what, (options) => {
      return paths.length === 1 ? client.create(path, data, options) : client.multi(parts, options);
    });
    for (const each of paths) {
      const applications = (): number => this.arrivals(each, number, caller);
      this.sent.push({ caller, what, ended, applications });
    }
    if (ended.kind === "ok" && !ended.value.receipt.provisional) created.push(path);
  }

  async #delete(caller: Caller, path: string): Promise<void> {
    const what = `delete ${path}`;
    // A cut-off region's mirror may lack the znode.
    const ended = await caller.call("write", what, (o) => caller.client.delete(path, o), [
      "NO_NODE",
    ]);
    const applications = (): number => {
      return this.trial.world.historyOf(path).filter(({ kind }) => kind === "deleted").length;
    };
    this.sent.push({ caller, what, ended, applications });
  }
}

/** Each application creates ephemeral and sequential znodes. No number is given twice. */
class OwnedZnodes extends WriteWork {
  readonly #paths = new Set<string>();

  async step(caller: Caller): Promise<void> {
    const { root, rules, world } = this.trial;
    const number = this.draw(caller);
    const modes = ["ephemeral", "persistent-sequential", "ephemeral-sequential"] as const;
    const mode = oneOf(caller.chance, modes);
    const path = `${root}/owned/${mode === "ephemeral" ? number : "n-"}`;
    const what = `create ${mode} ${number}`;
    const ended = await caller.call("owned-znode", what, (options) => {
      const how = { ...options, mode, parents: true };
      return caller.client.create(path, valueOf(rules, number), how);
    });
    const applications = (): number => {
      const paths = world.pathsBelow(`${root}/owned`);
      return paths.reduce((sum, each) => sum + this.arrivals(each, number, caller), 0);
    };
    this.sent.push({ caller, what, ended, applications });
    if (ended.kind !== "ok") return;
    must(!this.#paths.has(ended.value.path), () => `${ended.value.path} was created twice`);
    this.#paths.add(ended.value.path);
  }
}

/** What became of a write, according to its answer and its receipt. */
export type Fate = SettledState | "UNKNOWN" | "refused";

/** Whether a write counts. */
export function isApplied(fate: Fate | undefined): boolean {
  return fate === "COMMITTED" || fate === "MERGED";
}

/** Waits until a write has settled. A result without `settled` is final. */
export async function fateOf({ trial }: Caller, ended: Ended<unknown>): Promise<Fate> {
  if (ended.kind !== "ok") return ended.kind === "unknown" ? "UNKNOWN" : "refused";
  const { settled } = (ended.value ?? {}) as Partial<Done>;
  const state = (await settled) ?? "COMMITTED";
  if (isProvisional(ended.value) === true) trial.world.counter.count(`settled: ${state}`);
  return state;
}
