import type { EventJournal } from "./event-journal.ts";

/** The current term and leader, as seen by one member. */
export interface Leadership {
  readonly term: number;
  readonly leader: string | undefined;
}

/** Options for `ElectionWatch`. */
export interface ElectionWatchOptions {
  readonly journal: EventJournal;
  readonly node: string;
  readonly cluster: string;
  readonly regionOf: (node: string) => string;
  readonly wallMs: () => number;
  /** Time since this member last heard from a leader. */
  readonly silenceMs: () => number;
}

/** Time without a leader after which the election event is opened without waiting for a winner. */
const toldAfterMs = 3_000;
/** A shorter silence is only the time between two exchanges with a working leader. */
const silenceMsMin = 1_000;

/**
 * Records each election: the old leader, the new one and the gap between them. The gap begins when
 * the old leader fell silent, an election timeout before a member gives it up. Events are keyed by
 * the term that ended, so all members use the same key.
 */
export class ElectionWatch {
  readonly #options: ElectionWatchOptions;
  #known: { readonly term: number; readonly leader: string } | undefined;
  #lostAtMs: number | undefined;
  /** When the leader that was lost at `#lostAtMs` had last been heard. */
  #heardAtMs: number | undefined;
  /** The cause of a pending leadership change that an operator requested. */
  #cause = "";

  constructor(options: ElectionWatchOptions) {
    this.#options = options;
  }

  /** Sets the cause to record for the next election. */
  expect(cause: string): void {
    this.#cause = cause;
  }

  /** Checks for a leadership change. Call it on every change, and periodically. */
  look({ term, leader }: Leadership): void {
    const { journal, node, cluster, wallMs } = this.#options;
    const nowMs = Math.floor(wallMs());
    const known = this.#known;
    if (leader === undefined) {
      if (known === undefined) return;
      this.#lostAtMs ??= nowMs;
      this.#heardAtMs ??= this.#silentSinceMs(nowMs);
      if (nowMs - this.#lostAtMs < toldAfterMs) return;
      const text = `${node} has no contact with a leader of ${cluster}`;
      const region = this.#options.regionOf(known.leader);
      const facts = { key: this.#key(known.term), kind: "election", level: "bad", text, region };
      journal.begin({ ...facts, fromMs: this.#heardAtMs });
      return;
    }
    if (known?.term === term && known.leader === leader) return this.#found(known);
    // A starting member may learn of an old election, so it records only elections that it won.
    if (known !== undefined || leader === node) this.#elected(term, leader, nowMs);
    this.#known = { term, leader };
    this.#lostAtMs = undefined;
    this.#heardAtMs = undefined;
    this.#cause = "";
  }

  /** Ends the event when contact with the same leader is restored. */
  #found({ term, leader }: { readonly term: number; readonly leader: string }): void {
    if (this.#lostAtMs === undefined) return;
    const { journal, node } = this.#options;
    const text = `${node} lost contact with ${leader}, the leader of ${this.#options.cluster}`;
    journal.end(this.#key(term), { text, kind: "node", level: "warning" });
    this.#lostAtMs = undefined;
    this.#heardAtMs = undefined;
  }

  #elected(term: number, leader: string, nowMs: number): void {
    const { journal, cluster, regionOf } = this.#options;
    const before = this.#known;
    const key = this.#key(before?.term ?? 0);
    const region = regionOf(leader);
    const isElsewhere = before !== undefined && regionOf(before.leader) !== region;
    const after = before === undefined || before.leader === leader ? "" : ` after ${before.leader}`;
    const text = `${leader} in ${region} became the leader of ${cluster}${after}, term ${term}`;
    const cause = before === undefined ? "the cluster started" : this.#cause;
    const facts = { text, cause, region, level: isElsewhere ? "warning" : "info" };
    const kind = isElsewhere ? "failover" : "election";
    if (journal.open(key).length > 0) return journal.end(key, { ...facts, kind });
    const fromMs = this.#heardAtMs ?? (before === undefined ? nowMs : this.#silentSinceMs(nowMs));
    journal.add({ key, kind, ...facts, fromMs, toMs: nowMs });
  }

  #silentSinceMs(nowMs: number): number {
    const silenceMs = Math.floor(this.#options.silenceMs());
    return silenceMs < silenceMsMin ? nowMs : nowMs - silenceMs;
  }

  #key(term: number): string {
    return `election/${this.#options.cluster}/${term}/`;
  }
}
