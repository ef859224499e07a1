import {
  type Applied,
  type Command,
  type CreateMode,
  type NodeOperation,
  type Operation,
  type PageArchive,
  type Position,
  type Result,
  type SnapshotRecord,
  type Stat,
  type Transaction,
  Tree,
  type TreeErrorCode,
  type TreeLimits,
  type TreeSnapshot,
  type Zone,
} from "../../src/index.ts";
import type { ValueStore } from "../../src/nodes/stored-value.ts";
import { bytes } from "./bytes.ts";
import { readSince } from "./reading.ts";

/** A zone in the form that an operator writes. */
export type ZoneDraft = Partial<Zone> & Pick<Zone, "prefix" | "consistency">;

const regions = ["ap", "eu", "us"];

/** The zones of most tests: one of each kind, and the zone of the table itself. */
export const zones: readonly ZoneDraft[] = [
  { prefix: "/global", consistency: "strict" },
  { prefix: "/meridian", consistency: "strict" },
  { prefix: "/regions/{region}", consistency: "regional", home: "{region}" },
  { prefix: "/shared", consistency: "eventual" },
];

export interface ClusterOptions {
  readonly zones?: readonly ZoneDraft[] | string;
  readonly regions?: readonly string[];
  readonly limits?: Partial<TreeLimits>;
  readonly incarnation?: number;
  readonly archive?: PageArchive;
  readonly values?: ValueStore;
}

export interface CommandOptions extends Pick<Command, "owner" | "request" | "identity"> {
  readonly session?: number;
  readonly sequence?: number;
  readonly acknowledged?: number;
  readonly timeMs?: number;
  readonly term?: number;
  readonly identities?: readonly string[];
  readonly hasFirstBounds?: boolean;
  readonly hasMirroredParents?: boolean;
  readonly dropsInSteps?: boolean;
  readonly hasUnboundedSums?: boolean;
  readonly lacksRecipeRules?: boolean;
}

export interface CreateOptions extends CommandOptions {
  readonly mode?: CreateMode;
  readonly ttlMs?: number;
  readonly parents?: boolean;
}

/** A minimal replica: just a log of commands and the tree that they build. */
export class Cluster {
  readonly name: string;
  readonly limits: Partial<TreeLimits>;
  tree: Tree;
  index = 0;
  timeMs = 1_000;
  /** Whether the cluster's commands use the merge rules of an earlier release. */
  hasEarlierMerges = false;
  readonly #done: Transaction[] = [];

  constructor(name: string, options: ClusterOptions = {}) {
    this.name = name;
    this.limits = options.limits ?? {};
    const { archive, incarnation, values } = options;
    this.tree = new Tree({ limits: this.limits, incarnation, archive, values });
    this.apply({
      kind: "bootstrap",
      cluster: name,
      regions: options.regions ?? regions,
      zones: tableOf(options.zones ?? zones),
    });
  }

  apply(operation: Operation, options: CommandOptions = {}): Applied {
    const { session = 0, sequence = 0, acknowledged = 0, term = 1, identities } = options;
    this.index += 1;
    this.timeMs += 1;
    const { timeMs = this.timeMs, hasFirstBounds = false } = options;
    const issued = {
      session,
      sequence,
      acknowledged,
      timeMs,
      hasFirstBounds,
      hasEarlierMerges: this.hasEarlierMerges,
      hasMirroredParents: options.hasMirroredParents === true,
      dropsInSteps: options.dropsInSteps === true,
      hasUnboundedSums: options.hasUnboundedSums === true,
      lacksRecipeRules: options.lacksRecipeRules === true,
    };
    const { owner, request, identity } = options;
    const named = { owner, request, ...(identity && { identity }) };
    const command = { ...issued, ...(identities && { identities }), ...named, operation };
    const applied = this.tree.apply(this.index, term, command);
    this.#done.push(...applied.transactions.filter(({ origin }) => origin === this.name));
    return applied;
  }

  create(path: string, data = "", options: CreateOptions = {}): Applied {
    return this.apply(create(path, data, options), options);
  }

  set(path: string, data: string, version = -1, options: CommandOptions = {}): Applied {
    return this.apply(set(path, data, version), options);
  }

  delete(path: string, version = -1, options: CommandOptions = {}): Applied {
    return this.apply({ kind: "delete", path, version }, options);
  }

  multi(operations: readonly NodeOperation[], options: CommandOptions = {}): Applied {
    return this.apply({ kind: "multi", operations }, options);
  }

  open(session: number, secret = "secret"): Applied {
    return this.apply({
      kind: "open-session",
      session,
      secret: bytes(secret),
      timeoutMs: 30_000,
    });
  }

  close(session: number): Applied {
    return this.apply({ kind: "close-session", session });
  }

  /** Writes the zone table. Works at the global cluster only. */
  setZones(table: readonly ZoneDraft[] | string): Applied {
    return this.apply({ kind: "set", path: "/meridian/zones", data: tableOf(table), version: -1 });
  }

  /** Returns the transactions that originated in this cluster after an index. */
  own(after: number): readonly Transaction[] {
    return this.#done.filter(({ index }) => index > after);
  }

  /** Replicates another cluster's changes from the cursor up to its index `to`. */
  pull(from: Cluster, to: number = from.index): Applied {
    const at = this.tree.cursors().get(from.name)?.index ?? 0;
    return this.take(from, at, to);
  }

