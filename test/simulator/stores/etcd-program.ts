import type { EtcdDoor } from "@meridian/doors";
import { EtcdError } from "@meridian/doors/simulation";
import { type Answer, EtcdClient, type Pair } from "../doors/etcd-client.ts";
import { must } from "../platform/failure.ts";
import { Program } from "./program.ts";
import { type Edit, type Entry, head, type Shown, type State, textOf, valueOf } from "./state.ts";
import type { Listener } from "./store-node.ts";

/** The time to live of all leases. It outlasts every run. */
export const ttlSeconds = 3_600;

const everything = { key: Buffer.of(0), range_end: Buffer.of(0) };

/** A state, with the revision and the model's time at which it was current. */
interface Moment {
  readonly state: State;
  readonly shown: Shown;
  readonly revision: number;
  readonly at: number;
}

/** Reads the present and the past, holds leases, and keeps a cache by a watch. */
export class EtcdProgram extends Program {
  #door: EtcdDoor | undefined;
  #etcd: EtcdClient | undefined;
  readonly #moments: Moment[] = [];
  #cache: Moment | undefined;
  #isWatching = false;

  async audit(): Promise<void> {
    const state = await this.present();
    await this.world.eventually(3_000, () => {
      const cached = this.#cache?.state ?? state;
      if (!this.#isWatching) this.#watch();
      must(cached === state, () => `a watch in ${this.cluster} stays at ${textOf(cached.keys)}`);
    });
    await this.#readPast(this.world.draw(this.#moments.slice(-8)));
    await this.#checkLeases(state);
  }

  protected get isDropped(): boolean {
    return this.#door?.handlers === undefined;
  }

  protected async connect({ door }: Listener): Promise<void> {
    this.#door = door as EtcdDoor;
    this.#etcd = this.#door.handlers && new EtcdClient(this.#door.handlers, false);
  }

  protected disconnect(): void {
    this.#etcd?.close();
    this.#isWatching = false;
  }

  protected async read(isStrict: boolean, judge: (shown: Shown) => State): Promise<State> {
    const start = this.server.start();
    const answer = await this.#call("KV/Range", { ...everything, serializable: !isStrict });
    const [shown, revision] = [new Map(answer.kvs.map(entryOf)), Number(answer.header.revision)];
    const state = judge(shown);
    const newest = Math.max(...[...shown.values()].map(({ modified }) => modified));
    must(revision >= newest, () => `a read at revision ${revision} has a key of ${newest}`);
    if (!isStrict) return state;
    this.server.requireRising(revision, state, start, false);
    this.#moments.push({ state, shown, revision, at: start.at });
    if (!this.#isWatching) this.#watch();
    if (this.#moments.length === 1) await this.#readBeforeCreation(revision);
    return state;
  }

  protected async prepare({ leases }: State): Promise<readonly string[]> {
    const [{ draw }, { grants }] = [this.world, this.server];
    if (leases.length > 1 || draw([false, true, true])) return leases;
    // Stores choose the same small ids. "0" stands for those that a door has chosen in vain.
    const wanted = draw(["0", String(this.server.now())]);
    if (grants.has(wanted) || leases.includes(wanted)) return leases;
    grants.set(wanted, Infinity);
    const { ID } = await this.#call("Lease/LeaseGrant", { ID: wanted, TTL: ttlSeconds });
    grants.delete(wanted);
    grants.set(ID, this.server.now());
    return [...leases, ID];
  }

  protected async write({ keys }: State, edits: readonly Edit[]): Promise<number | undefined> {
    const known = keys.get(head);
    const test = known ? { target: 3, value: Buffer.from(known.value) } : { version: 0 };
    const { succeeded, header } = await this.#call("KV/Txn", {
      compare: [{ key: Buffer.from(head), ...test }],
      success: edits.map(({ key, value, lease }) =>
        value === undefined
          ? { request_delete_range: { key: Buffer.from(key) } }
          : { request_put: { key: Buffer.from(key), value: Buffer.from(value), lease } },
      ),
    });
    return succeeded ? Number(header.revision) : undefined;
  }

  /** The history of the root may have the keys of an earlier store. */
  async #readBeforeCreation(revision: number): Promise<void> {
    const shown = await this.#readAt(Math.max(1, revision - this.world.draw([10, 20, 40])));
    if (shown?.size) this.server.identify(shown);
  }

