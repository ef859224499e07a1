import type { AccessEntry, Meridian, MultiOperation } from "@meridian/client";
import type { SourceEvent, SourceNode } from "@meridian/connectors";
import { hasCode } from "@meridian/input";
import {
  batchesOf,
  dataBytesMax,
  differences,
  migrationRecordPath,
  parentOf,
} from "@meridian/tree";

import { MigrationError } from "./migration-error.ts";
import { setAccessLists } from "./access-lists.ts";
import { passNumbers } from "./child-numbers.ts";
import { refusePartial } from "./partial-source.ts";
import {
  encodeRecord,
  isInternal,
  type MoveRecord,
  recordNameRefusal,
  type StoredRecord,
} from "./record.ts";
import { digestOf, TargetCopy, type TargetNode } from "./target-copy.ts";
import { versionWrites } from "./versions.ts";

/** Options for `Mirror`. */
export interface MirrorOptions {
  readonly to: string;
  readonly kind: "etcd" | "zookeeper";
  /** Prefix of the target paths that belong to the source. */
  readonly start: string;
  /** Overwrites changes that other clients made in the target. */
  readonly overwrite: boolean;
  readonly nowMs: () => number;
  /** How long the target's change stream may be silent. By default, there is no limit. */
  readonly answerMsMax?: number | undefined;
  /** Called for a node that is skipped because another client changed it or it cannot be copied. */
  readonly onKept: (path: string, reason: string) => void;
}

/** Thrown if the target changed concurrently with the migration, and must be compared again. */
export class TargetMovedError extends Error {
  override readonly name = "TargetMovedError";
}

const partsMax = 120;
/** Maximum descendants of a node whose value is removed, since they are rewritten in one multi. */
const vacatedMax = 40;
const bytesMax = 900_000;
const raceCodes = ["BAD_VERSION", "NODE_EXISTS", "NO_NODE", "NOT_EMPTY"];
const changedByOthers =
  "was modified in the target by another client; use --overwrite to replace it";

/** The data of a source node. */
interface Value {
  readonly path: string;
  readonly data: Uint8Array;
  readonly digest: string;
  /** The version that the copy must have. It is 0, and unused, for a key. */
  readonly version: number;
}

/** A write to the target, with the state to record in `TargetCopy` afterwards. */
interface Step {
  readonly operations: readonly MultiOperation[];
  readonly path: string;
  readonly digest: string | undefined;
  readonly bytes: number;
}

/**
 * Applies source events to the target. Each transaction also writes the migration record,
 * conditional on the version that this mirror last wrote, so that a second mirror fences off the
 * first.
 */
export class Mirror implements AsyncDisposable {
  /** Source nodes that were not synced to the target, each with the reason. */
  readonly kept: Map<string, string> = new Map();
  /** Digests of the source's non-ephemeral nodes, by path. */
  readonly wanted: Map<string, string> = new Map();
  /** The source's access control lists, which are applied at cutover. */
  readonly access: Map<string, readonly AccessEntry[]> = new Map();
  /** Number of writes so far. */
  written = 0;
  /**
   * The source's next sequence number for each parent whose counter in the target may be behind.
   */
  readonly #numbers = new Map<string, number>();
  readonly #meridian: Meridian;
  readonly #options: MirrorOptions;
  readonly #others: Set<string>;
  /** Paths in `#others` that have also existed in the source. */
  readonly #shared: Set<string>;
  /** True until the first sync. Until then, everything in the target belongs to other clients. */
  #isFresh: boolean;
  /** The zxid at which the migration began. */
  readonly #beganAt: number;
  #record: MoveRecord;
  #version: number;
  #copy: TargetCopy | undefined;

  private constructor(meridian: Meridian, stored: StoredRecord, options: MirrorOptions) {
    this.#meridian = meridian;
    this.#options = options;
    this.#beganAt = stored.czxid;
    this.#record = stored.record;
    this.#version = stored.version;
    this.#isFresh = stored.record.token === "";
    this.#others = new Set(stored.record.others);
    this.#shared = new Set(stored.record.shared);
  }

