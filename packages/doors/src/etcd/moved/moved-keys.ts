import type { Patience } from "@meridian/routing";
import { type Clock, type ClusterView, keptAbroad } from "@meridian/serving";
import {
  type Applied,
  type HistoryEntry,
  type KeyRange,
  mayHold,
  revisionsOf,
  type Session,
  type ValueOperation,
} from "@meridian/tree";
import {
  CreateMode,
  type Encodable,
  type IRequest,
  MeridianError,
  type MeridianErrorCode,
} from "@meridian/wire";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { Conditions } from "../store/conditions.ts";
import type { KeyPlace } from "../store/present-keys.ts";
import { type ForeignKeys, ForeignZones } from "./foreign-zones.ts";
import {
  type HomeAnswer,
  homeMs,
  homeMsWithin,
  LeaseWrites,
  type WriteLimits,
} from "./lease-writes.ts";
import { MoveFollower } from "./move-follower.ts";
import { type NodePlan, planOf } from "./node-plan.ts";

/** The door's view of its local node. */
export interface OwnCopy extends KeyPlace {
  readonly clock: Clock;
  readonly node: ClusterView;
  readonly conditions: Conditions;
}

/** Maximum number of in-flight writes to other clusters. */
const openMax = 1_000;
/** How long to wait for the local mirror to catch up with the home cluster. */
const copyMsMax = 5_000;
/** How long a read waits for the zone tables of this node and of a home to agree. */
const patience: Patience = { waitMs: 5_000 };

/** Errors that indicate a stale mirror. The write is re-evaluated after catching up. */
const races: ReadonlySet<MeridianErrorCode> = new Set([
  "BAD_VERSION",
  "NODE_EXISTS",
  "NO_NODE",
  "NOT_EMPTY",
]);
/** Errors that leave the outcome of a write unknown. */
const unclear: ReadonlySet<MeridianErrorCode> = new Set(["UNKNOWN", "DEADLINE"]);

/**
 * Serves keys whose zone has moved to another region. Reads use the local mirror. Writes are
 * forwarded to the home cluster as multis, which fail if the mirror was stale.
 */
export class MovedKeys {
  readonly zones: ForeignZones;
  readonly #own: OwnCopy;
  readonly #leased: LeaseWrites;
  #open = 0;

  constructor(own: OwnCopy) {
    this.#own = own;
    this.#leased = new LeaseWrites(own.node, own.clock);
    this.zones = new ForeignZones(own);
  }

  /**
   * The cluster to forward a write to, or undefined if the write is local.
   * @throws {EtcdError} if the keys belong to several clusters.
   */
  homeOf(operations: readonly ValueOperation[]): string | undefined {
    if (this.zones.isEmpty) return undefined;
    const homes = new Set<string | undefined>();
    for (const operation of operations) {
      if ("path" in operation) homes.add(this.zones.clusterOf(operation.path));
    }
    if (homes.size < 2) return [...homes][0];
    const message = "meridian: the keys of a transaction belong to several regions";
    throw new EtcdError(StatusCode.FAILED_PRECONDITION, message);
  }

