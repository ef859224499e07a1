import { accessPath, quotasPath, zonesPath } from "@meridian/zones";
import { unconfirmedPath } from "../access/unconfirmed-restore.ts";
import type { Change } from "../change.ts";
import { absencesPath } from "../zones/absences.ts";
import { regionsPath } from "../zones/region-list.ts";
import type { Loss } from "../zones/journal.ts";
import type { AccessList } from "./access-list.ts";
import type { NodeStore } from "./node-store.ts";
import type { Session } from "../sessions/session-table.ts";
import { formerStoresPath } from "../stores/former-stores.ts";
import { storesPath } from "../stores/store-table.ts";
import { modeOf } from "../values/value.ts";
import { nothing, Znode } from "./znode.ts";
import { accountsEnd } from "../values/versioned-roots.ts";

/** A value to write, with the session that owns it, or 0 for none. */
interface PutValue {
  readonly data: Uint8Array;
  readonly owner: number;
  readonly isNew: boolean;
}

/**
 * The changes of one command while it is being applied. Nodes change immediately, and the draft
 * keeps an undo log, so a multi that fails partway has no effect.
 */
export class Draft {
  readonly index: number;
  readonly timeMs: number;
  /** Sum of the path lengths of the ancestors that the command has created implicitly. */
  ancestorBytes = 0;
  /** Sessions that the command has ended, keyed by ID. */
  ended: Map<number, Pick<Session, "secret">> | undefined;
  /** Whether the command wrote the table of stores. */
  storesChanged = false;
  /** Whether the users of an etcd door have changed. */
  accountsChanged = false;
  readonly #nodes: NodeStore;
  readonly #undo: (() => void)[] | undefined;
  #changes: Change[] = noChanges;
  #replaced: Change[] | undefined;
  #losses: Loss[] = noLosses;
  #zonesChanged = false;
  #quotasChanged = false;
  #accessChanged = false;
  #absencesChanged = false;
  #regionsChanged = false;

  /**
   * Creates a draft. Set `undoable` only if a step can fail after an earlier step has made changes,
   * because keeping the undo log takes time.
   */
  constructor(nodes: NodeStore, index: number, timeMs: number, undoable: boolean) {
    this.#nodes = nodes;
    this.index = index;
    this.timeMs = timeMs;
    this.#undo = undoable ? [] : undefined;
  }

  /** The changes made so far, in order. */
  get changes(): readonly Change[] {
    return this.#changes;
  }

  /** The previous states of the changed nodes, for paths that keep versions. */
  get replaced(): readonly Change[] | undefined {
    return this.#replaced;
  }

  /** Values that lost a conflict, to be recorded in the divergence journal. */
  get losses(): readonly Loss[] {
    return this.#losses;
  }

  /** Whether the command wrote the zone table. */
  get zonesChanged(): boolean {
    return this.#zonesChanged;
  }

  /** Whether the command wrote the quota table. */
  get quotasChanged(): boolean {
    return this.#quotasChanged;
  }

  /** Whether the command wrote the access rules. */
  get accessChanged(): boolean {
    return this.#accessChanged;
  }

  /** Whether the command wrote the list of absent regions. */
  get absencesChanged(): boolean {
    return this.#absencesChanged;
  }

  /** Whether the command wrote the list of added and removed regions. */
  get regionsChanged(): boolean {
    return this.#regionsChanged;
  }

