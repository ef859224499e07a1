import { createHash } from "node:crypto";
import type { ChannelCallOptions } from "@meridian/client";
import type { Encodable, IAuditRequest, IAuditResponse } from "@meridian/wire";

/** A connection for reading one node's audit records. */
export interface AuditChannel {
  audit(request: Encodable<IAuditRequest>, options?: ChannelCallOptions): Promise<IAuditResponse>;
  close(): unknown;
}

/** An audit record of one action that a node performed or refused. */
export interface AuditRecord {
  /** Per-node sequence number, starting at 1. */
  readonly sequence: number;
  /** Time of the action, in ISO 8601 format. */
  readonly time: string;
  /** The caller's authenticated identities, as `scheme:id`. */
  readonly who: readonly string[];
  /** The caller's address, as host:port. */
  readonly from: string;
  /**
   * What the caller did; "gap" where a crash may have lost records, "skip" for `skipped`, or
   * "break" where the node has found its first or last records altered or removed.
   */
  readonly action: string;
  /** Path that the action targets, or "" if it has none. */
  readonly path: string;
  readonly decision: "done" | "refused";
  /** Why the caller was rejected before it could send a request. */
  readonly reason?: string;
  readonly position: { readonly cluster: string; readonly index: number };
  /** Number of actions omitted since the previous record because the audit rate was too high. */
  readonly skipped?: number;
  /** SHA-256 of the previous record, in hexadecimal. */
  readonly before: string;
}

/** The result of verifying a node's audit hash chain. */
export interface AuditCheck {
  readonly count: number;
  /** Sequence number of the first record that breaks the chain, or undefined if it is intact. */
  readonly brokenAt: number | undefined;
  /** SHA-256 of the last record. Store it elsewhere to detect truncation later. */
  readonly last: string;
  /** Sequence numbers of the records before which others may be missing. Absent without any. */
  readonly gaps?: readonly number[];
  /** Number of actions that were counted, but not recorded. Absent without any. */
  readonly skipped?: number;
  /** Sequence number of the first record, if earlier ones were rotated out or removed. */
  readonly beginsAt?: number;
}

const deadlineMs = 5_000;

/** Reads the audit records of one node, page by page. Rejects if a call to the node fails. */
export class AuditReader {
  readonly #channel: AuditChannel;
  readonly #onGap: () => void;
  /** The last record that was returned, as it is stored. */
  #last: string | undefined;

  /**
   * Creates a reader. The caller keeps ownership of the channel. `onGap` is called if the node no
   * longer has the last record that was read: `next` then goes on with its oldest.
   */
  constructor(channel: AuditChannel, onGap: () => void = () => {}) {
    this.#channel = channel;
    this.#onGap = onGap;
  }

  /** Returns up to `limit` of the newest records and moves the cursor past them. */
  async newest(limit: number): Promise<readonly AuditRecord[]> {
    const { records } = await this.#channel.audit({ limit, newest: true }, { deadlineMs });
    const first = sequenceOf(records[0]);
    const older: string[] = [];
    // A page is also limited in bytes.
    for (let after = Math.max(0, sequenceOf(records.at(-1)) - limit); after < first - 1;) {
      // oxlint-disable-next-line no-await-in-loop -- each page starts where the last one ended
      const page = await this.#channel.audit({ after }, { deadlineMs });
      older.push(...page.records.filter((line) => sequenceOf(line) < first));
      const reached = sequenceOf(page.records.at(-1));
      after = reached > after ? reached : first;
    }
    return this.#take([...older, ...records]);
  }

  /** Returns the next page of records. */
  async next(): Promise<readonly AuditRecord[]> {
    const last = this.#last;
    // Numbers repeat in a log that has begun anew, so the page must start with the last record.
    const after = Math.max(0, sequenceOf(last) - 1);
    const { records } = await this.#channel.audit({ after }, { deadlineMs });
    if (last === undefined) return this.#take(records);
    if (records.includes(last)) return this.#take(records.slice(records.indexOf(last) + 1));
    this.#last = undefined;
    this.#onGap();
    return await this.next();
  }

  /** Verifies the hash chain of all records that the node retains. */
  async verify(): Promise<AuditCheck> {
    let check: AuditCheck = { count: 0, brokenAt: undefined, last: "" };
    let after = 0;
    for (let more = true; more;) {
      // oxlint-disable-next-line no-await-in-loop -- each page starts where the last one ended
      const page = await this.#channel.audit({ after }, { deadlineMs });
      check = verifyRecords(page.records, check);
      const reached = sequenceOf(page.records.at(-1));
      more = page.more && check.brokenAt === undefined && reached > after;
      after = reached;
    }
    return check;
  }

  #take(lines: readonly string[]): readonly AuditRecord[] {
    this.#last = lines.findLast((line) => sequenceOf(line) > 0) ?? this.#last;
    return lines.flatMap((line) => parsed(line) ?? []);
  }
}

/**
 * Verifies the hash chain of `records`. `earlier` is the result for the preceding records; without
 * it, the first record is trusted.
 */
export function verifyRecords(
  records: readonly string[],
  earlier: AuditCheck = { count: 0, brokenAt: undefined, last: "" },
): AuditCheck {
  let { count, brokenAt, last, skipped = 0 } = earlier;
  const gaps = [...(earlier.gaps ?? [])];
  for (const line of records) {
    const record = parsed(line);
    const follows = isLinked(record, count === 0 ? undefined : last);
    count += 1;
    if (record?.action === "gap") gaps.push(record.sequence);
    skipped += record?.skipped ?? 0;
    if (!follows) brokenAt ??= record?.sequence ?? count;
    last = createHash("sha256").update(line).digest("hex");
  }
  return { count, brokenAt, last, ...lossesOf(gaps, skipped), ...startOf(records, earlier) };
}

/** `last` is the hash of the previous record, if there is one. */
function isLinked(record: AuditRecord | undefined, last: string | undefined): boolean {
  if (record === undefined || record.action === "break") return false;
  return last === undefined || record.before === last;
}

function lossesOf(gaps: number[], skipped: number): Pick<AuditCheck, "gaps" | "skipped"> {
  return { ...(gaps.length > 0 && { gaps }), ...(skipped > 0 && { skipped }) };
}

function startOf(
  [first = ""]: readonly string[],
  earlier: AuditCheck,
): Pick<AuditCheck, "beginsAt"> {
  const beginsAt = (earlier.count === 0 ? parsed(first)?.sequence : earlier.beginsAt) ?? 1;
  return beginsAt > 1 ? { beginsAt } : {};
}

function sequenceOf(line: string = ""): number {
  return parsed(line)?.sequence ?? 0;
}

function parsed(line: string): AuditRecord | undefined {
  try {
    return JSON.parse(line) as AuditRecord;
  } catch {
    return undefined;
  }
}
