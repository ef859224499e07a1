import { createHash } from "node:crypto";

import type { Changes, Meridian, NodeChange, Position, Stat } from "@meridian/client";
import { durationText, hasCode } from "@meridian/input";

import { migrationRecordPath, parentOf } from "@meridian/tree";
import { MigrationError } from "./migration-error.ts";
import { type MoveRecord, type StoredRecord } from "./record.ts";

/** Cached metadata of a target node. */
export interface TargetNode {
  readonly version: number;
  readonly czxid: number;
  readonly mzxid: number;
  /** Digest of the value, or undefined if the node exists only as a parent. */
  readonly digest: string | undefined;
  readonly isEphemeral: boolean;
  /** Whether the node has an access control list, which only a cutover sets. */
  readonly isGuarded: boolean;
}

/** Called with each path changed by a writer other than the migration. */
export type OnOther = (path: string) => void;

/** Stream options. The copy must include every node, even those whose ACLs the cutover has set. */
const following = { complete: true, snapshots: false, bookmarkMs: 200 } as const;

/**
 * A cache of the target's metadata, kept current from its change stream. It distinguishes the
 * migration's transactions, which write the migration record, from those of other clients.
 */
export class TargetCopy implements AsyncDisposable {
  readonly nodes: Map<string, TargetNode> = new Map();
  /** Rejects when the target's change stream fails. */
  readonly lost: Promise<never>;
  /** Whether the cutover has started setting ACLs, which may end this client's change stream. */
  expectsRefusal = false;
  readonly #children = new Map<string, number>();
  readonly #record: string;
  readonly #changes: Changes;
  readonly #onOther: OnOther;
  #token = "";
  #alone: string | undefined;
  #fail: (error: Error) => void = () => undefined;

