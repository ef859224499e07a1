import { counted, OperatorError } from "@meridian/input";
import {
  formerBackendsPath,
  grantsName,
  impliedSequence,
  isDoorRecord,
  isWithin,
  type Jumps,
  parentOf,
  shownAt,
  type StoreRecord,
  switchMark,
} from "@meridian/tree";
import { ChangeKind, CreateMode, type IChange, type IStat, type IStoreLease } from "@meridian/wire";
import type { NodeRecord } from "../archive/format.ts";
import { exactOf } from "../numbering.ts";
import { accountsPath, type Content, type ContentNode, type ContentOptions } from "./content.ts";

/** Where some changes come from. */
interface Origin {
  /** The jumps of the cluster that wrote them. */
  readonly jumps: Jumps;
  /** Set for a snapshot, whose parents count their children already: its sender. */
  readonly snapshotOf?: "home" | "mirror" | undefined;
}

type Zxids = Pick<IStat, "czxid" | "mzxid" | "pzxid">;

interface Entry {
  node: ContentNode;
  /** The log indexes for which the node's zxids stand. */
  indexes: Zxids;
  readonly owner: number;
}

/**
 * Rebuilds one store from a change stream, and keeps nothing of its neighbours. Each index becomes
 * the number that clients saw as it arrives, so a later move of the store changes none.
 */
export class StoreReplay {
  readonly #store: StoreRecord;
  /** By path below the root. */
  readonly #entries = new Map<string, Entry>();

  constructor(store: StoreRecord) {
    this.#store = store;
  }

  get hasRoot(): boolean {
    return this.#entries.has("/");
  }

  /** Whether the nodes mix two states, because the store's content is being replaced. */
  get isSwitching(): boolean {
    return this.#entries.get(`/${switchMark}`)?.indexes.czxid === 0;
  }