  async #readPast({ state, revision, at }: Moment): Promise<void> {
    const shown = await this.#readAt(revision);
    if (shown === undefined) return this.#excuseCompaction(revision, at);
    const isRight = this.server.identify(shown) === state && state.era.endedAt === Infinity;
    must(isRight, () => `revision ${revision} had ${textOf(state.keys)}; found ${textOf(shown)}`);
    this.world.counter.count("past reads");
  }

  /** Returns undefined if the revision is compacted. */
  async #readAt(revision: number): Promise<Shown | undefined> {
    this.tell(`asks for revision ${revision}`);
    try {
      return new Map((await this.#call("KV/Range", { ...everything, revision })).kvs.map(entryOf));
    } catch (error) {
      if (error instanceof EtcdError && error.message.endsWith("compacted")) return undefined;
      throw error;
    }
  }

  #excuseCompaction(revision: number, at: number): void {
    const { name, compactedAt } = this.server;
    must(compactedAt > at, () => `nothing explains that ${name} has compacted ${revision}`);
  }

  /** Compares the leases, and sometimes revokes one, which must delete exactly its keys. */
  async #checkLeases(state: State): Promise<void> {
    const [{ server }, { draw, counter }] = [this, this.world];
    const found = (await this.#call("Lease/LeaseLeases", {})).leases.map(({ ID }) => ID);
    const isLoose = (id: string) =>
      (server.grants.get(id) ?? server.grants.get("0") ?? 0) > state.era.offeredAt;
    must(
      state.leases.every((id) => found.includes(id)) &&
        found.every((id) => state.leases.includes(id) || isLoose(id)),
      () => `${server.name} has the leases [${found.join()}], not [${state.leases.join()}]`,
    );
    const { lease: ID } = draw([...state.keys.values()]);
    if (ID === "0") return;
    const { grantedTTL } = await this.#call("Lease/LeaseTimeToLive", { ID });
    must(Number(grantedTTL) === ttlSeconds, () => `the lease ${ID} has a TTL of ${grantedTTL}`);
    const edits = [...state.keys].flatMap(([key, { lease }]) => (lease === ID ? { key } : []));
    const next = server.propose(
      state,
      edits,
      state.leases.filter((id) => id !== ID),
    );
    await this.#call("Lease/LeaseRevoke", { ID });
    server.confirm(next);
    server.grants.set(ID, 0);
    counter.count("leases revoked");
  }

  /** Resumes the watch or, after a compaction, starts it from the last read. */
  #watch(): void {
    const { revision } = (this.#cache ??= this.#moments.at(-1)!);
    let isOver = false;
    const end = (): void => {
      if (!isOver) this.#isWatching = false;
      isOver = true;
    };
    const onAnswer = (answer: Answer): void => {
      try {
        this.#apply(answer);
      } catch (error) {
        this.world.fail(error);
      }
      if (answer.canceled) end();
    };
    this.#isWatching = true;
    this.tell(`watches after ${revision}`);
    const onEnd = (error?: Error) => isOver || (end(), this.failed(error));
    const send = this.#etcd!.stream("Watch/Watch", (it) => isOver || onAnswer(it), onEnd);
    send({ create_request: { ...everything, start_revision: revision + 1 } });
  }

  #apply({ events, header, created, canceled, compact_revision }: Answer): void {
    const cache = this.#cache!;
    if (canceled) {
      this.tell(`hears that ${compact_revision} is compacted`);
      must(compact_revision !== "0", () => "a watch has ended, but not as compacted");
      this.#excuseCompaction(cache.revision, cache.at);
      this.world.counter.count("watches compacted");
      this.#cache = undefined;
    } else if (events.length === 0 && !created) {
      this.tell(`hears of progress to ${header.revision}`);
      this.#cache = { ...cache, revision: Math.max(cache.revision, Number(header.revision)) };
    }
    const entries = events.map(({ kv }) => entryOf(kv));
    for (const revision of new Set(entries.map(([, { modified }]) => modified)))
      this.#advance(
        revision,
        entries.filter(([, { modified }]) => modified === revision),
      );
  }

  #advance(revision: number, events: readonly (readonly [string, Entry<number>])[]): void {
    const old = this.#cache!;
    const shown = new Map([...new Map([...old.shown, ...events])].filter(([, it]) => it.version));
    this.tell(`hears of ${textOf(shown)} at ${revision}`);
    const state = this.server.identify(shown);
    must(state.parent === old.state && revision > old.revision, () => {
      return `a watch went from ${textOf(old.shown)} to ${textOf(shown)}`;
    });
    this.#cache = { state, shown, revision, at: old.state.next!.seenAt };
    this.world.counter.count("etcd events");
  }

  #call(method: string, request: object): Promise<Answer> {
    return this.ask(() => this.#etcd!.call(method, request));
  }
}

function entryOf(pair: Pair): readonly [string, Entry<number>] {
  const { key, value, lease, version, create_revision, mod_revision } = pair;
  const revisions = { created: Number(create_revision), modified: Number(mod_revision) };
  return [String(key), { value: valueOf(value), version: Number(version), lease, ...revisions }];
}
