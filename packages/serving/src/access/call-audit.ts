import { systemPath, type Tree, zonesPath } from "@meridian/tree";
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

/** Stores an audited action. */
export type RecordAct = (act: AuditedAct) => void;

/** A caller as it appears in audit records. */
export interface AuditedCaller {
  readonly identities: readonly string[];
  readonly address: string;
}

/** Maximum length of a recorded path, since a refused request may contain a path of any length. */
const pathLengthMax = 4_096;
const systemPrefix = `${systemPath}/`;
/** The dashboard's checks write here every second, which would push other records out. */
const checksPattern = /^\/meridian(?:\/groups\/[^/]+)?\/checks\//;

/**
 * Records refusals, changes to the platform's own tables, and writes that the rules mark for audit.
 */
export class CallAudit {
  readonly #member: { readonly tree: Tree; readonly place: Place };
  readonly #record: RecordAct;

  constructor(member: { readonly tree: Tree; readonly place: Place }, record: RecordAct) {
    this.#member = member;
    this.#record = record;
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
    const { tree, place } = this.#member;
    const ownership = tree.ownership(act.path);
    // Records are long-lived, so they never name a znode that residency excludes from this region.
    const path = isHeldAt(place, ownership)
      ? act.path.slice(0, pathLengthMax)
      : ownership.zone.prefix;
    this.#record({ who, from, ...act, path, cluster: place.cluster, index });
  }
}
