import { sitesOf } from "@meridian/serving";
import {
  protectionAgainst,
  revisionMax,
  type StoreRecord,
  storesPath,
  type Tree,
  unmetDoorNeed,
} from "@meridian/tree";
import {
  blocked,
  type IRemoveStoreRequest,
  type IRestoreBegin,
  type IRestoreStoreRequest,
  type IStore,
  type IStoreWish,
  isUnreachable,
} from "@meridian/wire";
import { prefixesBelow } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import { type TableEdit, theNode } from "../platform/tables.ts";
import { allows, DoorsAsked, type NodeDoors } from "./node-doors.ts";
import { creation, type Surroundings } from "./store-creation.ts";
import { named, undone, unrestored, withRecords, withRetiredPort } from "./store-edits.ts";
import { askHome } from "./store-messages.ts";
import { formerPort, withSettings } from "./store-settings.ts";

/**
 * The automatic compaction of a new etcd store. Kubernetes keeps five to ten minutes by its own
 * compactions, and one of them would fail if the store had compacted further.
 */
const usualCompaction = { retentionMs: 3_600_000 };

/**
 * Records the desired states of stores, in the cluster that has the tables. Each change is one
 * write, and may be stated twice. `StoreReconciler` does the rest.
 */
export class DesiredStates {
  readonly #context: PlatformContext;
  readonly #isDryRun: boolean;

  /** With `isDryRun`, every request passes the same checks, but nothing is written. */
  constructor(context: PlatformContext, { isDryRun }: { readonly isDryRun: boolean }) {
    this.#context = context;
    this.#isDryRun = isDryRun;
  }

  /** `id` is that of the store that the caller means, or is to create. @throws {MeridianError} */
  async record({ id, create, set, remove, restore }: IStoreWish): Promise<void> {
    await this.#context.tables.sync();
    if (create !== undefined) await this.#create({ ...create, id });
    else if (remove !== undefined) await this.#remove(id, remove);
    else if (restore?.retire !== undefined) {
      const store = { ...restore.retire, name: restore.name };
      await this.#edit((tree) => withRetiredPort(tree, store));
    } else if (restore !== undefined) await this.#restore(id, restore);
    else if (set?.store !== undefined) {
      const { store, fields } = set;
      const nodes = fields.includes("port") ? await new DoorsAsked(this.#context).all() : [];
      await this.#edit((tree) => {
        return withSettings({ tree, nodes }, storeIn(tree, id, store.name), store, fields);
      });
    }
  }

  async #create(spec: IStore, restore?: StoreRecord["restore"]): Promise<void> {
    const around: Omit<Surroundings, "tree"> = {
      nodes: await new DoorsAsked(this.#context).all(),
      groups: [...sitesOf(this.#context.topology(), []).groups.keys()],
      compaction: usualCompaction,
    };
    await this.#edit((tree) => {
      if (tree.stores.table.some(({ id }) => id === spec.id)) return undefined;
      const edit = creation({ ...around, tree }, spec, restore);
      if (this.#isDryRun) refuseUnfitNodes(edit, spec.id, around.nodes);
      return edit;
    });
  }

  async #remove(id: string, { deleteData }: IRemoveStoreRequest): Promise<void> {
    const find = (tree: Tree) => tree.stores.records.find((it) => it.id === id);
    const known = find(this.#context.member.tree);
    // A silent home deletes the data when it returns.
    if (deleteData && known !== undefined)
      await askHome(this.#context, known, { action: "check", isDeletion: true }).catch(
        (error: unknown) => {
          if (!isUnreachable(error)) throw error;
        },
      );
    await this.#edit((tree) => {
      const old = find(tree);
      if (old === undefined || old.state === "deleting") return undefined;
      if (old.state === "creating" && !deleteData)
        return withRecords(tree, id, undone(old, "it was removed meanwhile"));
      refuseProtected("be removed", old);
      if (deleteData) refuseSplit(tree, old);
      else refuseSwitching(old);
      const state = deleteData ? "deleting" : "removed";
      const next = { ...old, state, creation: undefined, restore: undefined } as const;
      return withRecords(tree, id, next, ...formerPort(old.creation?.revives, old.port));
    });
  }

  async #restore(store: string, request: IRestoreStoreRequest): Promise<void> {
    const { name, id, begin, commit, acceptOpen } = request;
    if (begin !== undefined) return await this.#begin(store, { name, id }, begin);
    const known = storeIn(this.#context.member.tree, store, name);
    if (commit !== undefined && known.restore?.id === id && known.restore.isCommitted !== true) {
      const step = { action: "check", id, acceptOpen } as const;
      const { parts, nodesLeft, phase } = await askHome(this.#context, known, step);
      if (parts !== commit.parts || (phase === "filling" && nodesLeft === 0) || parts === 0)
        throw blocked(`${parts} of ${commit.parts} parts have arrived; content needs its root`);
    }
    await this.#edit((tree) => {
      const old = storeIn(tree, store, name);
      if (old.restore?.id !== id || old.restore.isCommitted === true) return undefined;
      // The protection may have been turned on during the upload.
      if (commit && old.state !== "creating") refuseProtected("be restored", old);
      const restore = { ...old.restore, isCommitted: true };
      const next = commit
        ? { ...old, restore }
        : unrestored(old, "its caller was refused or interrupted");
      return withRecords(tree, store, next);
    });
  }

  async #begin(
    store: string,
    { name, id }: Pick<IRestoreStoreRequest, "name" | "id">,
    { create, protocol, revision, sequenceGaps }: IRestoreBegin,
  ): Promise<void> {
    if (revision > revisionMax)
      throw refused(`doors support revisions up to ${revisionMax}; found ${revision}`);
    const target = create ?? storeIn(this.#context.member.tree, store, name);
    if ((target.protocol || protocol) !== protocol)
      throw refused(`store ${name} speaks ${target.protocol}, but its source speaks ${protocol}`);
    const restore = { id, revision, gaps: sequenceGaps };
    if (create) return await this.#create({ ...create, name, protocol, id: store }, restore);
    await askHome(this.#context, target, { action: "check" });
    await this.#edit((tree) => {
      const old = storeIn(tree, store, name);
      if (old.restore?.id === id || old.restored?.id === id) return undefined;
      if (old.state !== "serving" && old.state !== "restoring")
        throw blocked(`store ${name} is ${old.state}, and cannot be restored`);
      refuseProtected("be restored", old);
      refuseSwitching(old);
      refuseSplit(tree, old);
      // Each earlier restore may have skipped numbers, which clients have then seen.
      const gaps = Math.max(sequenceGaps, 1 + (old.restored?.count ?? 0));
      return withRecords(tree, store, {
        ...old,
        state: "restoring",
        restore: { ...restore, gaps },
      });
    });
  }

  #edit(edit: (tree: Tree) => TableEdit | undefined): Promise<void> {
    const { tables, member } = this.#context;
    return tables[this.#isDryRun ? "check" : "edit"](theNode, () => edit(member.tree));
  }
}

