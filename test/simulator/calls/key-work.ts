import type { Answer, Pair } from "../doors/etcd-client.ts";
import type { Shown } from "../doors/ledger.ts";
import { oneOf } from "../platform/shape.ts";
import type { EtcdStore } from "./etcd-store.ts";
import { Register } from "./register.ts";
import type { Site } from "./site.ts";
import type { World } from "./world.ts";

const key = Buffer.from("register");

/** At every site, writes etcd keys in every way, and reads them with and without `serializable`. */
export function keyWork(world: World, store: EtcdStore): void {
  for (const site of world.sites) {
    const connection = new Connection(world, store, site);
    world.repeat(`etcd writes at ${site.name}`, () => connection.write());
    world.repeat(`etcd reads at ${site.name}`, () => connection.read());
  }
}

class Connection {
  readonly #world: World;
  readonly #store: EtcdStore;
  readonly #site: Site;
  /** The view of the connection to each life of the node. */
  readonly #registers = new Map<unknown, Register>();

  constructor(world: World, store: EtcdStore, site: Site) {
    this.#world = world;
    this.#store = store;
    this.#site = site;
  }

  async read(): Promise<void> {
    const serializable = this.#world.random() < 0.7;
    const judge = this.#register.begin(!serializable);
    // A mirror leaves a read with a filter to a member of the home.
    const range = { key, serializable, min_mod_revision: oneOf(this.#world.random, [0, 0, 1]) };
    const read = await this.#store.call(this.#site, "KV/Range", range);
    if (read.kind === "done") judge(shownBy(read.answer!.kvs[0]));
  }

  async write(): Promise<void> {
    const kind = oneOf(this.#world.random, ["put", "put", "put", "swap", "delete"] as const);
    const value = this.#world.nextValue();
    if (kind === "put") await this.#put(value);
    else if (kind === "swap") await this.#swap(value);
    else await this.#delete(value);
  }

  get #register(): Register {
    const { node, name } = this.#site;
    if (!this.#registers.has(node))
      this.#registers.set(node, new Register(this.#world, this.#store.pathOf(key), name));
    return this.#registers.get(node)!;
  }

  async #put(value: string): Promise<void> {
    const judge = this.#register.begin(true);
    const put = { key, value: Buffer.from(value), prev_kv: true };
    const answer = await this.#write("KV/Put", put, value);
    if (answer === undefined) return;
    judge({ value, count: shownBy(answer.prev_kv).count + 1 });
    await this.read();
  }

  async #swap(value: string): Promise<void> {
    const judge = this.#register.begin(true);
    const [put, read] = [{ key, value: Buffer.from(value) }, { request_range: { key } }];
    const compare = [{ key, version: this.#register.count }];
    const txn = { compare, success: [{ request_put: put }, read], failure: [read] };
    const answer = await this.#write("KV/Txn", txn, value);
    if (answer === undefined) return;
    judge(shownBy(answer.responses.at(-1)?.response_range.kvs[0]));
    if (!answer.succeeded) this.#world.log.ledger.refused(value);
  }

  /** Puts a key of its own, and deletes it. A deletion that is applied twice finds nothing. */
  async #delete(value: string): Promise<void> {
    const own = Buffer.from(`own-${value.slice(1, -1)}`);
    if (!(await this.#write("KV/Put", { key: own, value: Buffer.from(value) }, value))) return;
    const { deleted = "1" } = (await this.#write("KV/DeleteRange", { key: own })) ?? {};
    if (deleted !== "1") this.#world.report("wrong answer", `${deleted} keys had ${value}`);
  }

  async #write(method: string, request: object, value?: string): Promise<Answer | undefined> {
    const options = { value, patience: this.#world.patience() };
    const outcome = await this.#store.call(this.#site, method, request, options);
    return outcome.kind === "done" ? outcome.answer : undefined;
  }
}

function shownBy(pair: Pair | null | undefined): Shown {
  return { value: String(pair?.value ?? ""), count: Number(pair?.version ?? 0) };
}
