import { type Command, formerBackendsPath, type Tree } from "@meridian/tree";
import type { RegionLog } from "../region-log.ts";
import { ownStore, type RootPlan } from "../root-plan.ts";

/** The last state that the tree and the authoritative backend shared in an epoch. */
export interface EpochEnd {
  readonly epoch: number;
  /** Log index, transaction number and backend revision. */
  readonly index: number;
  readonly number: number;
  readonly revision: number;
}

/** Records which store is the authority for the writes below a root. Stored in the region's log. */
export interface AuthorityRecord {
  /** Name of the authoritative store. */
  readonly authority: string;
  readonly epoch: number;
  /** The store that an operator has chosen. Defaults to the first configured store. */
  readonly preferred?: string | undefined;
  /** Whether the operator's request is still pending. */
  readonly isAsked?: boolean | undefined;
  /** Whether an operator has suspended failover. */
  readonly isHeld?: boolean | undefined;
  /**
   * Time of the failover that started this epoch, in milliseconds since the Unix epoch. Absent if
   * the epoch did not start with a failover.
   */
  readonly forcedAtMs?: number | undefined;
  /**
   * Whether the root's zone is homed in another region, in which case this region's backends are
   * unused.
   */
  readonly isAbroad?: boolean | undefined;
  /**
   * Log index at which the zone moved back to this region. Earlier zxids of its nodes refer to
   * another region's log.
   */
  readonly returnedAt?: number | undefined;
  /** The backends' addresses and their root, until they have left the configuration. */
  readonly mounted?: { readonly root: string; readonly sources: readonly string[] } | undefined;
  /** The final states of the most recent epochs in which a backend was the authority. */
  readonly ends?: readonly EpochEnd[];
}

/**
 * Maximum number of epoch end states kept in a record. A backend whose epoch is older is reconciled
 * less precisely when it returns.
 */
const endsMax = 16;

/** The authority record of a root, if the log has one. */
export function storedRecord(tree: Tree, root: string): AuthorityRecord | undefined {
  const { record = "" } = tree.authorities.get(root) ?? {};
  return record === "" ? undefined : (JSON.parse(record) as AuthorityRecord);
}

/** The command that writes a root's authority record to the log. */
export function recording(
  log: RegionLog,
  root: string,
  record: AuthorityRecord,
  isNewEpoch: boolean,
): Command {
  return log.commandOf({ kind: "govern", root, record: JSON.stringify(record), isNewEpoch });
}

/** The command that lists a root's backends as former ones, with the others at the same path. */
export function farewell(log: RegionLog, { mounted }: AuthorityRecord): readonly Command[] {
  if (mounted === undefined) return [];
  const { tree } = log;
  const path = formerBackendsPath(mounted.root);
  const sources = tree.authorities.all.flatMap(({ root }) => {
    const other = root.startsWith("/") ? storedRecord(tree, root)?.mounted : undefined;
    return other?.root === mounted.root ? other.sources : [];
  });
  const earlier = Buffer.from(tree.get(path)?.data ?? [])
    .toString()
    .split("\n");
  const data = Buffer.from([...new Set([...earlier, ...sources])].join("\n").trim());
  return [log.commandOf({ kind: "values", operations: [{ kind: "put", path, data, owner: 0 }] })];
}

/** Returns the record for a move of the authority to another store, based on the current tree. */
export function nextEpoch(
  { tree, member }: RegionLog,
  root: string,
  record: AuthorityRecord,
  authority: string,
  isForced: boolean,
): AuthorityRecord {
  const { epoch, preferred, isHeld, returnedAt, ends = [] } = record;
  const { number = 0, revision = 0 } = tree.authorities.get(root) ?? {};
  const end = { epoch, index: tree.appliedIndex, number, revision };
  return {
    authority,
    epoch: epoch + 1,
    preferred,
    isHeld,
    returnedAt,
    forcedAtMs: isForced ? Math.floor(member.clock.wallMs()) : undefined,
    ends: record.authority === ownStore ? ends : [...ends, end].slice(-endsMax),
  };
}

/** Reads a root's authority record from the tree, reparsing it only when it changes. */
export class RecordReader {
  readonly #plan: RootPlan;
  #text = "";
  #record: AuthorityRecord;

  constructor(plan: RootPlan) {
    this.#plan = plan;
    this.#record = this.#first;
  }

  /**
   * Returns the current record. If the log has none, the first configured store is the authority.
   */
  read(tree: Tree): AuthorityRecord {
    const { record: text = "" } = tree.authorities.get(this.#plan.name) ?? {};
    if (text !== this.#text) this.#record = storedRecord(tree, this.#plan.name) ?? this.#first;
    this.#text = text;
    return this.#record;
  }

  get #first(): AuthorityRecord {
    return { authority: this.#plan.order[0] ?? "", epoch: 1 };
  }
}
