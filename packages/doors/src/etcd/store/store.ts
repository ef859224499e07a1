import type { GroupMember } from "@meridian/replica";
import { type Clock, encodeCommand, refuseUnreadable } from "@meridian/serving";
import { openChannel } from "@meridian/transport";
import {
  type Applied,
  type FormerValues,
  isWithin,
  type Operation,
  type Tree,
  type TreeErrorCode,
  type Value,
  type ValueOperation,
} from "@meridian/tree";
import { isHidden } from "../auth/rule-guard.ts";
import { type Key, bytesOf, keyAt, pathOf } from "../keys/key-path.ts";
import { bitsOf, type LongBits } from "../protocol/integers.ts";
import type { Header, KeyValue } from "../protocol/messages.ts";
import { EtcdError, refusal, type RefusalReason, StatusCode } from "../protocol/status.ts";
import { type ConnectNode, HomeCalls } from "../moved/home-calls.ts";
import { MovedKeys } from "../moved/moved-keys.ts";
import type { KeyRange } from "../keys/key-walk.ts";
import { Conditions } from "./conditions.ts";
import { identifierOf } from "./identifier.ts";
import { LeaseNumbers } from "./lease-id.ts";

/** What the door needs besides the node. */
export interface StoreOptions {
  readonly member: GroupMember;
  /** Path that clients know as the place of their keys. */
  readonly root: string;
  readonly random: () => number;
  readonly clock: Pick<Clock, "nowMs" | "wallMs">;
  /** Connects to a node of another cluster, where keys may move. Default: in plain text. */
  readonly connect?: ConnectNode | undefined;
}

/** Longest that a request may take; etcd's clients wait for five seconds in most cases. */
const deadlineMs = 7_000;
/** Pause before a write is tried again while its zone moves. */
const movingMs = 50;
/** Old values that are kept for reads of earlier revisions. */
const formerLimits = { countMax: 200_000, bytesMax: 64 * 1024 * 1024 };
/** Holds the revision up to which the clients gave the history up. No key lies there. */
const compactionName = "%!compacted";

/** The node's tree as etcd's clients see it: keys with revisions, which are indexes of its log. */
export class Store {
  readonly root: string;
  readonly member: GroupMember;
  /** Calls that wait for the state to change. */
  readonly conditions: Conditions = new Conditions();
  /** Keys that other clusters own. */
  readonly moved: MovedKeys;
  readonly #options: StoreOptions;
  readonly #clusterId: LongBits;
  readonly #memberId: LongBits;
  readonly #leases = new LeaseNumbers();
  #tree: Tree;
  #former: FormerValues;

  constructor(options: StoreOptions) {
    const { member, root } = options;
    this.#options = options;
    this.member = member;
    this.root = root;
    this.#clusterId = bitsOf(identifierOf(`${member.place.cluster} ${root}`));
    this.#memberId = bitsOf(identifierOf(member.place.node));
    this.moved = new MovedKeys(this, new HomeCalls(member, options.connect ?? openChannel));
    this.#tree = member.tree;
    this.#former = this.#tree.values.remember(root, formerLimits);
  }

  /** The present tree. */
  get tree(): Tree {
    this.#adopt();
    return this.#tree;
  }

  /** Values that were replaced lately. */
  get former(): FormerValues {
    this.#adopt();
    return this.#former;
  }

  get revision(): number {
    return this.tree.appliedIndex;
  }

  /** Revision up to which clients gave the history up; 0: they did not. */
  get compacted(): number {
    const value = this.tree.values.get(this.#compactionPath);
    return value === undefined ? 0 : Number(Buffer.from(value.data).toString());
  }

  /** First revision that can still be read. */
  get firstRevision(): number {
    return Math.max(this.compacted, this.former.floor);
  }

  /** What every answer begins with. */
  header(revision: number = this.revision): Header {
    return {
      cluster_id: this.#clusterId,
      member_id: this.#memberId,
      revision,
      raft_term: this.member.replica.soft.term,
    };
  }

  pathOf(key: Key): string {
    return pathOf(this.root, key);
  }

  /** Whether a path lies below the root. */
  holds(path: string): boolean {
    return path.length > this.root.length && isWithin(path, this.root);
  }

  /** The key of a path; undefined when no key lies there. */
  keyAt(path: string): Key | undefined {
    return keyAt(this.root, path);
  }

  /** A value as clients get it. @throws {EtcdError} if its ACL hides it. */
  keyValue(key: Key, { data, stat, acl }: Value, isKeyOnly = false): KeyValue {
    if (isHidden(acl)) throw refusal("permissionDenied");
    const { ephemeralOwner: owner } = stat;
    return {
      key: bytesOf(key),
      create_revision: stat.czxid,
      mod_revision: stat.mzxid,
      version: stat.version + 1,
      value: isKeyOnly ? nothing : data,
      lease: owner === 0 ? 0 : this.#leases.bitsOf(this.tree.session(owner), owner),
    };
  }

  /** The value of a key before a revision; undefined: none, forgotten or hidden. */
  before(key: Key, revision: number): KeyValue | undefined {
    const value = this.former.at(this.pathOf(key), revision - 1)?.value;
    return value === undefined || isHidden(value.acl) ? undefined : this.keyValue(key, value);
  }

  /** Waits until the node has all that was written before the call. */
  catchUp(waitMs: number = deadlineMs): Promise<void> {
    return new Promise((resolve, reject) => {
      this.member.barrier(this.#options.clock.nowMs() + waitMs, (passed) => {
        if (passed) resolve();
        else reject(refusal(this.member.leader === undefined ? "noLeader" : "timeout"));
      });
    });
  }