  /** Opens a mirror and reads the target's state. The migration record must exist. */
  static async open(
    meridian: Meridian,
    stored: StoredRecord,
    options: MirrorOptions,
  ): Promise<Mirror> {
    const mirror = new Mirror(meridian, stored, options);
    const onOther = (path: string): void => mirror.#onOther(path);
    mirror.#copy = await TargetCopy.open(
      meridian,
      options.to,
      stored,
      onOther,
      options.answerMsMax,
    );
    return mirror;
  }

  /** Rejects when the target's change stream fails. */
  get lost(): Promise<never> {
    return this.#target.lost;
  }

  /** The nodes that other clients have written to the target, and that the source lacks. */
  get strays(): readonly string[] {
    return [...this.#others].filter((path) => {
      const isLasting = this.#target.nodes.get(path)?.isEphemeral === false;
      return isLasting && this.#isNode(path) && !this.wanted.has(path);
    });
  }

  /** Applies a source event to the target and returns the number of nodes written. */
  async apply(event: SourceEvent): Promise<number> {
    if (event.kind === "current") return 0;
    const nodes = new Map<string, Value>();
    const ofSessions: string[] = [];
    const record = migrationRecordPath(this.#options.to);
    for (const node of event.nodes.filter(({ path }) => path !== record)) {
      this.#noteRest(node);
      if (node.ephemeral === true) ofSessions.push(node.path);
      else nodes.set(node.path, valueOf(node));
    }
    const gone = [...this.#goneIn(event, nodes), ...ofSessions];
    for (const path of gone) {
      for (const known of [this.wanted, this.access, this.#numbers]) known.delete(path);
    }
    for (const { path, digest } of nodes.values()) this.wanted.set(path, digest);
    await this.#deleteOutrun(nodes, new Set(gone));
    const { steps, holding } = this.#plan({ gone, nodes: [...nodes.values()] });
    for (const { path, refusal, ephemeral } of event.nodes) {
      const reason = path === record ? recordNameRefusal : refusal;
      if (reason !== undefined && ephemeral !== true) this.#keep(path, reason);
    }
    await this.#write(steps);
    for (const path of holding) await this.#vacate(path);
    return steps.length + holding.length + (await this.#raiseVersions([...nodes.values()]));
  }

  /**
   * Advances the target's sequence counters to match the source, consuming at most `budget`
   * numbers. Returns false if the budget ran out.
   */
  async raiseNumbers(budget: number): Promise<boolean> {
    let left = budget;
    for (const [parent, next] of this.#numbers) {
      const hasRecord = parent === this.#options.to && this.#record.uncountedAt !== undefined;
      left -= await passNumbers(this.#meridian, parent, next, left, hasRecord ? 1 : 0);
      if (left <= 0) return false;
      this.#numbers.delete(parent);
    }
    return true;
  }

  /** Applies the source's access control lists, which restrict writes from then on. */
  async setAccess(): Promise<void> {
    const cluster = await homeOf(this.#meridian, this.#options.to);
    const { nodes } = this.#target;
    // Skip ACLs set by an interrupted cutover, because they may deny this client further changes.
    const open = [...this.access].filter(([path]) => nodes.get(path)?.isGuarded === false);
    this.#target.expectsRefusal = true;
    await setAccessLists(this.#meridian, cluster, new Map(open));
  }

  /** Updates only the migration record, marking the copy as up to date now. */
  async touch(more: Partial<MoveRecord> = {}): Promise<void> {
    await this.#submit([], { currentMs: this.#options.nowMs(), ...more });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#copy?.[Symbol.asyncDispose]();
  }

  get #target(): TargetCopy {
    if (this.#copy === undefined) throw new Error("the target has not been read");
    return this.#copy;
  }

  /** Returns the writes for a change, and the deleted nodes that still have children. */
  #plan(change: { readonly gone: readonly string[]; readonly nodes: readonly Value[] }) {
    const steps: Step[] = [];
    const going = new Map<string, number>();
    const holding: string[] = [];
    const made = new Set<string>();
    for (const { path, node: value } of differences(change, ({ node }) => this.#isCopied(node))) {
      if (value !== undefined) steps.push(...this.#writes(value, made));
      const node = value === undefined ? this.#goingNode(path) : undefined;
      if (node === undefined) continue;
      if (this.#target.childrenOf(path) > (going.get(path) ?? 0)) holding.push(path);
      else {
        going.set(parentOf(path), (going.get(parentOf(path)) ?? 0) + 1);
        steps.push(deletionOf(path, node));
      }
    }
    return { steps, holding };
  }

  /**
   * Deletes the copies whose versions would end above the source's, so that they are created again.
   * That happens if the source has deleted and recreated a znode. A znode that the target had
   * before the migration stays, and so does one with a descendant that this event cannot replace.
   */
  async #deleteOutrun(values: ReadonlyMap<string, Value>, gone: ReadonlySet<string>) {
    if (this.#options.kind !== "zookeeper") return;
    const { nodes } = this.#target;
    const isReplaceable = (path: string): boolean => {
      const isOwn = this.#isCopy(path) && (nodes.get(path)?.czxid ?? 0) > this.#beganAt;
      return isOwn && (values.has(path) || gone.has(path));
    };
    const going = new Set<string>();
    for (const [path, value] of values) {
      const last = (nodes.get(path)?.version ?? -1) + (this.#has(path, value) ? 0 : 1);
      if (last <= value.version || going.has(path) || !isReplaceable(path)) continue;
      const below = this.#target.below(path);
      if (below.every(isReplaceable)) for (const each of [path, ...below]) going.add(each);
    }
    const paths = [...going].toSorted().toReversed();
    await this.#write(paths.map((path) => deletionOf(path, nodes.get(path) as TargetNode)));
  }

  /** Brings the versions of current copies up to the source's. Returns how many were behind. */
  async #raiseVersions(values: readonly Value[]): Promise<number> {
    const versionAt = (path: string): number => this.#target.nodes.get(path)?.version ?? 0;
    const isBehind = (value: Value): boolean => {
      const { path, version } = value;
      return versionAt(path) < version && this.#isCopy(path) && this.#has(path, value);
    };
    const behind = values.filter(isBehind);
    for (let left = behind; left.length > 0; left = left.filter(isBehind)) {
      const steps = left.map((value): Step => {
        const { path, data, digest } = value;
        const operations = versionWrites(value, versionAt(path));
        const bytes = operations.length * path.length + data.byteLength;
        return { operations, path, digest, bytes };
      });
      await this.#write(steps);
    }
    return behind.length;
  }

  #goneIn(
    event: Exclude<SourceEvent, { kind: "current" }>,
    present: ReadonlyMap<string, Value>,
  ): readonly string[] {
    if (event.kind === "changes") return event.gone;
    const gone = this.#goneSince(present);
    if (gone.some((path) => this.#isCopy(path))) {
      refusePartial(event, this.#options.to, "nothing was deleted from the copy");
    }
    return gone;
  }

  /** Returns the paths that have been deleted from the source. */
  #goneSince(present: ReadonlyMap<string, Value>): string[] {
    if (this.wanted.size > 0) return [...this.wanted.keys()].filter((path) => !present.has(path));
    const isEtcd = this.#options.kind === "etcd";
    const own = new Set([this.#options.to]);
    const gone: string[] = [];
    // Process parents before their children.
    for (const path of [...this.#target.nodes.keys()].toSorted()) {
      if (!this.#isNear(path, own)) continue;
      const value = present.get(path);
      if (this.#isFresh && this.#isInTheWay(path, value)) this.#others.add(path);
      const isOfOthersOnly = this.#others.has(path) && !this.#shared.has(path);
      if (value === undefined && isOfOthersOnly) continue;
      own.add(path);
      if (value === undefined && this.#isNode(path)) gone.push(path);
    }
    // The source's subtree is now known, so other clients' changes within it can be identified.
    for (const path of this.#others) {
      if (!isEtcd && path !== this.#options.to && !own.has(parentOf(path))) this.#forget(path);
    }
    this.#isFresh = false;
    return gone;
  }

  /** Whether a target node was copied from the source, and no other client has changed it. */
  #isCopy(path: string): boolean {
    return this.#target.nodes.get(path)?.isEphemeral === false && !this.#isForeign(path);
  }

  /** Whether a target path is in the part of the tree that the source maps to. */
  #isNear(path: string, own: ReadonlySet<string>): boolean {
    const { to, kind, start } = this.#options;
    if (path === to) return kind === "zookeeper";
    return (
      path.startsWith(start) && !isInternal(path) && (kind === "etcd" || own.has(parentOf(path)))
    );
  }

  /** Whether a target node corresponds to a source entry. For etcd it must have a value. */
  #isNode(path: string): boolean {
    return this.#options.kind === "zookeeper" || this.#target.nodes.get(path)?.digest !== undefined;
  }

  /** Whether a node that predates the migration conflicts with the source. */
  #isInTheWay(path: string, value: Value | undefined): boolean {
    if (value === undefined) return path !== this.#options.to && this.#isNode(path);
    return this.#target.nodes.get(path)?.digest !== undefined && !this.#has(path, value);
  }

  /** Whether the target node at `path` has this value. */
  #has(path: string, value: Value | undefined): boolean {
    const digest = this.#target.nodes.get(path)?.digest;
    const isEmpty = value?.data.byteLength === 0 && this.#options.kind === "zookeeper";
    return digest === value?.digest || (isEmpty && digest === undefined);
  }

  #noteRest({ path, ephemeral, access, nextSequence = 0 }: SourceNode): void {
    if (ephemeral !== true && access !== undefined) this.access.set(path, access);
    else this.access.delete(path);
    if (nextSequence > 0) this.#numbers.set(path, nextSequence);
  }

  #onOther(path: string): void {
    const { kind, start, to } = this.#options;
    const isFirst = this.wanted.size === 0;
    const isBelow =
      kind === "etcd" ? path.startsWith(start) : isFirst || this.#isMirrored(parentOf(path));
    if ((path !== to && !isBelow) || isInternal(path)) return;
    this.#others.add(path);
    if (this.wanted.has(path)) this.#shared.add(path);
  }

  #isMirrored(path: string): boolean {
    return path === this.#options.to || this.wanted.has(path) || this.kept.has(path);
  }

  /** Returns the target node to delete for a path removed from the source, if any. */
  #goingNode(path: string): TargetNode | undefined {
    const node = this.#target.nodes.get(path);
    this.kept.delete(path);
    if (node === undefined || path === this.#options.to) return this.#forget(path);
    if (node.digest === undefined && this.#options.kind === "etcd") return undefined;
    if (node.isEphemeral) return undefined;
    if (this.#isForeign(path)) return this.#keep(path, changedByOthers);
    this.#forget(path);
    return node;
  }

  /**
   * Removes the value of a node that still has children, which only etcd keys allow. A node cannot
   * go back to having no value, so it is recreated along with its descendants.
   */
  async #vacate(path: string): Promise<void> {
    const nodes = this.#target.nodes;
    const below = this.#target.below(path);
    if (this.#options.kind === "zookeeper" || below.length > vacatedMax) {
      return this.#keep(path, "was deleted in the source but has children in the target");
    }
    const values = await Promise.all(below.map((each) => this.#meridian.get(each)));
    const old = [path, ...below].toReversed();
    const steps = old.map((each) => deletionOf(each, nodes.get(each) as TargetNode));
    steps.push(containerAt(path));
    for (const [place, each] of below.entries()) {
      const { digest } = nodes.get(each) as TargetNode;
      const data = values[place]?.data ?? new Uint8Array(0);
      if (digest === undefined) steps.push(containerAt(each));
      else steps.push(creationOf("etcd", { path: each, data, digest, version: 0 }));
    }
    await this.#write(steps);
  }

  /** Whether the target already has a source node. If so, the node is no longer in conflict. */
  #isCopied(value: Value | undefined): boolean {
    if (value === undefined || !this.#target.nodes.has(value.path)) return false;
    if (!this.#has(value.path, value)) return false;
    this.kept.delete(value.path);
    this.#forget(value.path);
    return true;
  }

  #writes(value: Value, made: Set<string>): readonly Step[] {
    const { path, data, digest } = value;
    const node = this.#target.nodes.get(path);
    if (data.byteLength > dataBytesMax) {
      this.#keep(path, `is ${data.byteLength} bytes; the limit is ${dataBytesMax}`);
      return [];
    }
    if (node?.isEphemeral === true || this.#isForeign(path)) {
      if (this.#others.has(path)) this.#shared.add(path);
      this.#keep(path, changedByOthers);
      return [];
    }
    this.kept.delete(path);
    this.#forget(path);
    const bytes = path.length + data.byteLength;
    if (node !== undefined) {
      const { version } = node;
      return [{ operations: [{ kind: "set", path, data, version }], path, digest, bytes }];
    }
    made.add(path);
    const parents = this.#parents(path, made);
    return [...parents, creationOf(this.#options.kind, value)];
  }

  /** Returns steps that create missing ancestors as containers, which are deleted once empty. */
  #parents(path: string, made: Set<string>): readonly Step[] {
    const steps: Step[] = [];
    for (let at = parentOf(path); at !== "/"; at = parentOf(at)) {
      if (this.#target.nodes.has(at) || made.has(at)) break;
      made.add(at);
      steps.unshift(containerAt(at));
    }
    return steps;
  }

  /** Whether another client changed a node and it must not be overwritten. */
  #isForeign(path: string): boolean {
    return !this.#options.overwrite && this.#others.has(path);
  }

  #keep(path: string, reason: string): undefined {
    if (this.kept.get(path) !== reason) this.#options.onKept(path, reason);
    this.kept.set(path, reason);
    return undefined;
  }

  /** Stops tracking a path as changed by another client. */
  #forget(path: string): undefined {
    this.#others.delete(path);
    this.#shared.delete(path);
    return undefined;
  }

  async #write(steps: readonly Step[]): Promise<void> {
    const batches = batchesOf(steps, {
      countMax: partsMax,
      bytesMax,
      countOf: ({ operations }) => operations.length,
      bytesOf: ({ bytes }) => bytes,
    });
    for (const batch of batches) await this.#submit(batch);
  }

  async #submit(steps: readonly Step[], change: Partial<MoveRecord> = {}): Promise<void> {
    const [first] = steps;
    const isAlone = first !== undefined && first.bytes > bytesMax;
    const { alone: _, ...known } = this.#record;
    const next: MoveRecord = {
      ...known,
      ...change,
      ...(isAlone && { alone: first.path }),
      token: this.#target.token,
      others: [...this.#others],
      shared: [...this.#shared],
    };
    const record: MultiOperation = {
      kind: "set",
      path: migrationRecordPath(this.#options.to),
      data: encodeRecord(next),
      version: this.#version,
    };
    const operations = steps.flatMap((step) => step.operations);
    try {
      await this.#do(isAlone ? [record] : [record, ...operations], isAlone ? [] : steps);
      this.#version += 1;
      this.#record = next;
      if (isAlone) await this.#do(operations, steps);
    } catch (error) {
      throw refusalOf(error, this.#options.to);
    }
    this.written += steps.length;
  }

  async #do(operations: readonly MultiOperation[], steps: readonly Step[]): Promise<void> {
    const [only, ...others] = operations;
    if (others.length === 0 && only !== undefined && steps.length === 1) {
      // A large node fits in a single request, but not in a multi.
      const { path = "", digest } = steps[0] ?? {};
      const { data, version } = only as Extract<MultiOperation, { kind: "set" }>;
      const written =
        only.kind === "create"
          ? await this.#meridian.create(path, data, { versionStart: only.versionStart })
          : await this.#meridian.set(path, data, { version });
      return this.#target.note(path, written.stat, digest);
    }
    const { parts } = await this.#meridian.multi(operations);
    const stats = new Map(parts.map(({ path, stat }) => [path, stat]));
    for (const { path, digest } of steps) this.#target.note(path, stats.get(path), digest);
  }
}

/** The cluster that owns a target now. Its change stream may come from a mirror of that. */
export async function homeOf(meridian: Pick<Meridian, "exists">, to: string): Promise<string> {
  const { receipt } = await meridian.exists(to, { consistency: "strict" });
  return receipt.position.cluster;
}

function valueOf({ path, data, version = 0 }: SourceNode): Value {
  return { path, data, version, digest: digestOf(data) };
}

function deletionOf(path: string, { version }: TargetNode): Step {
  const operations = [{ kind: "delete", path, version }] as const;
  return { operations, path, digest: undefined, bytes: path.length };
}

function containerAt(path: string): Step {
  const operations = [{ kind: "create", path, mode: "container" }] as const;
  return { operations, path, digest: undefined, bytes: path.length };
}

function creationOf(kind: MirrorOptions["kind"], { path, data, digest, version }: Value): Step {
  const operations: MultiOperation[] = [{ kind: "create", path, data, versionStart: version }];
  // An empty node that was never set counts only as a parent, not as an etcd key.
  if (data.byteLength === 0 && kind === "etcd") operations.push({ kind: "set", path, data });
  return { operations, path, digest, bytes: path.length + data.byteLength };
}

/** Translates a rejected write into a takeover or concurrent-change error, if applicable. */
function refusalOf(error: unknown, to: string): unknown {
  const { parts } = error as { readonly parts?: readonly string[] };
  if (parts?.[0] === "BAD_VERSION") {
    const message = `another command has taken over the migration to ${to}`;
    return new MigrationError("TAKEN_OVER", message);
  }
  if (!raceCodes.some((code) => hasCode(error, code))) return error;
  return new TargetMovedError("other clients are writing to the target", { cause: error });
}