/** A real creation is undone when a node cannot open the door. A dry run must foresee that. */
function refuseUnfitNodes(edit: TableEdit, id: string, nodes: readonly NodeDoors[]): void {
  const record = (edit[storesPath] as readonly StoreRecord[]).find((it) => it.id === id);
  const causes = nodes.flatMap(({ node, doors }) => {
    const unmet = record && doors && allows(doors, record.port) && unmetDoorNeed(record, doors);
    return unmet ? `${node}: ${unmet}` : [];
  });
  if (causes.length === 0) return;
  const cause = `a door would not open: ${causes.join("; ")}`;
  throw blocked(`store ${record?.name} would not be created, because ${cause}`);
}

function storeIn({ stores }: Tree, id: string, name: string): StoreRecord {
  return named(
    stores.records.filter((it) => it.id === id),
    name,
  );
}

function refuseProtected(action: string, record: StoreRecord): void {
  const cause = protectionAgainst(action, record);
  if (cause !== undefined) throw blocked(cause);
}

function refuseSwitching({ name, restore }: StoreRecord): void {
  if (restore?.isCommitted !== true) return;
  throw blocked(`store ${name} is being restored: wait until \`meridian store ls\` says serving`);
}

/** Content is replaced by one cluster, which must own and serve all of it. */
export function refuseSplit(tree: Tree, { name, root }: StoreRecord): void {
  const { zone, cluster } = tree.ownership(root);
  if (zone.moving) throw blocked(`store ${name} is moving: wait for the move to finish`);
  const [inner] = prefixesBelow(
    root,
    tree.zonesInForce.map(({ prefix }) => prefix),
  );
  if (inner) throw blocked(`store ${name} contains the zone ${inner}: remove that first`);
  if (cluster === undefined || tree.holding.storeOf(root) !== cluster)
    throw blocked(`the zone of store ${name} has left the cluster that serves it: move it back`);
}
