import { defaultDeadlineMs, sleep } from "@meridian/serving";
import type { Caller } from "@meridian/transport";
import { isPrivate, isTenant, shell, type StoreRecord, storesPath } from "@meridian/tree";
import {
  blocked,
  type Encodable,
  type ICheckProgress,
  type IRemoveStoreRequest,
  type IRestoreBegin,
  type IRestoreCheck,
  type IRestoreStoreRequest,
  type IRestoreStoreResponse,
  type IStore,
  type IStoresRequest,
  type IStoreWish,
  isUnreachable,
  MeridianError,
} from "@meridian/wire";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import { DoorsAsked } from "./node-doors.ts";
import { StoreAdmission } from "./store-admission.ts";
import { rootOf } from "./store-creation.ts";
import { named } from "./store-edits.ts";
import { askHome, measureStore, sendWork, sendWorkTo } from "./store-messages.ts";
import { doorFields, fieldsIn } from "./store-settings.ts";
import { readStores, viewsOf } from "./store-views.ts";

type View = Encodable<IStore>;

const pollMs = 50;
const retryMs = 250;
/** How long a commit waits before it reports its progress. */
const reportMs = 1_000;
/** Fraction of a caller's deadline that a wait may use. The rest is for the response. */
const waitShare = 0.8;

/** An operator's call about stores, at any member. It requests a state, and follows the record. */
export class StoreCall {
  readonly #context: PlatformContext;
  readonly #signal: AbortSignal;
  readonly #untilMs: number;
  readonly #doors: DoorsAsked;
  readonly #admission: StoreAdmission;
  readonly #isTenant: boolean;
  #tableVersion = 0;

  constructor(context: PlatformContext, caller: Caller) {
    const { signal, deadlineMs = defaultDeadlineMs, identities = [] } = caller;
    this.#isTenant = isTenant(identities);
    this.#context = context;
    this.#signal = signal;
    this.#untilMs = context.clock.nowMs() + waitShare * deadlineMs;
    this.#doors = new DoorsAsked(context);
    this.#admission = new StoreAdmission(context, this.#doors, caller);
  }

