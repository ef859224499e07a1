import { isDeepStrictEqual } from "node:util";
import {
  choosesValue,
  type ConflictPolicy,
  mergeLate,
  partsOf as fieldsOf,
  wholeNumber,
} from "@meridian/merge";
import {
  type Loss,
  lossId,
  parentOf,
  parentsMadeBy,
  partsOf,
  type ProvisionalWrite,
  type Settlement,
} from "@meridian/tree";
import { CreateMode, type Encodable, type IMultiOperation } from "@meridian/wire";

/** A node as stored in the owning cluster. */
export interface OwnedNode {
  readonly data: Uint8Array;
  readonly version: number;
  readonly mtimeMs: number;
  readonly mzxid: number;
  readonly numChildren: number;
  /** Whether the node's last write is a provisional write from this region. */
  readonly isOurs: boolean;
}

/** The region state that a replay reads. */
export interface ReplayOptions {
  readonly region: string;
  /** The owner of the nodes. */
  readonly group: string;
  readonly policyOf: (path: string) => ConflictPolicy;
}

type Outcome = Omit<Settlement, "index">;

const nothing = new Uint8Array(0);

/** Returns the paths whose nodes determine the outcome of a write. */
export function pathsOf(write: ProvisionalWrite): readonly string[] {
  return partsOf(write).flatMap((part) => {
    const { kind, path } = part;
    return kind === "create" ? [path, ...[path, ...parentsMadeBy(part)].map(parentOf)] : [path];
  });
}

/**
 * Replays provisional writes in order against the nodes read from the owner. The result is an
 * outcome for each write, and one transaction that commits only if those nodes are unchanged.
 *
 * A create or a versioned write succeeds only if the node still matches what its client saw.
 * Otherwise it is superseded, unless the zone merges both sides. The version alone is not enough:
 * suppose a region has set version 0 to "b" and then version 1 to "c", while a strict write set
 * version 0 to "x". The region's second write then matches the version, but not the data.
 */
export class Replay {
  readonly operations: Encodable<IMultiOperation>[] = [];
  readonly settlements: Settlement[] = [];
  /** Values that the transaction overwrites or discards. */
  readonly losses: Loss[] = [];
  /** The state of the nodes after the transaction. */
  nodes: Map<string, OwnedNode>;
  readonly #options: ReplayOptions;

  /** `nodes` contains the existing nodes among the writes' `pathsOf`. */
  constructor(nodes: ReadonlyMap<string, OwnedNode>, options: ReplayOptions) {
    this.nodes = new Map(nodes);
    this.#options = options;
  }

  /** Replays the next write. */
  add(write: ProvisionalWrite): void {
    const parts = partsOf(write);
    const outcome = parts.length > 1 ? this.#multi(parts) : this.#single(write);
    this.settlements.push({ index: write.index, ...outcome });
  }