  /** Replicates another cluster's changes in `(after, to]`, regardless of the cursor. */
  take(from: Cluster, after: number, to: number = from.index): Applied {
    const transactions = from.own(after).filter(({ index }) => index <= to);
    return this.apply({
      kind: "apply-remote",
      origin: from.name,
      incarnation: from.tree.incarnation,
      from: after,
      to,
      transactions,
    });
  }

  /** Installs a snapshot of another cluster. `between` runs between the snapshot's ranges. */
  seed(
    from: Cluster,
    rangeBytesMax = 1,
    between: () => void = () => undefined,
    zonesSeen = 0,
  ): Applied[] {
    const { index } = from;
    const applied: Applied[] = [];
    for (const range of from.tree.seed({ ownOnly: true, prefixes: [] }, rangeBytesMax)) {
      const { incarnation } = from.tree;
      const origin = { origin: from.name, incarnation, index, zonesSeen };
      applied.push(this.apply({ kind: "seed-remote", ...origin, ...range }));
      between();
    }
    return applied;
  }

  /** Simulates a restart by restoring the tree from its own snapshot. */
  restart(): void {
    this.tree = restored(recordsOf(this.tree), this.limits);
  }

  stat(path: string): Stat {
    const stat = this.tree.stat(path);
    if (stat === undefined) throw new Error(`${this.name} has no ${path}`);
    return stat;
  }
}

/** An operation that creates a node. */
export function create(
  path: string,
  data = "",
  options: Pick<CreateOptions, "mode" | "ttlMs" | "parents"> = {},
): Extract<NodeOperation, { kind: "create" }> {
  const { mode = "persistent", ttlMs = 0, parents = false } = options;
  return { kind: "create", path, data: bytes(data), mode, ttlMs, parents };
}

/** An operation that sets data. */
export function set(
  path: string,
  data: string,
  version = -1,
): Extract<NodeOperation, { kind: "set" }> {
  return { kind: "set", path, data: bytes(data), version };
}

/** A zone table as bytes. */
function tableOf(table: readonly ZoneDraft[] | string): Uint8Array {
  return bytes(typeof table === "string" ? table : JSON.stringify(table));
}

/** Returns a result's error code, or "" on success. */
export function codeOf({ result }: { readonly result: Result }): TreeErrorCode | "" {
  return result.kind === "failed" ? result.code : "";
}

/** Returns the path of the node that a create produced. */
export function madeBy({ result }: Applied): string {
  if (result.kind !== "node") throw new Error(`expected a node, found ${JSON.stringify(result)}`);
  return result.path;
}

/** All records of a snapshot of the current state. */
export function recordsOf(tree: Tree): SnapshotRecord[] {
  const snapshot = tree.snapshot();
  const records: SnapshotRecord[] = [];
  for (let slice = sliceOf(snapshot); slice.length > 0; slice = sliceOf(snapshot)) {
    records.push(...slice);
  }
  snapshot.release();
  return records;
}

/** The next slice of a snapshot as records; empty at the end. */
export function sliceOf(snapshot: TreeSnapshot): SnapshotRecord[] {
  const records: SnapshotRecord[] = [];
  snapshot.pour({ add: (record) => records.push(record), addPlain: () => false });
  return records;
}

/** The records of a cluster's snapshot, with the Stat of one node changed. */
export function recordsWith(
  { tree }: Cluster,
  path: string,
  edit: (stat: Stat) => Stat,
  nextSequence?: number,
): SnapshotRecord[] {
  return recordsOf(tree).map((record) => {
    if (record.kind !== "node" || record.change.path !== path) return record;
    const change = { ...record.change, stat: edit(record.change.stat) };
    return { ...record, change, nextSequence: nextSequence ?? record.nextSequence };
  });
}

/** A tree restored from records. */
export function restored(
  records: readonly SnapshotRecord[],
  limits: Partial<TreeLimits> = {},
): Tree {
  const restorer = Tree.restorer({ limits });
  for (const record of records) restorer.add(record);
  return restorer.finish();
}

/** An edge that follows a region and receives everything that the region applied. */
export class Edge {
  readonly tree: Tree;
  readonly #region: Cluster;
  #index: number;

  constructor(region: Cluster, rangeBytesMax = 1) {
    this.#region = region;
    this.#index = region.index;
    this.tree = Tree.mirrorOf(region.name, region.tree.incarnation);
    const filter = { ownOnly: false, prefixes: [], edge: {} };
    for (const { nodes } of region.tree.seed(filter, rangeBytesMax)) this.tree.mirrorSeed(nodes);
    this.tree.mirrorProgress(region.index, region.tree.cursors().values());
  }

  /** Applies everything new in the region. */
  follow(): readonly Transaction[] {
    const read = readSince((from) => this.#region.tree.changesSince(from), this.#index);
    if (typeof read === "string") throw new Error(`history is ${read}`);
    const seen = read.map(({ transaction }) => transaction);
    for (const transaction of seen) this.tree.mirror(transaction);
    this.#index = this.#region.index;
    this.tree.mirrorProgress(this.#index, this.#region.tree.cursors().values());
    return seen;
  }

  get position(): Position {
    return {
      cluster: this.#region.name,
      incarnation: this.#region.tree.incarnation,
      index: this.#index,
    };
  }
}