  /**
   * Forwards a write. BAD_VERSION indicates a conflict, and is returned only once the mirror
   * reflects the conflicting change.
   */
  async write(
    cluster: string,
    operations: readonly ValueOperation[],
    limits: WriteLimits,
  ): Promise<Applied> {
    if (this.#open >= openMax) throw refusal("tooManyRequests");
    this.#open += 1;
    try {
      return await this.#write(cluster, operations, limits);
    } finally {
      this.#open -= 1;
    }
  }

  /** Waits until the local mirror has all earlier writes to the moved keys in `ranges`. */
  async catchUp(ranges: readonly KeyRange[]): Promise<void> {
    const follower = new MoveFollower(this.#own, { deadlineAtMs: Infinity, patience });
    for (;;) {
      const parts = ranges.flatMap((range) => this.#mirrored(range));
      // oxlint-disable-next-line no-await-in-loop -- each attempt depends on the last
      const refusals = await Promise.all(
        [...new Map(parts.map((it) => [it.path, it])).values()].map(async ({ cluster, path }) => {
          const error = await this.#catchUpAt(cluster, path);
          return error === undefined ? [] : [{ error, cluster, path }];
        }),
      );
      const [first] = refusals.flat();
      if (first === undefined) return;
      // oxlint-disable-next-line no-await-in-loop -- as above
      await follower.after(first.error, first.cluster, () => this.zones.clusterOf(first.path));
      // Keys that have come home need a read index, which only a new request takes.
      if (parts.some(({ path }) => this.zones.clusterOf(path) === undefined))
        throw refusal("timeout");
    }
  }

  /**
   * Renews a session in the other clusters that hold its keys.
   * @throws {MeridianError} if one of them does not confirm it.
   */
  async renew(session: Session): Promise<void> {
    const { clusters } = this.#own.tree.branchesOf(session.id, true);
    const keepSessions = { sessions: [keptAbroad(session)] };
    await Promise.all(clusters.map((cluster) => this.#execute(cluster, { keepSessions })));
  }

  /**
   * Closes a session in the clusters that own moved keys. If that fails, the session expires later.
   * @throws {EtcdError} if it fails at one of the `homes` of its keys.
   */
  async end(session: Session, homes: readonly string[]): Promise<void> {
    const closed = [keptAbroad(session)];
    const all = this.zones.meeting({ from: "", to: undefined });
    const clusters = [...new Set(all.map(({ cluster }) => cluster))];
    const ends = clusters.map(async (cluster) => {
      await this.#execute(cluster, { keepSessions: { closed } });
      await this.#catchUp(cluster);
    });
    for (const [at, end] of (await Promise.allSettled(ends)).entries()) {
      if (end.status === "fulfilled" || !homes.includes(clusters[at] ?? "")) continue;
      const message =
        `meridian: the lease has ended, but ${clusters[at]} has not confirmed the deletion ` +
        "of its keys there: wait for the lease's TTL";
      // On `Unavailable`, clients would repeat the call, and learn only that the lease is gone.
      const options = { cause: end.reason as unknown, meridianCode: "UNKNOWN" } as const;
      throw new EtcdError(StatusCode.UNKNOWN, message, options);
    }
  }

  async #execute(
    cluster: string,
    request: Encodable<IRequest>,
    limits?: WriteLimits,
  ): Promise<HomeAnswer> {
    const { node, clock } = this.#own;
    const waitMs = limits === undefined ? homeMs : homeMsWithin(limits, clock);
    const { response, servedBy } = await node.others.execute(
      cluster,
      request,
      waitMs,
      limits?.signal,
    );
    return { response, incarnation: servedBy?.incarnation ?? 0 } as HomeAnswer;
  }

  async #write(
    cluster: string,
    operations: readonly ValueOperation[],
    limits: WriteLimits,
  ): Promise<Applied> {
    const { tree } = this.#own;
    const plan = planOf(tree, operations);
    if (plan === undefined)
      return this.#failed("BAD_VERSION", "a concurrent write changed the keys");
    if (plan.operations.length === 0) return this.#done(undefined);
    const session = tree.session(plan.owner);
    if (plan.owner !== 0 && session === undefined) throw refusal("leaseNotFound");
    const since = tree.appliedIndex;
    const request = { multi: { operations: plan.operations } };
    try {
      const answer = await (session === undefined
        ? this.#execute(cluster, request, limits)
        : this.#leased.write(session, cluster, request, limits));
      const index = writtenAt(answer, plan.operations);
      await this.#copied(cluster, answer, index);
      refuseLost(this.#own.tree, cluster, operations);
      const entry = this.#entryOf(cluster, index, since);
      if (entry && shows(entry, plan.operations)) return this.#done(entry);
      refuseReplaced(this.#own.tree, index, operations);
      return this.#done(undefined);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      if (unclear.has(error.code)) throw refusal("timeout");
      if (error.code === "REGION_UNAVAILABLE") throw awayFrom(cluster, error);
      if (races.has(error.code)) await this.#catchUp(cluster);
      return this.#failed(races.has(error.code) ? "BAD_VERSION" : error.code, error.description);
    }
  }

  /** The moved keys within a range that are mirrored in this region. */
  #mirrored(range: KeyRange): readonly ForeignKeys[] {
    const { tree, node } = this.#own;
    return this.zones.meeting(range).filter(({ path }) => {
      return mayHold(tree.ownership(path), node.place.region);
    });
  }

  async #catchUp(cluster: string): Promise<void> {
    const first = this.#mirrored({ from: "", to: undefined }).find((it) => it.cluster === cluster);
    if (first !== undefined) await this.#catchUpAt(cluster, first.path);
  }

  /** Returns the refusal if the path has left `cluster`, or has not arrived there yet. */
  async #catchUpAt(cluster: string, path: string): Promise<MeridianError | undefined> {
    const answer = await this.#execute(cluster, { sync: { path } }).catch((error: unknown) => {
      if (error instanceof MeridianError && error.code === "MOVED") return error;
      throw awayFrom(cluster, error);
    });
    if (answer instanceof MeridianError) return answer;
    await this.#copied(cluster, answer, answer.response.index);
    return undefined;
  }

  /** Waits until the local mirror reaches `index` of the home cluster's log. */
  async #copied(cluster: string, { incarnation }: HomeAnswer, index: number): Promise<void> {
    const { node, conditions } = this.#own;
    const holds = (): boolean => {
      const { tree, root } = this.#own;
      if (tree.ranges.lacks.at(root, true)?.origin === cluster) return false;
      const cursor = tree.cursors().get(cluster);
      if (cursor === undefined || cursor.incarnation !== incarnation) {
        return (cursor?.incarnation ?? 0) > incarnation;
      }
      return node.reach(cursor) >= index;
    };
    await conditions.untilOrTimeout(holds, copyMsMax);
  }