  /**
   * Adds a node and updates its parent as ZooKeeper does. The parent does not count blank nodes.
   */
  create(node: Znode): void {
    const parent = node.path === "/" ? undefined : this.#nodes.parentOf(node.path);
    if (parent !== undefined && node.czxid !== 0) {
      this.#touch(parent);
      parent.countChild(node.czxid);
      parent.nextSequence += 1;
    }
    if (this.#nodes.givenVersions !== undefined) this.#raiseVersion(node);
    this.#add(node);
  }

  /**
   * Adds a node without updating its parent. The parent's Stat came from the same source and
   * already counts it.
   */
  place(node: Znode): void {
    this.#add(node);
    this.#nodes.settleData(node);
  }

  /** Sets a node's data and modification time. This is the common case. */
  set(node: Znode, data: Uint8Array, timeMs: number): void {
    this.#remember(node);
    this.#touch(node);
    this.#nodes.setData(node, data);
    node.count(this.index, timeMs);
    if (this.#nodes.givenVersions !== undefined) this.#raiseVersion(node);
    this.#record(node.change("changed"));
  }

  /** Changes a node's data, and calls `edit` to update its counters. */
  change(node: Znode, data: Uint8Array, edit: (node: Znode) => void): void {
    this.#remember(node);
    this.#touch(node);
    this.#nodes.setData(node, data);
    edit(node);
    this.#nodes.weigh(node);
    this.#record(node.change("changed"));
  }

  /** Changes the access control list of a node. Its data and data version are unchanged. */
  changeAccess(node: Znode, acl: AccessList | undefined): void {
    this.#remember(node);
    this.#touch(node);
    this.#nodes.setAccess(node, acl);
    node.aversion += 1;
    this.#record(node.change("changed"));
  }

  /** Preserves a node's fencing token where the zone would now derive a different one. */
  keepToken(node: Znode, fencingToken: number): void {
    this.#remember(node);
    this.#touch(node);
    node.fencingToken = fencingToken;
    this.#record(node.change("changed"));
  }

  /** Sets a node to exactly the state that a change carries. See `Change.skipsWrites`. */
  take(node: Znode, change: Change, skipsWrites = false): void {
    this.#remember(node);
    this.#touch(node);
    this.#nodes.take(node, change);
    const taken = node.change("changed");
    this.#record(skipsWrites ? { ...taken, skipsWrites } : taken);
  }

  /** Sets `Change.skipsWrites` on the changes so far at these paths. */
  flagSkips(paths: ReadonlySet<string>): void {
    if (paths.size === 0) return;
    this.#changes = this.#changes.map((change) => {
      return paths.has(change.path) ? { ...change, skipsWrites: true } : change;
    });
  }

