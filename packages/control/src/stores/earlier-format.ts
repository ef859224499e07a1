import { utf8Bytes } from "@meridian/merge";
import { sitesOf, sleep } from "@meridian/serving";
import {
  compactionMark,
  formerStoresPath,
  type StoreRecord,
  storesPath,
  type Tree,
} from "@meridian/tree";
import {
  Consistency,
  type Encodable,
  type IRequest,
  type IStore,
  MeridianError,
} from "@meridian/wire";
import { quotasPath, zonesPath } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import type { TableEdit } from "../platform/tables.ts";
import { formerStores, unfinishedIn, withFormer } from "./former-stores.ts";
import type { DoorsAsked } from "./node-doors.ts";
import { creation } from "./store-creation.ts";
import { named, withQuota, withRecords, withZone } from "./store-edits.ts";
import { doorFields, settingsIn } from "./store-settings.ts";

/** The keys of a record in format 5. */
const keys = ["name", "protocol", "root", "port", "allow", "ownTls"];
const attemptsMax = 50;
const retryMs = 100;
/** The size of a multi that every release takes. */
const deletionsMax = 128;

/**
 * Creates and removes stores until an upgrade from format 5 is finalized. That format has no
 * states, so no server finishes what an interrupted call has begun. Instead, the list of former
 * stores keeps a new store from the port of an old one, and from data that is half deleted.
 */
export class EarlierFormat {
  readonly #context: PlatformContext;
  readonly #doors: DoorsAsked;

  constructor(context: PlatformContext, doors: DoorsAsked) {
    this.#context = context;
    this.#doors = doors;
  }

  /** Whether the format can hold a store's settings. */
  static holds(store: IStore): boolean {
    const settings = settingsIn(store, doorFields);
    return doorFields.every((field) => keys.includes(field) || !settings[field]);
  }

  async create(spec: IStore): Promise<StoreRecord> {
    const nodes = await this.#doors.all();
    const groups = [...sitesOf(this.#context.topology(), []).groups.keys()];
    const plan = (tree: Tree): TableEdit => creation({ tree, nodes, groups }, spec);
    const recordIn = (edit: TableEdit) => named(edit[storesPath] as StoreRecord[], spec.name);
    const { root, protocol, creation: begun } = recordIn(await this.#edit([zonesPath], plan));
    // This node must know the new home.
    await this.#edit([zonesPath], () => ({}));
    if (begun?.hasPast === true && protocol === "etcd") await this.#hidePast(root);
    const written = recordIn(await this.#edit([storesPath], plan));
    const id = `${written.name}-${written.port}`;
    const record = { ...written, id, state: "serving", version: 0, creation: undefined } as const;
    const refusals = await this.#doors.refusalsOf(record);
    if (refusals.length > 0) {
      await this.#edit([storesPath], (tree) => withRecords(tree, id));
      await this.#closed(record);
      if (!begun?.hadZone) await this.#edit([zonesPath], (tree) => withZone(tree, root, undefined));
      throw refused(`store ${spec.name} was not created, because of ${refusals.join("; ")}`);
    }
    if (spec.quotaBytes > 0)
      await this.#edit([quotasPath], (tree) => withQuota(tree, root, spec.quotaBytes));
    return record;
  }

  /** Removes a store, or goes on with its interrupted deletion. */
  async remove(record: StoreRecord, deletesData: boolean): Promise<void> {
    const { id, root } = record;
    const { clock } = this.#context;
    await this.#edit([storesPath, formerStoresPath], (tree) => {
      if (record.state === "deleting" || tree.stores.at(root)?.id !== id) return {};
      const former = withFormer(tree, record, deletesData ? "deleting" : "removed", clock.wallMs());
      return { ...withRecords(tree, id), ...former };
    });
    await this.#closed(record);
    if (!deletesData) return;
    // Another call may finish first, and the root then belong to a new store.
    const isDue = (): boolean => unfinishedIn(this.#context.member.tree).some((it) => it.id === id);
    await this.#edit([], () => ({}));
    if (!isDue()) return this.#refuseOvertaken(record);
    await this.#execute(root, { keepSessions: { deletedStore: root } });
    await this.#deleteBelow(root, isDue);
    await this.#edit([quotasPath], (tree) => (isDue() ? withQuota(tree, root, undefined) : {}));
    await this.#edit([formerStoresPath], (tree) =>
      isDue() ? withFormer(tree, record, "deleted", clock.wallMs()) : {},
    );
    await this.#edit([zonesPath], (tree) =>
      tree.stores.at(root) ? {} : withZone(tree, root, undefined),
    );
  }

  /** A deletion that has nothing to do is complete only if another one has done the work. */
  #refuseOvertaken({ id, name }: StoreRecord): void {
    const former = formerStores(this.#context.member.tree);
    if (former.some((it) => it.id === id && it.state === "deleted")) return;
    const cause = "another command has changed the store meanwhile";
    throw new MeridianError("BAD_VERSION", `the data of ${name} may remain: ${cause}`);
  }

  #closed({ name }: StoreRecord): Promise<unknown> {
    return this.#doors.until(({ doors }) => doors.every(({ store }) => store !== name));
  }