  async list({ name, withRemoved }: IStoresRequest): Promise<readonly View[]> {
    const shown = (await this.#table())
      .filter(({ state }) => state !== "deleted" && (withRemoved || state !== "removed"))
      .sort((a, b) => a.name.localeCompare(b.name));
    return await this.#views(name ? [named(shown, name)] : shown);
  }

  async create(create: IStore): Promise<View> {
    const id = Math.floor(this.#context.others.random() * 2 ** 52).toString(16);
    await this.#admission.checkNew(create, await this.#table());
    await this.#request({ id, create });
    const record = await this.#follow(id, ({ creation }) => creation === undefined);
    return await this.#ready(created(create.name, record));
  }

  /** If a door cannot follow the new settings, the old ones return. */
  async set(store: IStore, names: readonly string[]): Promise<View> {
    const fields = fieldsIn(names);
    if (names.some((it) => /^allow(?:_a|A)ll$/.test(it)) && !store.allowAll && !isPrivate(store))
      throw refused("`allow_all` is off: name the certificates that may connect in `allow`");
    const old = named(await this.#table(), store.name);
    await this.#admission.checkChange(old, store, fields);
    const hasDoorField = doorFields.some((field) => fields.includes(field));
    const before = hasDoorField ? await this.#view(old) : undefined;
    const apply = async (values: View) => {
      await this.#request({ id: old.id, set: { store: values, fields } });
      const record = named(await this.#again(() => this.#table()), store.name);
      return { record, refusals: await this.#doors.refusalsOf(record) };
    };
    const { record, refusals } = await apply(store);
    const causes = refusals.filter((it) => before?.faults?.includes(it) === false);
    // Another operator's change must not be undone; the faults are reported then.
    const isAlone = record.version === (old.version ?? 0) + 1;
    if (before === undefined || causes.length === 0 || !isAlone) return await this.#ready(record);
    await apply(before);
    throw blocked(`store ${old.name} keeps its settings, because of ${causes.join("; ")}`);
  }

  async remove(remove: IRemoveStoreRequest): Promise<View> {
    const { name, deleteData } = remove;
    const old = await this.#removable(remove);
    const view = await this.#view(old);
    await this.#request({ id: old.id, remove });
    const left = await this.#follow(old.id, ({ state }) => state !== "deleting");
    if (deleteData && left === undefined) await this.#refuseRevived(old);
    const isOwn = ({ store }: { readonly store: string }): boolean => store === name;
    const nodes = await this.#doors.until(({ doors }) => !doors.some(isOwn));
    const faults = nodes.flatMap(({ node, doors }) => {
      if (doors === undefined) return `${node}: not responding`;
      return doors.doors.some(isOwn) ? `${node}: its door is still open` : [];
    });
    return {
      ...view,
      state: "removed",
      facts: undefined,
      health: undefined,
      endpoints: [],
      faults,
    };
  }

  /** Runs the checks of `remove`, and changes nothing. */
  async planRemoval(remove: IRemoveStoreRequest): Promise<View> {
    const old = await this.#removable(remove);
    const checkWish = { id: old.id, remove };
    await sendWork(this.#context, storesPath, { checkWish });
    return await this.#view(old);
  }

  async #removable(remove: IRemoveStoreRequest): Promise<StoreRecord> {
    const { name, deleteData } = remove;
    const table = await this.#table();
    const known = table.filter(({ state }) => deleteData || state !== "removed");
    const old = meant(known, remove);
    if (old.state === "deleting" && !deleteData)
      throw blocked(`store ${name} is being deleted: add --delete-data to wait for that`);
    return old;
  }

  async restore(restore: IRestoreStoreRequest): Promise<Encodable<IRestoreStoreResponse>> {
    const { id, check, retire } = restore;
    refuseMalformed(restore);
    if (retire !== undefined) return await this.#request({ id, restore }).then(() => ({}));
    const table = await this.#table();
    // Every later use of this table finds the same store, and passes on its id.
    if (restore.storeId) meant(table, restore);
    const given = restore.begin ?? check?.begin;
    const begin = given && (await this.#admission.begun(restore, given, table));
    const response = check
      ? { progress: await this.#check(table, restore, { ...check, begin }) }
      : await this.#step(table, { ...restore, begin });
    return { ...response, knowsSource: true };
  }

  async #step(
    table: readonly StoreRecord[],
    restore: IRestoreStoreRequest,
  ): Promise<Encodable<IRestoreStoreResponse>> {
    const { id, begin, part, commit, cancel, acceptOpen } = restore;
    if (begin?.create !== undefined) return await this.#beginNew(restore);
    const record = table.find((it) => it.id === storeIdOf(id)) ?? named(table, restore.name);
    if (commit !== undefined) return await this.#commit(record, restore);
    if (part !== undefined) {
      if (record.restore?.id !== id) throw cancelled(record);
      await this.#askHome(record, { action: "fill", id, part, acceptOpen });
    } else if (record.state !== "deleted") await this.#request({ id: record.id, restore });
    if (cancel !== undefined) await this.#follow(record.id, ({ state }) => state !== "deleting");
    return {};
  }

  /** Takes a step of a dry run to the clusters that would take the real step. */
  async #check(
    table: readonly StoreRecord[],
    { name, id, acceptOpen }: IRestoreStoreRequest,
    check: IRestoreCheck,
  ): Promise<ICheckProgress | undefined> {
    const { begin } = check;
    const progress = begin ? await this.#checkBegin(table, { name, id }, begin) : check.progress;
    if (progress === undefined) throw refused("a check needs `begin`, or the last `progress`");
    const checkStep = { name, id, acceptOpen, check: { ...check, progress } };
    return (await sendWorkTo(this.#context, progress.home, { checkStep })).progress;
  }

  async #checkBegin(
    table: readonly StoreRecord[],
    { name, id }: Pick<IRestoreStoreRequest, "name" | "id">,
    begin: IRestoreBegin,
  ): Promise<ICheckProgress> {
    const { create, protocol } = begin;
    const store = create
      ? { id: storeIdOf(id), root: rootOf({ ...create, name }) }
      : named(table, name);
    const checkWish = { id: store.id, restore: { name, id, begin } };
    await sendWork(this.#context, storesPath, { checkWish });
    const { root } = store;
    const home = create?.home || (this.#context.member.tree.ownership(root).cluster ?? "");
    const quotaBytes = create?.quotaBytes ?? 0;
    return { root, home, protocol, quotaBytes, bytes: 0, nodes: 0, lastPath: "" };
  }

  /** A store that takes a removed one's data has another id, so the deletion has missed it. */
  async #refuseRevived({ name, root }: StoreRecord): Promise<void> {
    const table = await this.#again(() => this.#table());
    if (!table.some((it) => it.root === root && it.state !== "deleted")) return;
    const cause = `another command has created a store at ${root} meanwhile`;
    throw new MeridianError("BAD_VERSION", `the data of ${name} may remain: ${cause}`);
  }

  async #beginNew(restore: IRestoreStoreRequest): Promise<object> {
    const id = storeIdOf(restore.id);
    await this.#request({ id, restore });
    const isDecided = ({ state, creation }: StoreRecord): boolean =>
      creation === undefined || (state === "creating" && creation.found !== undefined);
    created(restore.name, await this.#follow(id, isDecided));
    return {};
  }

  async #commit(
    old: StoreRecord,
    restore: IRestoreStoreRequest,
  ): Promise<Encodable<IRestoreStoreResponse>> {
    const { clock, member } = this.#context;
    const { id, name } = restore;
    if (old.restore?.id === id && old.restore.isCommitted !== true)
      await this.#request({ id: old.id, restore });
    const isOver = (it: StoreRecord): boolean => it.restore?.id !== id && !it.creation;
    const reportAtMs = Math.min(clock.nowMs() + reportMs, this.#untilMs);
    const record = await this.#follow(old.id, (it) => isOver(it) || clock.nowMs() >= reportAtMs);
    if (record !== undefined && !isOver(record)) {
      const { root } = record;
      const { cluster = "" } = member.tree.ownership(root);
      const facts = await measureStore(this.#context, cluster, { root, withPaths: false });
      if (facts !== undefined) return { nodesLeft: facts.incomingNodes };
      throw new MeridianError("UNKNOWN", `${cluster} does not respond; ${goesOn(record)}`);
    }
    if (old.id === storeIdOf(id)) return { store: await this.#ready(created(name, record)) };
    if (record?.restored?.id === id) return { store: await this.#ready(record) };
    throw cancelled(old);
  }

  /** Describes a store once its home has the record too, and so takes writes under its quota. */
  async #ready(record: StoreRecord): Promise<View> {
    const step = { action: "prepare", id: record.id, tableVersion: this.#tableVersion } as const;
    const causes = await askHome(this.#context, record, step).then(
      () => [],
      (error: unknown) => {
        if (!(error instanceof MeridianError)) throw error;
        return [error.description];
      },
    );
    const view = await this.#again(() => this.#view(record));
    return {
      ...view,
      faults: [...(view.faults ?? []), ...causes.map((it) => `${view.home}: ${it}`)],
    };
  }

  async #view(record: StoreRecord): Promise<View> {
    return (await this.#views([record]))[0] ?? {};
  }

  #views(records: readonly StoreRecord[]): Promise<readonly View[]> {
    return viewsOf(this.#context, records, this.#doors.all(true), this.#isTenant);
  }

  /** This node's own table may be too old to name the home of a new store. */
  #askHome(record: StoreRecord, step: Parameters<typeof askHome>[2]): Promise<unknown> {
    const { tree, place } = this.#context.member;
    if (tree.stores.at(record.root)?.id !== record.id)
      throw new MeridianError("NOT_LEADER", `${place.node} has not heard of store ${record.name}`);
    return askHome(this.#context, record, { ...step, tableVersion: this.#tableVersion });
  }

  #request(desired: Encodable<IStoreWish>): Promise<unknown> {
    return this.#again(() => sendWork(this.#context, storesPath, { wish: desired }));
  }

  /** Waits until a record passes a test. Returns undefined if the record is gone. */
  async #follow(
    id: string,
    isDone: (it: StoreRecord) => boolean,
  ): Promise<StoreRecord | undefined> {
    for (; ; await sleep(this.#context.clock, pollMs)) {
      const record = (await this.#again(() => this.#table())).find((it) => it.id === id);
      if (record === undefined || isDone(record)) return record;
      if (this.#isLate) throw new MeridianError("DEADLINE", goesOn(record));
    }
  }

  /** Repeats work that follows a request. Its failure must not look like a refusal. */
  async #again<T>(work: () => Promise<T>): Promise<T> {
    for (; ; await sleep(this.#context.clock, retryMs)) {
      try {
        return await work();
      } catch (cause) {
        if (!isUnreachable(cause)) throw cause;
        const message = `${cause.description}; \`meridian store ls\` shows the outcome`;
        if (this.#isLate) throw new MeridianError("UNKNOWN", message, { cause });
      }
    }
  }

  async #table(): Promise<readonly StoreRecord[]> {
    const { table, version } = await readStores(this.#context);
    this.#tableVersion = version;
    return table;
  }

  get #isLate(): boolean {
    return this.#signal.aborted || this.#context.clock.nowMs() >= this.#untilMs;
  }
}

function refuseMalformed(restore: IRestoreStoreRequest): void {
  const { id, begin, part, commit, cancel, check, retire } = restore;
  if (!/^[a-zA-Z\d-]{1,64}$/.test(id))
    throw refused("the id of a restore has up to 64 letters, digits and hyphens");
  if ([begin, part, commit, cancel, check, retire].every((step) => step === undefined))
    throw refused("a step is required");
}

/** The store of a name, unless the caller means an earlier store of that name. */
function meant(
  table: readonly StoreRecord[],
  { name, storeId }: Pick<IRemoveStoreRequest, "name" | "storeId">,
): StoreRecord {
  const record = named(table, name);
  if (!storeId || record.id === storeId) return record;
  const message = `store ${name} is another store by now, and is unchanged`;
  const command = shell`meridian store show ${name}`;
  throw new MeridianError("BAD_VERSION", `${message}: see \`${command}\``);
}

/** The id of the store that a restore creates. It differs from that of its content. */
function storeIdOf(restore: string): string {
  return `${restore}.0`;
}

function created(name: string, record: StoreRecord | undefined): StoreRecord {
  if (record !== undefined && !["removed", "deleting", "deleted"].includes(record.state))
    return record;
  if (record?.fault) throw blocked(`store ${name} was not created, because ${record.fault}`);
  throw new MeridianError("BAD_VERSION", `store ${name} was removed meanwhile`);
}

function cancelled({ name }: StoreRecord): MeridianError {
  const causes = "another command has replaced it, its caller was silent, or its home was lost";
  return new MeridianError("BAD_VERSION", `this restore of ${name} is not in effect: ${causes}`);
}

function goesOn({ name, state }: StoreRecord): string {
  return `store ${name} is still ${state}, and the servers go on: see \`meridian store ls\``;
}