  /** A multi is atomic, so it fails as a whole instead of being merged. */
  #multi(parts: readonly ProvisionalWrite[]): Outcome {
    const nodes = new Map(this.nodes);
    const length = this.operations.length;
    for (const part of parts) {
      if (this.#holds(part) && this.#obstacleOf(part) === undefined) {
        this.#apply(part, part.data);
        continue;
      }
      this.nodes = nodes;
      this.operations.length = length;
      return superseded(nodes.get(part.path));
    }
    return outcomeOf("COMMITTED");
  }

  #single(write: ProvisionalWrite): Outcome {
    const { kind, path, data, baseVersion } = write;
    const node = this.nodes.get(path);
    if (this.#holds(write)) {
      const obstacle = this.#obstacleOf(write);
      if (obstacle !== undefined) return outcomeOf("REJECTED", obstacle);
      this.#apply(write, data);
      return (node?.version ?? -1) === baseVersion ? outcomeOf("COMMITTED") : merged;
    }
    if (kind === "check") return superseded(node);
    if (kind === "delete") return this.#delete(write, node);
    if (node === undefined) return outcomeOf("REJECTED", "the znode was deleted");
    const conflict = this.#options.policyOf(path);
    const isCondition = write.isConditional === true || kind === "create";
    return isCondition && choosesValue({ conflict })
      ? superseded(node)
      : this.#merge(write, node, conflict);
  }

  /** Deletes a node that other clients wrote concurrently, provided that the delete is newer. */
  #delete(write: ProvisionalWrite, node: OwnedNode | undefined): Outcome {
    if (write.isConditional === true) return superseded(node);
    if (node === undefined) return outcomeOf("COMMITTED", "the znode had already been deleted");
    if (write.timeMs <= node.mtimeMs) return superseded(node);
    const obstacle = this.#obstacleOf(write);
    if (obstacle !== undefined) return outcomeOf("REJECTED", obstacle);
    this.#replace(write, node, node.data, "deletion");
    this.#apply(write, nothing);
    return merged;
  }

  #merge(write: ProvisionalWrite, node: OwnedNode, conflict: ConflictPolicy): Outcome {
    const { index, path, data: own, base, timeMs: ownMs } = write;
    const { data: other, mtimeMs: otherMs } = node;
    if (conflict !== "counter" && Buffer.compare(other, own) === 0) {
      return outcomeOf("COMMITTED", "another client had written the same value");
    }
    const late = mergeLate(conflict, { base, own, ownMs, other, otherMs });
    if (late === undefined) return superseded(node);
    if (conflict === "counter" && wholeNumber(late.data) === undefined)
      return outcomeOf("REJECTED", "the sum is beyond the range of a counter");
    if (late.replaced) this.#replace(write, node, late.replaced, "later write");
    if (late.lost) {
      const { region } = this.#options;
      const stamp = stampOf(ownMs, region);
      const lostTo = stampOf(otherMs, this.#options.group);
      const id = lossId(path, region, index);
      this.losses.push({ id, path, data: late.lost, stamp, lostTo, reason: "later write" });
      if (isUnchanged(late.data, other)) return superseded(node);
    }
    const timeMs = Math.max(ownMs, otherMs);
    this.#apply({ ...write, kind: "set", timeMs }, late.data);
    if (conflict === "counter" || conflict === "set") {
      // An unconditional write settles even while other clients keep writing the node.
      const set = { path, data: own, version: -1 };
      this.operations.splice(-1, 1, { set, base: { data: base } });
    }
    return merged;
  }

  /** Whether the node still matches what the write's client saw. */
  #holds({ kind, path, base, baseVersion, isConditional = false }: ProvisionalWrite): boolean {
    const node = this.nodes.get(path);
    if (kind === "create" || node === undefined) return kind === "create" && node === undefined;
    if (kind === "check" && !isConditional) return node.version === baseVersion;
    return (node.version === baseVersion || node.isOurs) && Buffer.compare(node.data, base) === 0;
  }

  /** Returns the reason the tree would refuse a write regardless of its condition, if any. */
  #obstacleOf({ kind, path, parents }: ProvisionalWrite): string | undefined {
    if (kind === "create" && !parents && !this.nodes.has(parentOf(path))) {
      return "its parent was deleted";
    }
    const hasChildren = kind === "delete" && (this.nodes.get(path)?.numChildren ?? 0) > 0;
    return hasChildren ? "the znode has children" : undefined;
  }

  #apply(write: ProvisionalWrite, data: Uint8Array): void {
    const { kind, path, parents, parentsMade = 0, timeMs: writtenMs } = write;
    const node = this.nodes.get(path);
    const version = node?.version ?? -1;
    if (kind === "check") return void this.operations.push({ check: { path, version } });
    if (kind === "delete") {
      this.operations.push({ delete: { path, version } });
      this.nodes.delete(path);
      return this.#countChild(parentOf(path), -1);
    }
    const create = { path, data, mode: CreateMode.PERSISTENT, parents };
    this.operations.push(
      node ? { set: { path, data, version }, writtenMs } : { create, writtenMs },
    );
    const written = { data, version: (version + 1) % 2 ** 31, mtimeMs: writtenMs, isOurs: true };
    this.nodes.set(path, { mzxid: 0, numChildren: 0, ...node, ...written });
    if (node === undefined) this.#countChild(parentOf(path), 1, parentsMade);
  }

  /** `levels` is the number of further ancestors that have been read, and may have to be made. */
  #countChild(path: string, change: number, levels: number = 0): void {
    const made = { data: nothing, version: 0, mtimeMs: 0, mzxid: 0, numChildren: 0, isOurs: true };
    const parent = this.nodes.get(path) ?? (change > 0 ? made : undefined);
    if (parent === undefined) return;
    this.nodes.set(path, { ...parent, numChildren: parent.numChildren + change });
    if (parent === made && levels > 0) this.#countChild(parentOf(path), 1, levels - 1);
  }

  /** Records another client's value that a write overwrites at the owner. */
  #replace(
    write: ProvisionalWrite,
    node: OwnedNode,
    data: Uint8Array,
    reason: Loss["reason"],
  ): void {
    const { path, timeMs } = write;
    const stamp = stampOf(node.mtimeMs, this.#options.group);
    const lostTo = stampOf(timeMs, this.#options.region);
    // Several writes may each replace a different field of the same map.
    const name = node.isOurs ? `${path} ${write.index}` : path;
    this.losses.push({
      id: lossId(name, this.#options.group, node.mzxid),
      path,
      data,
      stamp,
      lostTo,
      reason,
    });
  }
}

/** Whether a merged map has the same fields as before, however those were written. */
function isUnchanged(after: Uint8Array, before: Uint8Array): boolean {
  return isDeepStrictEqual(fieldsOf("map", after), fieldsOf("map", before));
}

const merged = outcomeOf("MERGED", "another client had written to the znode in the meantime");

function outcomeOf(state: Outcome["state"], detail = ""): Outcome {
  return { state, detail, lostToMs: 0 };
}

function superseded(node: OwnedNode | undefined): Outcome {
  return {
    state: "SUPERSEDED",
    detail: "another client wrote to the znode",
    lostToMs: node?.mtimeMs ?? 0,
  };
}

function stampOf(ms: number, region: string): Loss["stamp"] {
  return { ms, counter: 0, region };
}
