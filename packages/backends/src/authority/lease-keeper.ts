import { encodeCommand } from "@meridian/serving";
import type { Session } from "@meridian/tree";
import type { BackendLink } from "../backend-link.ts";
import type { Gate } from "../gate/gate.ts";
import { holdersOf, proxyOf } from "../native-owners.ts";
import { outlasted } from "../own-nodes.ts";
import type { RegionLog } from "../region-log.ts";

/**
 * Minimum time between the end of a session in this region and the deletion of its nodes in the
 * backend.
 */
const marginMs = 2_000;
/** Time that a leader has for a renewal before it ends sessions as a precaution. */
const patienceMs = 2_000;
/** The least time that is assumed to have passed since an earlier leader's last renewal. */
const electionMs = 2_000;
/** Interval between the records of renewals. */
const recordMs = 5_000;
/** Prefix of the names of those records in the log. */
const mark = "renewed:";

/** A lease or session that belongs to a backend's native client, with one of its nodes. */
export interface Holder {
  readonly id: string;
  readonly path: string;
}

/**
 * Keeps sessions in sync with the leases in a root's backends, so that a lock never has two
 * holders.
 */
export class LeaseKeeper {
  readonly #root: string;
  readonly #log: RegionLog;
  readonly #gate: Gate;
  /** For each owner whose nodes outlive it, the time when a backend last confirmed that owner. */
  #silentSinceMs: ReadonlyMap<number, number> = new Map();
  /** The monotonic time of the last renewal that this leader has recorded. */
  #recordedAtMs = -Infinity;

  constructor(root: string, log: RegionLog, gate: Gate) {
    this.#root = root;
    this.#log = log;
    this.#gate = gate;
  }

  /** Returns the leases and sessions of a backend's native clients that own nodes. */
  holdersAt({ store }: BackendLink): readonly Holder[] {
    return [...holdersOf(this.#log.tree, this.#root)].filter((holder) => holder.store === store);
  }

  /**
   * Keeps alive the sessions that represent native owners, while their backend is being polled.
   * While the authority is unreachable, all such sessions are kept alive, since their owners may
   * still exist.
   */
  touch(links: readonly BackendLink[], authority: BackendLink | undefined): void {
    const isUnknown = authority !== undefined && authority.state !== "connected";
    const { tree, member } = this.#log;
    const silent = new Map<number, number>();
    for (const { session, store, keepsNodes } of holdersOf(tree, this.#root)) {
      const isVouched = isUnknown || links.some((link) => link.store === store);
      if (isVouched || keepsNodes) member.touch(session);
      if (isVouched || !keepsNodes) continue;
      const sinceMs = this.#silentSinceMs.get(session) ?? member.clock.nowMs();
      const isOver = member.clock.nowMs() - sinceMs > (tree.session(session)?.timeoutMs ?? 0);
      if (isOver) this.#release(session);
      else silent.set(session, sinceMs);
    }
    this.#silentSinceMs = silent;
  }

  /**
   * Ends the sessions whose nodes the authority may soon delete, because their leases are not being
   * renewed.
   */
  endUnrenewed(link: BackendLink, epoch: number): readonly number[] {
    const { backend, health } = link;
    const log = this.#log;
    const { clock, term } = log.member;
    const { renewedAtMs } = health;
    const ownMs = renewedAtMs === undefined ? undefined : clock.nowMs() - renewedAtMs;
    if (ownMs !== undefined && ownMs <= patienceMs) return [];
    const isDue = (session: Session): boolean => {
      const leaseMs = backend.leaseMs(session.timeoutMs);
      // A client that is also partitioned needs its full timeout to notice.
      const safeMs = Math.max(leaseMs - session.timeoutMs, leaseMs / 2);
      // A new or paused leader first tries to renew, unless the lease may be over.
      const dueMs = health.unrenewedMs > patienceMs ? safeMs : leaseMs;
      const ageMs = ownMs ?? this.#inheritedMs(link, epoch, session);
      return ageMs + marginMs >= dueMs;
    };
    const due = this.#leased(link).filter(isDue);
    const sessions = due.map(({ id }) => id);
    const command = log.commandOf({ kind: "expire-sessions", sessions, term, isWhole: true });
    if (sessions.length === 0 || !this.#gate.permits(command)) return [];
    return log.member.propose([encodeCommand(command)]) === undefined ? [] : sessions;
  }

  /**
   * Tells later leaders when the authority last renewed the leases, while these own nodes. Returns
   * the sessions that are longer than their lease.
   */
  recordRenewal(link: BackendLink, epoch: number): readonly Session[] {
    const log = this.#log;
    const { clock } = log.member;
    const { renewedAtMs } = link.health;
    if (renewedAtMs === undefined || renewedAtMs - this.#recordedAtMs < recordMs) return [];
    const sessions = this.#leased(link);
    if (sessions.length === 0) return [];
    this.#recordedAtMs = renewedAtMs;
    const record = `${epoch} ${Math.floor(clock.wallMs() - clock.nowMs() + renewedAtMs)}`;
    const operation = {
      kind: "govern",
      root: mark + this.#root,
      record,
      isNewEpoch: false,
    } as const;
    // Without this entry, a later leader overestimates the leases' age, which is safe.
    log.member.propose([encodeCommand(log.commandOf(operation))]);
    return this.outlasting(link);
  }

  /** The sessions that are longer than the lease which their nodes have in a backend. */
  outlasting(link: BackendLink): readonly Session[] {
    return this.#leased(link).filter((it) => outlasted(link.backend, it.timeoutMs) !== undefined);
  }

  /** The age of a lease that this leader has never renewed. */
  #inheritedMs({ backend, health }: BackendLink, epoch: number, session: Session): number {
    const { tree, member } = this.#log;
    const leastMs = health.unrenewedMs + electionMs;
    const [recorded, atMs] = tree.authorities.get(mark + this.#root)?.record.split(" ") ?? [];
    if (recorded !== `${epoch}`) return leastMs;
    // A write also shows that the leader of the time had its connection.
    let knownAtMs = Number(atMs);
    for (const path of session.ephemerals) {
      if (backend.holds(path)) knownAtMs = Math.max(knownAtMs, tree.stat(path)?.mtimeMs ?? 0);
    }
    return Math.max(leastMs, member.clock.wallMs() - knownAtMs);
  }

  /** The sessions whose nodes belong to the leader's leases in a backend. */
  #leased({ backend }: BackendLink): readonly Session[] {
    return [...this.#log.tree.sessions()].filter((session) => {
      if (session.ephemerals.size === 0 || proxyOf(session) !== undefined) return false;
      return [...session.ephemerals].some((path) => backend.holds(path));
    });
  }

  /** Removes a session's nodes. A failed removal is retried after another timeout. */
  #release(session: number): void {
    const log = this.#log;
    for (const path of log.tree.session(session)?.ephemerals ?? []) {
      const operations = [
        { kind: "expect", path, mzxid: log.tree.stat(path)?.mzxid ?? 0 },
        { kind: "put", path, data: undefined, owner: 0 },
      ] as const;
      void this.#gate.submit(log.commandOf({ kind: "values", operations }));
    }
  }
}