  async #deleteBelow(path: string, isDue: () => boolean): Promise<void> {
    for (let some = await this.#list(path); some.length > 0; some = await this.#list(path)) {
      for (const child of some)
        if (child.stat?.numChildren) await this.#deleteBelow(child.path, isDue);
      if (!isDue()) return;
      const operations = some.map((child) => ({ delete: { path: child.path, version: -1 } }));
      await this.#execute(path, { multi: { operations } });
    }
  }

  /** Compacts an empty root, whose history may have the keys of a deleted store. */
  async #hidePast(root: string): Promise<void> {
    const path = `${root}/${compactionMark}`;
    const children = await this.#list(root);
    if (children.some((child) => !child.path.startsWith(`${root}/%!`))) return;
    await this.#execute(path, { delete: { path, version: -1 } });
    const made = await this.#execute(path, { create: { path } });
    await this.#execute(path, { set: { path, data: utf8Bytes(`${made?.index}`), version: -1 } });
  }

  /** Writes some tables of an edit at once, when this node's copies of the tables are current. */
  async #edit(paths: readonly string[], edit: (tree: Tree) => TableEdit): Promise<TableEdit> {
    const { member, clock } = this.#context;
    const read = [...new Set([storesPath, formerStoresPath, ...paths])];
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      if (attempt > 0) await sleep(clock, retryMs);
      if ((await Promise.all(read.map((path) => this.#isCurrent(path)))).includes(false)) continue;
      if (member.tree.stores.hasStates) break;
      const tables = edit(member.tree);
      const operations = paths.filter((it) => it in tables).map((it) => this.#writeOf(it, tables));
      const [first, second] = operations;
      if (first === undefined) return tables;
      // The zone table cannot be written in a multi.
      const write = second === undefined ? first : { multi: { operations } };
      if (await this.#execute(paths[0] ?? storesPath, write)) return tables;
    }
    throw new MeridianError(
      "OVERLOADED",
      `${paths[0] ?? storesPath} has changed meanwhile: try again`,
    );
  }

  #writeOf(path: string, tables: TableEdit) {
    const version = this.#context.member.tree.stat(path)?.version;
    const data = utf8Bytes(JSON.stringify(tables[path], path === storesPath ? keys : undefined));
    return version === undefined ? { create: { path, data } } : { set: { path, data, version } };
  }

  async #isCurrent(path: string): Promise<boolean> {
    const read = await this.#execute(path, { exists: { path }, consistency: Consistency.STRICT });
    return read?.exists?.stat?.version === this.#context.member.tree.stat(path)?.version;
  }

  async #list(path: string) {
    const children = { path, withStats: true, limit: deletionsMax };
    const read = await this.#execute(path, { children, consistency: Consistency.STRICT });
    return (read?.children?.children ?? []).map((it) => ({ ...it, path: `${path}/${it.path}` }));
  }

  /** Asks the owner of a path. Returns undefined if another write has come in between. */
  async #execute(path: string, request: Encodable<IRequest>) {
    const { others, member } = this.#context;
    try {
      return (await others.execute(member.tree.ownership(path).cluster ?? "", request)).response;
    } catch (error) {
      const raced = ["NO_NODE", "NODE_EXISTS", "BAD_VERSION"];
      if (error instanceof MeridianError && raced.includes(error.code)) return undefined;
      throw error;
    }
  }
}
