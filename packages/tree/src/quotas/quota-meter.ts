import {
  comparePaths,
  firstPathBounds,
  isWithin,
  parentOf,
  quotasPath,
  quote,
} from "@meridian/zones";
import type { Operation } from "../command.ts";
import type { Failure } from "../failure.ts";
import { addHash, finishHash, type Hash, hashNumber, hashText, newHash } from "../nodes/hash.ts";
import type { Quota } from "./quota-table.ts";
import { utf8Length } from "../utf8.ts";
import type { Znode } from "../nodes/znode.ts";

/** The nodes to count; see `NodeStore`. */
interface Countable {
  get(path: string): Znode | undefined;
  walk(after: string, visit: (node: Znode) => boolean): boolean;
}

/** A quota and its current usage. */
export interface QuotaUsage extends Quota {
  readonly nodes: number;
  readonly bytes: number;
  /**
   * Whether pre-existing nodes are still being counted, in which case the quota is not enforced
   * yet.
   */
  readonly isCounting: boolean;
}

/** A quota as a snapshot stores it. Its usage is derived from the nodes. */
export interface QuotaRecord extends Quota {
  /**
   * The path, in tree order, up to which nodes have been counted. "" means none, and undefined
   * means all.
   */
  readonly countedTo: string | undefined;
}

/** Maximum number of digits that a sequential name appends. */
const digitsMax = 16;

/** Writes below this path are never refused, because they may be the ones that free space. */
const exempt = parentOf(quotasPath);

/**
 * Tracks the usage of each quota. The meter sees every node change, from any source, and has no
 * overhead without quotas. Nodes that predate a quota are counted in batches: at any moment, all
 * nodes up to some path have been counted, and changes beyond that path are picked up when the
 * count reaches them.
 */
export class QuotaMeter {
  /** While true, nodes are still counted but no write is refused. */
  isWaived = false;
  /** Whether a node is counted, but never refused. */
  isSpared: (path: string) => boolean = () => false;
  #meters = new Map<string, Meter>();
  /** Usage before a multi whose parts are checked together. Undefined outside of such a multi. */
  #before: ReadonlyMap<string, Pick<Meter, "nodes" | "bytes">> | undefined;
  /** Whether a part of the current multi adds nodes or bytes that quotas limit. */
  #isAsked = false;

  /** Whether there are no quotas. */
  get isEmpty(): boolean {
    return this.#meters.size === 0;
  }

  /** Whether some nodes that predate their quota have not been counted yet. */
  get isCounting(): boolean {
    for (const { countedTo } of this.#meters.values()) if (countedTo !== undefined) return true;
    return false;
  }

  /** The current quotas with their usage, in table order. */
  usages(): readonly QuotaUsage[] {
    return [...this.#meters.values()].map(({ quota, nodes, bytes, countedTo }) => {
      return { ...quota, nodes, bytes, isCounting: countedTo !== undefined };
    });
  }

  records(): readonly QuotaRecord[] {
    return [...this.#meters.values()].map(({ quota, countedTo }) => ({ ...quota, countedTo }));
  }

  /** Replaces the quotas. A quota on a path that already had one keeps its usage counts. */
  replace(quotas: readonly Quota[]): void {
    const before = this.#meters;
    this.#meters = new Map(
      quotas.map((quota) => {
        const known = before.get(quota.path) ?? { nodes: 0, bytes: 0, countedTo: "" };
        return [quota.path, { ...known, quota }];
      }),
    );
  }

  /** Restores a quota from a snapshot. Must be called before the nodes are restored. */
  restore({ countedTo, ...quota }: QuotaRecord): void {
    this.#meters.set(quota.path, { quota, nodes: 0, bytes: 0, countedTo });
  }

  /** Counts up to `nodesMax` nodes that predate their quota. */
  count(nodes: Countable, nodesMax: number): void {
    let left = nodesMax;
    for (const meter of this.#meters.values()) {
      if (meter.countedTo !== undefined && left > 0) left -= countOn(meter, nodes, left);
    }
  }

  /**
   * Counts a node that was added or, with `sign` -1, will be removed. The node must be attached to
   * its parent.
   */
  note(node: Znode, sign: 1 | -1): void {
    const bytes = utf8Length(node.path) + node.dataLength;
    this.#add(node, sign, sign * bytes);
  }