  /** Waits until the node has all that was written to some keys before the call. */
  catchUpWith(ranges: () => readonly KeyRange[]): Promise<void> {
    if (this.moved.zones.isEmpty) return this.catchUp();
    return Promise.all([this.catchUp(), this.moved.catchUp(ranges())]).then(() => undefined);
  }

  /**
   * Writes values, all or none, wherever their home is. The result may be a refusal. BAD_VERSION:
   * something that the write expects has changed.
   */
  async write(operations: readonly ValueOperation[]): Promise<Applied> {
    const isExpecting = operations.some(({ kind }) => kind.startsWith("expect"));
    const untilMs = this.#deadline();
    for (;;) {
      const home = this.moved.homeOf(operations);
      // oxlint-disable-next-line no-await-in-loop -- each try depends on the one before
      const applied = await (home === undefined
        ? this.submit({ kind: "values", operations })
        : this.moved.write(home, operations));
      const code = applied.result.kind === "failed" ? applied.result.code : undefined;
      const isOvertaken = code === "BAD_VERSION" && !isExpecting;
      if (code !== "MOVED" && !isOvertaken) return applied;
      if (this.#options.clock.nowMs() >= untilMs) throw refusal("timeout");
      const isElsewhere = (): boolean => this.moved.homeOf(operations) !== home;
      // oxlint-disable-next-line no-await-in-loop -- likewise
      if (!isOvertaken) await this.conditions.within(isElsewhere, movingMs);
    }
  }

  /** Sends an operation through the log. The result may be a refusal. */
  submit(operation: Operation): Promise<Applied> {
    const { random, clock } = this.#options;
    const sequence = 1 + Math.floor(random() * 2 ** 52);
    const timeMs = Math.floor(clock.wallMs());
    const unreadable = refuseUnreadable(this.member, operation);
    if (unreadable !== undefined) {
      return Promise.reject(new EtcdError(StatusCode.UNIMPLEMENTED, unreadable.message));
    }
    const issued = { session: 0, sequence, acknowledged: 0, timeMs, identities: decided };
    const bytes = encodeCommand({ ...issued, operation }, this.member.lacking);
    return new Promise((resolve, reject) => {
      const isTaken = this.member.submit({
        session: 0,
        sequence,
        repeatable: operation.kind.endsWith("-session"),
        bytes,
        deadlineAtMs: this.#deadline(),
        done: (outcome) => {
          if (outcome.kind === "applied") resolve(outcome.applied);
          else reject(refusal(outcome.kind === "unavailable" ? "noLeader" : "timeout"));
        },
      });
      if (!isTaken) reject(refusal("tooManyRequests"));
    });
  }

  /** Gives the history up to a revision up. */
  async compact(revision: number): Promise<void> {
    const data = Buffer.from(String(revision));
    const operation = { kind: "put", path: this.#compactionPath, data, owner: 0 } as const;
    refuse(await this.write([operation]));
  }

  /** A snapshot replaces the tree: what was remembered of the old one is gone. */
  #adopt(): void {
    const { tree } = this.member;
    if (tree === this.#tree) return;
    this.#tree = tree;
    this.#former = tree.values.remember(this.root, formerLimits);
  }

  get #compactionPath(): string {
    return `${this.root === "/" ? "" : this.root}/${compactionName}`;
  }

  #deadline(): number {
    return this.#options.clock.nowMs() + deadlineMs;
  }
}

const nothing = new Uint8Array(0);
/** The guard has decided who may do what: a span of keys has no single path to decide by. */
const decided = ["super:etcd"];

/** What the tree refuses that etcd has words for. */
const reasons = new Map<TreeErrorCode, RefusalReason>([
  ["NO_NODE", "keyNotFound"],
  ["SESSION_EXPIRED", "leaseNotFound"],
  ["TOO_LARGE", "requestTooLarge"],
  ["QUOTA_EXCEEDED", "noSpace"],
]);

/** Tells a client why the tree refused a write. @throws {EtcdError} when it did. */
export function refuse({ result }: Applied): void {
  if (result.kind !== "failed") return;
  const { code, message } = result;
  const reason = reasons.get(code);
  if (reason !== undefined) throw refusal(reason);
  const status = code === "BAD_PATH" ? StatusCode.INVALID_ARGUMENT : StatusCode.FAILED_PRECONDITION;
  throw new EtcdError(status, `meridian: ${message}`);
}
