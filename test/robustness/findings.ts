import type { Log } from "./log.ts";

/** The guarantees that a run checks. The README describes each one. */
export const checks = [
  "linearizable",
  "null-data",
  "read",
  "list",
  "range",
  "old-revision",
  "prev-kv",
  "range-delete",
  "transaction",
  "watch-stream",
  "one-time-watch",
  "lock",
  "session",
  "lease",
  "progress",
] as const;

/** The further guarantees of a run with distant sites, where members apply at different times. */
export const siteChecks = ["lock-service", "election", "renewal", "revocation"] as const;

export type Check = (typeof checks | typeof siteChecks)[number];

/** A violated guarantee. */
export interface Finding {
  readonly check: Check;
  readonly text: string;
}

/** Returns a description of any contradiction with the log. */
type Claim = (log: Log) => string | undefined;

/** Maximum number of findings kept per check. */
const findingsMax = 5;
const textLengthMax = 2_000;

/** The checks and findings of a run. Claims about the log are deferred until it is complete. */
export class Findings {
  readonly all: Finding[] = [];
  /** How often each guarantee was checked. */
  readonly counts: Partial<Record<Check, number>> = {};
  readonly #claims: (readonly [Check, Claim])[] = [];

  /** Counts checks and records any violation. */
  note(check: Check, wrong: string | undefined, count = 1): void {
    this.counts[check] = (this.counts[check] ?? 0) + count;
    if (wrong === undefined) return;
    if (this.all.filter((finding) => finding.check === check).length >= findingsMax) return;
    this.all.push({ check, text: wrong.slice(0, textLengthMax) });
  }

  claim(check: Check, claim: Claim): void {
    this.#claims.push([check, claim]);
  }

  /** Claims that the log matches what a client observed. */
  compare(check: Check, what: string, seen: string, due: (log: Log) => string): void {
    this.claim(check, (log) => {
      const expected = due(log);
      return seen === expected ? undefined : `${what}: got ${seen}; the log has ${expected}`;
    });
  }

  /** Verifies all claims against the log. */
  settle(log: Log): void {
    for (const [check, claim] of this.#claims.splice(0)) this.note(check, claim(log));
  }
}