  /** Adds `bytes` of a node's data growth to the usage. */
  noteGrowth(node: Znode, bytes: number): void {
    this.#add(node, 0, bytes);
  }

  /** Suspends refusals until `endWhole`, which checks the sum of all changes in between. */
  beginWhole(): void {
    if (this.isEmpty) return;
    this.#isAsked = false;
    this.#before = new Map(
      [...this.#meters].map(([path, { nodes, bytes }]) => [path, { nodes, bytes }]),
    );
  }

  /**
   * Returns a refusal if the changes since `beginWhole` exceed a quota. Returns undefined if they
   * fit, or if `beginWhole` was not called.
   */
  endWhole(): Failure | undefined {
    const before = this.#before;
    this.#before = undefined;
    if (before === undefined || !this.#isAsked) return undefined;
    for (const [path, meter] of this.#meters) {
      const { nodes = 0, bytes = 0 } = before.get(path) ?? {};
      const refusal = refuseExcess(meter, meter.nodes - nodes, meter.bytes - bytes);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }

  /** Returns a refusal if adding this node would exceed a quota, otherwise undefined. */
  refuseNode(path: string, parent: Znode, dataBytes: number): Failure | undefined {
    if (this.#isExempt(path) || this.#isPutOff()) return undefined;
    const bytes = utf8Length(path) + dataBytes;
    const own = this.#meters.get(path);
    const refusal = own === undefined ? undefined : refuse(own, path, 1, bytes);
    return refusal ?? this.#refuse(parent, path, 1, bytes);
  }

  /** Returns a refusal if growing a node's data would exceed a quota, otherwise undefined. */
  refuseGrowth(node: Znode, bytes: number): Failure | undefined {
    if (bytes <= 0 || this.#isExempt(node.path) || this.#isPutOff()) return undefined;
    return this.#refuse(node, node.path, 0, bytes);
  }

  /**
   * Whether adding `nodes` and `bytes` at a path might exceed a quota, whether or not the node
   * exists. There are no false negatives.
   */
  isTight(path: string, nodes: number, bytes: number): boolean {
    // No quota has a longer path, and a lookup hashes its entire key.
    const end = path.length > firstPathBounds.bytesMax ? firstPathBounds.bytesMax + 1 : undefined;
    for (let at = path.slice(0, end); ; at = parentOf(at)) {
      const meter = this.#meters.get(at);
      if (meter !== undefined && refuse(meter, path, nodes, bytes) !== undefined) return true;
      if (at === "/") return false;
    }
  }

  hash(): Hash {
    const sum: Hash = { low: 0, high: 0 };
    for (const { quota, nodes, bytes, countedTo } of this.#meters.values()) {
      const hash = newHash();
      hashText(hash, quota.path);
      hashText(hash, countedTo ?? "all");
      for (const part of [quota.nodesMax ?? 0, quota.bytesMax ?? 0, nodes, bytes]) {
        hashNumber(hash, part);
      }
      finishHash(hash);
      addHash(sum, hash);
    }
    return sum;
  }

  #isExempt(path: string): boolean {
    return isWithin(path, exempt) || this.isSpared(path);
  }

  #isPutOff(): boolean {
    if (this.isWaived) return true;
    if (this.#before === undefined) return false;
    this.#isAsked = true;
    return true;
  }

  #add(node: Znode, nodes: number, bytes: number): void {
    for (let at: Znode | undefined = node; at !== undefined; at = at.parent) {
      const meter = this.#meters.get(at.path);
      if (meter === undefined || !isCounted(meter, node.path)) continue;
      meter.nodes += nodes;
      meter.bytes += bytes;
    }
  }

  #refuse(from: Znode, path: string, nodes: number, bytes: number): Failure | undefined {
    for (let at: Znode | undefined = from; at !== undefined; at = at.parent) {
      const meter = this.#meters.get(at.path);
      const refusal = meter === undefined ? undefined : refuse(meter, path, nodes, bytes);
      if (refusal !== undefined) return refusal;
    }
    return undefined;
  }
}

/** Whether a write might exceed a quota now. There are no false negatives. */
export function isTight(
  nodes: Pick<Countable, "get">,
  quotas: QuotaMeter,
  operation: Operation,
): boolean {
  if (operation.kind === "set") {
    const held = nodes.get(operation.path)?.dataLength ?? 0;
    const growth = operation.data.byteLength - held;
    return growth > 0 && quotas.isTight(operation.path, 0, growth);
  }
  return isTightFor(quotas, operation);
}

/** Whether a write might exceed a quota, ignoring the space that it frees by replacing data. */
function isTightFor(quotas: QuotaMeter, operation: Operation): boolean {
  const parts = operation.kind === "multi" ? operation.operations : [operation];
  let nodes = 0;
  let bytes = 0;
  for (const part of parts) {
    if (part.kind !== "create" && part.kind !== "set") continue;
    const count = part.kind === "create" && part.parents ? part.path.split("/").length - 1 : 1;
    if (part.kind === "create") nodes += count;
    // Each created ancestor's path is at most as long as the path itself.
    const path = utf8Length(part.path) + digitsMax;
    bytes += part.data.byteLength + path * count;
  }
  return parts.some((part) => {
    const adds = part.kind === "create" || part.kind === "set";
    return adds && quotas.isTight(part.path, nodes, bytes);
  });
}

/** Whether a `QUOTA_EXCEEDED` comes from a quota, and not from another limit. */
export function isRefusalBy(quota: Quota, { hint }: Pick<Failure, "hint">): boolean {
  return hint === hintOf(quota);
}

function exceeded(quota: Quota, rest: string): Failure {
  return { code: "QUOTA_EXCEEDED", message: `${openingOf(quota)} ${rest}`, hint: hintOf(quota) };
}

function hintOf({ path }: Quota): string {
  return `quota:${path}`;
}

/** The first words of each refusal by a quota. */
function openingOf({ path }: Quota): string {
  return `the quota of ${quote(path)} is`;
}

interface Meter {
  readonly quota: Quota;
  nodes: number;
  bytes: number;
  /** The path up to which nodes have been counted, as in `QuotaRecord`. */
  countedTo: string | undefined;
}

function isCounted({ countedTo }: Meter, path: string): boolean {
  return countedTo === undefined || comparePaths(path, countedTo) <= 0;
}

/** Counts at most `nodesMax` more nodes and returns how many it examined. */
function countOn(meter: Meter, nodes: Countable, nodesMax: number): number {
  const { path } = meter.quota;
  let looked = 0;
  const look = (node: Znode): boolean => {
    // In tree order a subtree is contiguous, so the first node outside of it ends the count.
    if (looked === nodesMax || !isWithin(node.path, path)) return false;
    looked += 1;
    meter.nodes += 1;
    meter.bytes += utf8Length(node.path) + node.dataLength;
    meter.countedTo = node.path;
    return true;
  };
  const root = meter.countedTo === "" ? nodes.get(path) : undefined;
  if (root !== undefined) look(root);
  const { countedTo = path } = meter;
  if (countedTo !== "") nodes.walk(countedTo, look);
  if (looked < nodesMax) meter.countedTo = undefined;
  return Math.max(1, looked);
}

/** Returns a refusal if the total growth of several tentatively applied writes exceeds a quota. */
function refuseExcess(
  { quota, nodes, bytes, countedTo }: Meter,
  moreNodes: number,
  moreBytes: number,
): Failure | undefined {
  if (countedTo !== undefined) return undefined;
  const { nodesMax = Infinity, bytesMax = Infinity } = quota;
  const left = "the multi would bring the total to";
  if (moreNodes > 0 && nodes > nodesMax) {
    return exceeded(quota, `${nodesMax} nodes: ${left} ${nodes}`);
  }
  if (moreBytes <= 0 || bytes <= bytesMax) return undefined;
  return exceeded(quota, `${bytesMax} bytes: ${left} ${bytes}`);
}

function refuse(
  { quota, nodes, bytes, countedTo }: Meter,
  path: string,
  moreNodes: number,
  moreBytes: number,
): Failure | undefined {
  if (countedTo !== undefined) return undefined;
  const { nodesMax = Infinity, bytesMax = Infinity } = quota;
  if (moreNodes > 0 && nodes + moreNodes > nodesMax) {
    const found = `${nodes} already exist, so ${quote(path)} cannot be created`;
    return exceeded(quota, `${nodesMax} nodes and ${found}`);
  }
  if (bytes + moreBytes <= bytesMax) return undefined;
  const found = `${bytes} are in use and ${quote(path)} would add ${moreBytes}`;
  return exceeded(quota, `${bytesMax} bytes: ${found}`);
}