  private constructor(
    meridian: Meridian,
    to: string,
    onOther: OnOther,
    complete: boolean,
    silenceMsMax = Infinity,
  ) {
    this.#record = migrationRecordPath(to);
    this.#onOther = onOther;
    this.lost = new Promise((_, reject) => (this.#fail = reject));
    this.lost.catch(() => undefined);
    const onSilence = (silentMs: number): void => {
      if (silentMs < silenceMsMax) return;
      const message = `no node has responded for ${durationText(silenceMsMax)}`;
      this.#fail(new MigrationError("DEADLINE", `${to}: ${message}`));
    };
    const options = { prefix: to, from: "start", ...following, complete, onSilence };
    this.#changes = meridian.changes(options);
  }

  /** Reads the target, and follows all its changes. Unless `isComplete`, ACLs may hide nodes. */
  static async watch(
    meridian: Meridian,
    to: string,
    isComplete: boolean = true,
    silenceMsMax?: number,
  ): Promise<TargetCopy> {
    const copy = new TargetCopy(meridian, to, () => undefined, isComplete, silenceMsMax);
    await copy.#unlessLost(copy.#readSnapshot());
    void copy.#follow(true);
    return copy;
  }

  /** Reads the target, and reports other clients' changes since the record was written. */
  static async open(
    meridian: Meridian,
    to: string,
    stored: StoredRecord,
    onOther: OnOther,
    silenceMsMax?: number,
  ): Promise<TargetCopy> {
    const copy = new TargetCopy(meridian, to, onOther, true, silenceMsMax);
    const position = await copy.#unlessLost(copy.#readSnapshot(stored.mzxid));
    await copy.#unlessLost(copy.#lookBack(meridian, to, stored, position));
    void copy.#follow(false);
    return copy;
  }

  /** Position up to which changes have been processed. */
  get token(): string {
    return this.#token;
  }

  childrenOf(path: string): number {
    return this.#children.get(path) ?? 0;
  }

  /** The paths of a node's descendants, parents first. */
  below(path: string): readonly string[] {
    if (this.childrenOf(path) === 0) return [];
    return [...this.nodes.keys()].filter((each) => each.startsWith(`${path}/`)).toSorted();
  }

  /** Records a write by the migration itself. An undefined `stat` means a deletion. */
  note(path: string, stat: Stat | undefined, digest: string | undefined): void {
    if (stat === undefined) this.#remove(path);
    else this.#put(path, stat, digest);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#changes[Symbol.asyncDispose]();
  }

  /** Awaits a step of opening. After a failure no caller has the copy, so it closes itself. */
  async #unlessLost<T>(step: Promise<T>): Promise<T> {
    try {
      return await Promise.race([this.lost, step]);
    } catch (error) {
      await this[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Reads the snapshot, and further changes until the record has reached `recordMzxid`. A member
   * that is behind sends a snapshot that lacks the migration's last writes.
   */
  async #readSnapshot(recordMzxid: number = 0): Promise<Position> {
    let reached = 0;
    for (;;) {
      const { done, value: event } = await this.#changes.next();
      if (done === true) throw new Error("the change stream of the target ended");
      for (const change of event.changes) {
        if (change.path === this.#record) reached = change.stat?.mzxid ?? reached;
        this.#take(change);
      }
      if (event.kind !== "snapshot-end" && event.kind !== "transaction") continue;
      if (reached < recordMzxid) continue;
      this.#token = event.token;
      return event.position;
    }
  }

  /** Scans the changes between the last record and the snapshot for other clients' writes. */
  async #lookBack(
    meridian: Meridian,
    to: string,
    { record, mzxid }: StoredRecord,
    { index }: Position,
  ): Promise<void> {
    if (record.token === "") return;
    const own = { alone: record.alone };
    const options = { prefix: to, from: record.token, ...following };
    await using changes = meridian.changes(options);
    try {
      for await (const event of changes) {
        if (event.kind === "transaction") this.#judge(event.changes, own);
        if ("position" in event && event.position.index >= index) return;
      }
    } catch (error) {
      if (!hasCode(error, "COMPACTED")) throw error;
      // The migration always writes the record, so any newer change came from another client.
      for (const [path, node] of this.nodes) if (node.mzxid > mzxid) this.#onOther(path);
    }
  }

  /** Applies the change stream. With `takesOwn`, also applies the migration's own writes. */
  async #follow(takesOwn: boolean): Promise<void> {
    try {
      for await (const event of this.#changes) {
        if (event.kind === "transaction") {
          const own = { alone: this.#alone };
          const isOwn = this.#judge(event.changes, own);
          // The mirror records its own writes, and may already be ahead of this stream.
          if (takesOwn || !isOwn) for (const change of event.changes) this.#take(change);
          this.#alone = own.alone;
        }
        this.#token = event.token;
      }
      this.#fail(new Error("the change stream of the target ended"));
    } catch (error) {
      if (!this.expectsRefusal || !hasCode(error, "PERMISSION_DENIED")) this.#fail(error as Error);
    }
  }

  /** Returns whether a transaction is the migration's own. If not, reports its paths. */
  #judge(changes: readonly NodeChange[], own: { alone: string | undefined }): boolean {
    const record = changes.findLast(({ path }) => path === this.#record);
    if (record !== undefined) {
      own.alone = (JSON.parse(record.text ?? "{}") as Partial<MoveRecord>).alone;
      return true;
    }
    if (own.alone !== undefined && changes.some(({ path }) => path === own.alone)) {
      own.alone = undefined;
      return true;
    }
    for (const { path, stat } of changes) {
      if ((stat?.ephemeralOwner ?? 0) === 0) this.#onOther(path);
    }
    return false;
  }

  #take(change: NodeChange): void {
    const { path, kind, stat, data } = change;
    if (path === this.#record) return;
    const known = this.nodes.get(path);
    if (kind === "deleted" || stat === undefined) {
      // The migration may have recreated the node in the meantime.
      if (known === undefined || known.mzxid <= (stat?.mzxid ?? Infinity)) this.#remove(path);
    } else if (known === undefined || known.mzxid <= stat.mzxid) {
      const isEmpty = data === undefined || data.byteLength === 0;
      const hasValue = !isEmpty || (!change.isContainer && stat.version > 0);
      const digest = hasValue ? digestOf(data ?? new Uint8Array(0)) : undefined;
      this.#put(path, stat, digest, change.access !== undefined);
    }
  }

  #put(path: string, stat: Stat, digest: string | undefined, isGuarded = false): void {
    const { version, czxid, mzxid, ephemeralOwner } = stat;
    const isEphemeral = ephemeralOwner !== 0;
    if (!this.nodes.has(path)) this.#count(path, 1);
    this.nodes.set(path, { version, czxid, mzxid, digest, isEphemeral, isGuarded });
  }

  #remove(path: string): void {
    if (this.nodes.delete(path)) this.#count(path, -1);
  }

  #count(path: string, change: number): void {
    const parent = parentOf(path);
    const count = this.childrenOf(parent) + change;
    if (count === 0) this.#children.delete(parent);
    else this.#children.set(parent, count);
  }
}

/** Returns the digest used to compare data. */
export function digestOf(data: Uint8Array): string {
  return createHash("sha256").update(data).digest("base64").slice(0, 22);
}