  /** Writes a value. With `isNew`, the node had no value and is treated as newly created. */
  put(node: Znode, { data, owner, isNew }: PutValue): void {
    this.#remember(node);
    this.#touch(node);
    const isOwned = owner !== 0;
    this.#nodes.setData(node, data);
    if (isNew || isOwned !== (node.owner !== undefined)) node.mode = modeOf(data, owner);
    this.#nodes.setOwner(node, isOwned ? owner : undefined);
    if (isNew) {
      node.begin(this.index, this.timeMs);
      node.ttlMs = 0;
    } else node.count(this.index, this.timeMs);
    if (this.#nodes.givenVersions !== undefined) this.#raiseVersion(node);
    this.#record(node.change("changed"));
  }

  /** Removes the value from a node that must remain because it has descendants. */
  vacate(node: Znode, mode: "container" | "persistent"): void {
    this.#remember(node);
    this.#touch(node);
    this.#nodes.setData(node, nothing);
    this.#nodes.setOwner(node, undefined);
    node.mode = mode;
    node.ttlMs = 0;
    node.begin(this.index, this.timeMs);
    this.#record(node.change("changed"));
  }

  /** Makes a transient node permanent. */
  keep(node: Znode): void {
    this.#remember(node);
    this.#touch(node);
    this.#nodes.setOwner(node, undefined);
    node.mode = "persistent";
    node.ttlMs = 0;
    this.#record(node.change("changed"));
  }

  /** Removes a node without children and updates its parent as ZooKeeper does. */
  delete(node: Znode, deletion: Change = node.deletion(this.index)): void {
    const { parent } = node;
    const { mzxid } = deletion.stat;
    if (parent !== undefined && mzxid !== 0) {
      this.#touch(parent);
      parent.countChild(mzxid);
    }
    this.takeOut(node, deletion);
  }

  /**
   * Removes a node without children. Its parent is not updated, because it already reflects the
   * removal or does not need to.
   */
  takeOut(node: Znode, deletion: Change): void {
    this.#remember(node);
    this.#nodes.remove(node);
    this.#undo?.push(() => {
      this.#nodes.insert(node);
      this.#nodes.settleData(node);
    });
    this.#record(deletion);
  }

  /**
   * Acts as if a node were deleted and recreated blank, leaving its descendants in place. This is
   * needed when the owner deleted the node before learning of a zone table that requires it.
   */
  renew(node: Znode, deletion: Change): void {
    const { parent } = node;
    if (parent !== undefined) {
      this.#touch(parent);
      parent.countChild(deletion.stat.mzxid);
      this.tell(parent);
    }
    this.take(node, Znode.blank(node.path).change("changed"));
  }

  /** Resends a node's state to followers, which would otherwise miscount the node's children. */
  tell(node: Znode): void {
    this.#remember(node);
    this.#record(node.change("changed"));
  }

  /**
   * Forwards a deletion to followers even though the node does not exist, because the deletion
   * arrived before the write that it deletes.
   */
  tellDeletion(deletion: Change): void {
    this.#remember(Znode.blank(deletion.path));
    this.#record(deletion);
  }

  /** Records values that lost a conflict because of this command. */
  lose(losses: readonly Loss[]): void {
    if (losses.length > 0 && this.#losses === noLosses) this.#losses = [];
    for (const loss of losses) this.#losses.push(loss);
  }

  /** Registers a step that undoes a change to state other than nodes. */
  undo(step: () => void): void {
    this.#undo?.push(step);
  }

  /** Undoes everything, newest change first. */
  rollBack(): void {
    for (const step of (this.#undo ?? []).toReversed()) step();
    this.#changes = noChanges;
    this.#replaced = undefined;
    this.#losses = noLosses;
  }

  #add(node: Znode): void {
    this.#nodes.insert(node);
    this.#undo?.push(() => this.#nodes.remove(node));
    this.#record(node.change("created"));
  }

  /** Gives a written node the version that it has in a backend, unless that would lower it. */
  #raiseVersion(node: Znode): void {
    node.version = Math.max(node.version, this.#nodes.givenVersions?.get(node.path) ?? 0);
  }

  /** Saves a node's previous state. Must be called before it changes. */
  #remember(node: Znode): void {
    if (this.#nodes.versioned.covers(node.path))
      (this.#replaced ??= []).push(node.unread("changed"));
  }

  #record(change: Change): void {
    // Most commands make a single change, and the list is kept for a long time. `push` would
    // reserve room for many.
    if (this.#changes.length === 0) this.#changes = [change];
    else this.#changes.push(change);
    if (change.path === zonesPath) this.#zonesChanged = true;
    else if (change.path === quotasPath) this.#quotasChanged = true;
    else if (change.path === accessPath || change.path === unconfirmedPath)
      this.#accessChanged = true;
    else if (change.path === absencesPath) this.#absencesChanged = true;
    else if (change.path === regionsPath) this.#regionsChanged = true;
    else if (change.path === storesPath || change.path === formerStoresPath)
      this.storesChanged = true;
    else if (change.path.endsWith(accountsEnd)) this.accountsChanged = true;
  }

  #touch(node: Znode): void {
    if (this.#undo !== undefined) this.#undo.push(this.#wayBack(node));
    this.#nodes.touch(node);
  }

  /**
   * Returns an undo step that restores every field that a client's write can change in an existing
   * node.
   */
  #wayBack(node: Znode): () => void {
    const data = node.stored ?? node.data;
    const { pzxid, mzxid, mtimeMs, version, cversion, nextSequence, stamp, vector } = node;
    const { czxid, ctimeMs, owner, mode, ttlMs } = node;
    const { merged, acl, aversion, fencingToken, revisions, former } = node;
    return () => {
      this.#nodes.touch(node);
      if ((node.stored ?? node.data) !== data) {
        this.#nodes.setData(node, data);
        this.#nodes.settleData(node);
      }
      this.#nodes.setOwner(node, owner);
      node.mode = mode;
      node.ttlMs = ttlMs;
      node.czxid = czxid;
      node.ctimeMs = ctimeMs;
      node.pzxid = pzxid;
      node.mzxid = mzxid;
      node.mtimeMs = mtimeMs;
      node.version = version;
      node.cversion = cversion;
      node.nextSequence = nextSequence;
      node.stamp = stamp;
      node.vector = vector;
      node.merged = merged;
      this.#nodes.setAccess(node, acl);
      node.aversion = aversion;
      node.fencingToken = fencingToken;
      node.revisions = revisions;
      node.former = former;
    };
  }
}

/** Shared empty list, never pushed to. */
const noChanges: Change[] = [];
const noLosses: Loss[] = [];
