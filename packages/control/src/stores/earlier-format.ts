import { utf8Bytes } from "@meridian/merge";
import { sitesOf, sleep } from "@meridian/serving";
import { compactionMark, type StoreRecord, storesPath, type Tree } from "@meridian/tree";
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
 * states, so no server can finish what an interrupted call has begun, or remember a port.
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
    const { root, protocol, creation: begun } = recordIn(await this.#edit(zonesPath, plan));
    // This node must know the new home.
    await this.#edit(zonesPath, () => ({}));
    if (begun?.hasPast === true && protocol === "etcd") await this.#hidePast(root);
    const written = recordIn(await this.#edit(storesPath, plan));
    const id = `${written.name}-${written.port}`;
    const record = { ...written, id, state: "serving", version: 0, creation: undefined } as const;
    const refusals = await this.#doors.refusalsOf(record);
    if (refusals.length > 0) {
      await this.remove(record, false);
      if (!begun?.hadZone) await this.#edit(zonesPath, (tree) => withZone(tree, root, undefined));
      throw refused(`store ${spec.name} was not created, because of ${refusals.join("; ")}`);
    }
    if (spec.quotaBytes > 0)
      await this.#edit(quotasPath, (tree) => withQuota(tree, root, spec.quotaBytes));
    return record;
  }

  async remove({ id, name, root }: StoreRecord, deletesData: boolean): Promise<void> {
    await this.#edit(storesPath, (tree) => withRecords(tree, id));
    await this.#doors.until(({ doors }) => doors.every(({ store }) => store !== name));
    if (!deletesData) return;
    await this.#execute(root, { keepSessions: { deletedStore: root } });
    await this.#deleteBelow(root);
    await this.#edit(quotasPath, (tree) => withQuota(tree, root, undefined));
    await this.#edit(zonesPath, (tree) => withZone(tree, root, undefined));
  }

  async #deleteBelow(path: string): Promise<void> {
    for (let some = await this.#list(path); some.length > 0; some = await this.#list(path)) {
      for (const child of some) if (child.stat?.numChildren) await this.#deleteBelow(child.path);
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

  /** Writes one table of an edit, once this node's copies of the tables are current. */
  async #edit(path: string, edit: (tree: Tree) => TableEdit): Promise<TableEdit> {
    const { member, clock } = this.#context;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      if (attempt > 0) await sleep(clock, retryMs);
      if (!(await this.#isCurrent(storesPath)) || !(await this.#isCurrent(path))) continue;
      if (member.tree.stores.hasStates) break;
      const tables = edit(member.tree);
      const version = member.tree.stat(path)?.version;
      if (!(path in tables)) return tables;
      const data = utf8Bytes(JSON.stringify(tables[path], path === storesPath ? keys : undefined));
      const write =
        version === undefined ? { create: { path, data } } : { set: { path, data, version } };
      if (await this.#execute(path, write)) return tables;
    }
    throw new MeridianError("OVERLOADED", `${path} has changed meanwhile: try again`);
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
