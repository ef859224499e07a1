import { type Operation, systemPath, type Tree, writtenPaths, zonesPath } from "@meridian/tree";
import type { Refusal } from "../refusal.ts";
import { isHeldAt } from "../residency.ts";
import type { Place } from "../serving-node.ts";

/** A caller's action as recorded in the audit log, whether allowed or denied. */
export interface AuditedAct {
  /** The caller's authenticated identities, as `scheme:id`. */
  readonly who: readonly string[];
  /** The caller's host:port. */
  readonly from: string;
  /** Name of the operation, such as `set`. */
  readonly action: string;
  readonly path: string;
  readonly isRefused: boolean;
  /** An explanation, if the action and path are not self-explanatory. */
  readonly reason?: string;
  readonly cluster: string;
  /** Log index of the write or, for a refusal, the node's index at the time. */
  readonly index: number;
}

/** The records that wait for the disk. */
export interface AuditBacklog {
  /** Whether so many wait that further recorded writes must be refused. */
  readonly isFull: boolean;
}

/** Stores an audited action. Without a `backlog`, it never falls behind. */
export type RecordAct = ((act: AuditedAct) => void) & { readonly backlog?: AuditBacklog };

/** A caller as it appears in audit records. */
export interface AuditedCaller {
  readonly identities: readonly string[];
  readonly address: string;
}

/** Maximum length of a recorded path, since a refused request may contain a path of any length. */
const pathLengthMax = 4_096;
/** The keys that share a record, if one write changes too many for a record each. */
const runKeys = 1_000;
/** The most that one write's records may take. More would rotate its first ones out of the log. */
const writeLengthMax = 4 * 1024 * 1024;
/** The approximate length of a record without its path. */
const recordLength = 256;
const systemPrefix = `${systemPath}/`;
/** The dashboard's checks write here every second, which would push other records out. */
const checksPattern = /^\/meridian(?:\/groups\/[^/]+)?\/checks\//;

/**
 * Records refusals, changes to the platform's own tables, and writes that the rules mark for audit.
 */
export class CallAudit {
  readonly backlog: AuditBacklog;
  readonly #member: { readonly tree: Tree; readonly place: Place };
  readonly #record: RecordAct;
  #recalls: CallAudit | undefined;

  constructor(member: { readonly tree: Tree; readonly place: Place }, record: RecordAct) {
    this.#member = member;
    this.#record = record;
    this.backlog = record.backlog ?? { isFull: false };
  }

  /**
   * The audit for a call that only fetches the result of an earlier attempt. The node that took
   * that attempt has the write's record, unless it crashed. So the caller is recorded here too, but
   * with an action of its own, such as `recall-set`.
   */
  get recalls(): CallAudit {
    return (this.#recalls ??= new CallAudit(this.#member, (act) => {
      this.#record(act.isRefused ? act : { ...act, action: `recall-${act.action}` });
    }));
  }

  /**
   * Refuses a write that would add to a full `backlog`. Writes to the platform's tables pass, so
   * that an admin can still stop the recording.
   */
  refuseWrite(operation: Operation): Refusal | undefined {
    const isRecorded = (path: string) => !path.startsWith(systemPrefix) && this.records(path);
    if (!writtenPaths(operation).some(isRecorded)) return undefined;
    const message = `the audit log of ${this.#member.place.node} waits for its disk: try again`;
    return { code: "OVERLOADED", message, retryAfterMs: 100 };
  }

  /** Whether writes to a path are recorded. Writes to access rules, quotas and zones always are. */
  records(path: string): boolean {
    const isTable = path.startsWith(systemPrefix) && !checksPattern.test(path);
    return isTable || this.#member.tree.rules?.records(path) === true;
  }

  /**
   * Records a write with its log index. A write without an index may or may not have been applied.
   */
  wrote(caller: AuditedCaller, action: string, path: string, index: number | undefined): void {
    const act = { action, path, isRefused: false };
    if (index !== undefined) {
      const reason = path === zonesPath ? this.#member.tree.zoneChangeAt(index) : undefined;
      return this.#keep(caller, reason === undefined ? act : { ...act, reason }, index);
    }
    this.#keep(caller, { ...act, reason: "outcome unknown" }, this.#member.tree.appliedIndex);
  }

  /** Records the paths on which one write had the same action, in runs if they are too many. */
  wroteAll(caller: AuditedCaller, action: string, paths: readonly string[], index: number): void {
    const length = paths.reduce((sum, path) => sum + recordLength + path.length, 0);
    if (paths.length <= runKeys || (length <= writeLengthMax && !this.backlog.isFull)) {
      for (const path of paths) this.wrote(caller, action, path, index);
      return;
    }
    const sorted = paths.toSorted();
    for (let at = 0; at < sorted.length; at += runKeys) {
      const run = sorted.slice(at, at + runKeys);
      const path = run[0] ?? "";
      const last = run.at(-1) ?? "";
      const reason = `${run.length} keys, from ${this.#shown(path)} to ${this.#shown(last)}`;
      this.#keep(caller, { action, path, isRefused: false, reason }, index);
    }
  }

  /** Records a refusal. `reason` tells what was refused, if the action and path do not. */
  refuse(caller: AuditedCaller, action: string, path: string, reason?: string): void {
    const act = { action, path, isRefused: true };
    const told = reason === undefined ? act : { ...act, reason: reason.slice(0, pathLengthMax) };
    this.#keep(caller, told, this.#member.tree.appliedIndex);
  }

  #keep(
    { identities: who, address: from }: AuditedCaller,
    act: Pick<AuditedAct, "action" | "path" | "isRefused" | "reason">,
    index: number,
  ): void {
    const { cluster } = this.#member.place;
    this.#record({ who, from, ...act, path: this.#shown(act.path), cluster, index });
  }

  /** Records last long, so they never name a znode that residency excludes from this region. */
  #shown(path: string): string {
    const { tree, place } = this.#member;
    const ownership = tree.ownership(path);
    return isHeldAt(place, ownership) ? path.slice(0, pathLengthMax) : ownership.zone.prefix;
  }
}