  /** The local log entry that mirrored a forwarded write, or undefined if it is not found. */
  #entryOf(cluster: string, index: number, since: number): HistoryEntry | undefined {
    for (let at = since; ;) {
      const read = this.#own.tree.changesSince(at);
      if (read.outcome !== "continue") return undefined;
      const found = read.transactions.find(({ transaction }) => {
        return transaction.origin === cluster && transaction.index === index;
      });
      if (found !== undefined || read.next === undefined) return found;
      at = read.transactions.at(-1)?.index ?? at;
    }
  }

  #done(entry: HistoryEntry | undefined): Applied {
    const transactions = entry === undefined ? [] : [entry.transaction];
    const index = entry?.index ?? this.#own.tree.appliedIndex;
    return { result: { kind: "done" }, index, transactions, endedSessions: [] };
  }

  #failed(code: string, message: string): Applied {
    const result = { kind: "failed", code, message, hint: "", parts: [] } as Applied["result"];
    return { result, index: this.#own.tree.appliedIndex, transactions: [], endedSessions: [] };
  }
}

/**
 * Doubts a write that `cluster` made in a zone that has since been taken over from it. The mirror
 * passes such a write without applying it.
 */
function refuseLost(
  tree: OwnCopy["tree"],
  cluster: string,
  steps: readonly ValueOperation[],
): void {
  for (const step of steps) {
    const moved = "path" in step ? tree.ownership(step.path).zone.moved : undefined;
    if (moved?.isLost === true && moved.from === cluster) throw refusal("timeout");
  }
}

/**
 * Doubts a write at the home's `index` that came with a copy, if the present revision is that of a
 * later value of its key. A compare with that revision would take the later value for the writer's.
 */
function refuseReplaced(
  tree: OwnCopy["tree"],
  index: number,
  steps: readonly ValueOperation[],
): void {
  for (const step of steps) {
    const stat = step.kind === "put" ? tree.stat(step.path) : undefined;
    if (stat && stat.mzxid > index && revisionsOf(stat).modified === tree.appliedIndex)
      throw refusal("timeout");
  }
}

/**
 * The index of a write in its home cluster's log, or a later index if the write only deleted keys.
 */
function writtenAt({ response }: HomeAnswer, operations: NodePlan["operations"]): number {
  // An operation that only checks or deletes may report an index from the key's former home.
  const written = operations.findIndex(({ create, set }) => (create ?? set) !== undefined);
  return response.multi?.parts[written]?.node?.stat?.mzxid ?? response.index;
}

/**
 * Whether a history entry contains the changes of a write. The last entry of a snapshot from the
 * home cluster may have the write's index without its changes.
 */
function shows({ transaction }: HistoryEntry, operations: NodePlan["operations"]): boolean {
  const changed = new Set(transaction.changes.map(({ path }) => path));
  return operations.every(({ create, set, delete: remove }) => {
    // The name of a sequential node is derived from the delete operation that follows its create.
    const put = (create?.mode === CreateMode.PERSISTENT_SEQUENTIAL ? undefined : create) ?? set;
    const written = (put ?? remove)?.path;
    return written === undefined || changed.has(written);
  });
}

function awayFrom(cluster: string, cause: unknown): EtcdError {
  const message = `meridian: these keys have moved to ${cluster}, which is not responding`;
  return new EtcdError(StatusCode.UNAVAILABLE, message, { cause });
}