  /** Applies changes at or below the root. */
  apply(records: readonly NodeRecord[], origin: Origin): void {
    for (const record of records) {
      const path = record.path.slice(this.#store.root.length) || "/";
      const change = exactOf(record);
      const { stat } = change;
      const known = this.#entries.get(path);
      if (stat === undefined)
        throw new OperatorError("INCOMPLETE", `the backup has no versions for ${record.path}`);
      if (record.data === undefined) {
        if (this.#entries.delete(path)) this.#countChild(path, stat.mzxid, origin, 0);
      } else if (known === undefined || change.kind !== ChangeKind.CREATED || stat.czxid !== 0) {
        const data = Buffer.from(record.data, "base64");
        this.#entries.set(path, this.#entryOf({ ...change, path, data }, stat, origin));
        if (known === undefined && !origin.snapshotOf)
          this.#countChild(path, stat.czxid, origin, 1);
      }
    }
  }

  /**
   * Takes a missing root from the first changes after the moment. A mirror that gets a new store's
   * first write before its record creates the root with that write. A resync proves nothing.
   */
  takeLateRoot(records: readonly NodeRecord[], origin: Origin, isInStep: boolean): void {
    const roots = records.filter(({ path }) => path === this.#store.root);
    if (isInStep && !this.hasRoot) this.apply(roots, origin);
  }

  /** Ends the replay. A node whose session cannot return goes as it would with that session. */
  async finish({
    findTimeouts,
  }: ContentOptions): Promise<Omit<Content, "revision" | "sequenceGaps">> {
    const { protocol } = this.#store;
    const leases = protocol === "etcd" ? this.#grants() : new Map<number, IStoreLease>();
    for (const path of this.#entries.keys()) if (this.#isRecord(path)) this.#entries.delete(path);
    const orphans = () =>
      [...this.#entries.values()].filter((it) => it.owner && !leases.has(it.owner));
    const unrecorded = protocol === "etcd" ? orphans() : [];
    const timeouts = unrecorded.length > 0 ? await findTimeouts?.() : undefined;
    for (const { owner } of unrecorded) {
      const ttlSeconds = Math.ceil((timeouts?.get(owner) ?? 0) / 1_000);
      if (ttlSeconds > 0) leases.set(owner, { id: String(owner), ttlSeconds });
    }
    const ended = orphans();
    this.#drop(ended);
    const nodes = Array.from(this.#entries.values(), ({ node, owner }) => {
      const lease = leases.get(owner)?.id;
      return lease === undefined ? node : { ...node, lease };
    });
    const warnings = unrecorded.length > 0 ? [leaseWarning(unrecorded.length, ended.length)] : [];
    return { protocol, nodes, leases: [...leases.values()], skipped: ended.length, warnings };
  }

  #entryOf(change: IChange, stat: IStat, { jumps, snapshotOf }: Origin): Entry {
    const { path, data, isNull, mode, ttlMs, access } = change;
    const { czxid, mzxid, pzxid, ctimeMs, mtimeMs, version, cversion, aversion } = stat;
    const known = this.#entries.get(path);
    const hasRevisions = snapshotOf === "home" && this.#store.protocol === "etcd";
    // The end of a move repeats ephemeral nodes in a transaction of the zone table's cluster.
    const shown = (zxid: keyof Zxids, witness: keyof ContentNode["stat"], revision = 0): number => {
      const isSame =
        known?.indexes[zxid] === stat[zxid] && known.node.stat[witness] === stat[witness];
      const index = (hasRevisions && revision) || stat[zxid];
      return stat.former?.[zxid] || (isSame ? known.node.stat[zxid] : shownAt(jumps, index));
    };
    const zxids = {
      czxid: shown("czxid", "ctimeMs", change.createdRevision),
      mzxid: shown("mzxid", "mtimeMs", change.modifiedRevision),
      pzxid: shown("pzxid", "cversion"),
    };
    const numbers = {
      stat: { ...zxids, ctimeMs, mtimeMs, version, cversion, aversion },
      nextSequence: impliedSequence(stat) + change.sequenceOffset,
    };
    const node = { path, data, isNull, mode, ttlMs, access, lease: "", ...numbers };
    return { node, indexes: { czxid, mzxid, pzxid }, owner: stat.ephemeralOwner };
  }

  /** A stream does not repeat the parent of a new or deleted node. Index 0 does not count. */
  #countChild(path: string, index: number, { jumps }: Origin, created: number): void {
    const parent = path === "/" || index === 0 ? undefined : this.#entries.get(parentOf(path));
    if (parent === undefined) return;
    parent.indexes = { ...parent.indexes, pzxid: index };
    parent.node = withChild(parent.node, shownAt(jumps, index), created);
  }

  /** The leases by session. A grant's data is "etcd", the lease's id and its TTL. */
  #grants(): Map<number, IStoreLease> {
    const leases = new Map<number, IStoreLease>();
    for (const [path, { node, owner }] of this.#entries) {
      if (!path.startsWith(`/${grantsName}/`) || node.data.byteLength !== 16) continue;
      const secret = Buffer.from(node.data);
      leases.set(owner, {
        id: String(secret.readBigInt64BE(4)),
        ttlSeconds: secret.readUInt32BE(12),
      });
    }
    return leases;
  }

  #isRecord(path: string): boolean {
    if (this.#store.protocol === "etcd") return isDoorRecord("/", path) && path !== accountsPath;
    return isWithin(path, formerBackendsPath("/"));
  }

  /** The node of an etcd key stays as a mere parent if other keys are below it. */
  #drop(ended: readonly Entry[]): void {
    const parents = new Set(
      Array.from(this.#entries.keys(), (it) => (it === "/" ? it : parentOf(it))),
    );
    for (const entry of ended) {
      const { path, stat } = entry.node;
      const parent = parents.has(path) ? undefined : this.#entries.get(parentOf(path));
      if (parent === undefined) {
        const mode = path === "/" ? CreateMode.PERSISTENT : CreateMode.CONTAINER;
        entry.node = {
          ...entry.node,
          mode,
          data: new Uint8Array(0),
          stat: { ...stat, version: 0 },
        };
      } else {
        this.#entries.delete(path);
        parent.node = withChild(parent.node, parent.node.stat.pzxid, 0);
      }
    }
  }
}

function withChild(parent: ContentNode, pzxid: number, created: number): ContentNode {
  const stat = { ...parent.stat, pzxid, cversion: (parent.stat.cversion + 1) >>> 0 };
  return { ...parent, stat, nextSequence: parent.nextSequence + created };
}

function leaseWarning(unrecorded: number, ended: number): string {
  return (
    `the source has no record of the leases of ${counted(unrecorded, "key")}: ` +
    `${unrecorded - ended} kept, under leases that are still open (a chosen id changes), ` +
    `and ${ended} left out as expired`
  );
}
