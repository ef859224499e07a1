import { type Clock, type Fate, ticketBase } from "@meridian/serving";
import type { Applied, Command } from "@meridian/tree";
import type { IWriteTicket } from "@meridian/wire";

/** Bounds of the results that are kept. A sender asks within seconds of a failover. */
const kept = { ms: 15_000, bytes: 16 * 1024 * 1024, changeBytes: 512 };
/** Results of this size have half of the bytes, so that they cannot push out the others. */
const largeBytes = 4 * 1024;
/** Bounds of the questions that wait. A follower learns of a loss only from a later term. */
const waiting = { ms: 3_000, countMax: 65_536 };

/** A write that was applied. Without `applied`, only that is still known. */
interface Kept {
  applied: Applied | undefined;
  bytes: number;
  readonly index: number;
  readonly atMs: number;
}

/**
 * Remembers the recent writes with a ticket, so that any member can answer for a lost one.
 *
 * Suppose a door in apac sends a put to east, with a ticket for term 7, and east is lost. The door
 * asks europe. If europe has applied the put, it builds the response. If it has applied an entry of
 * term 8, and has seen every entry since the ticket's index without meeting the put, the put is
 * lost.
 *
 * If the door had sent the put to europe, and europe were lost, no later term would come. So the
 * door asks east, which voids the ticket. The put is lost if it is not among the entries that
 * east's log held at that moment.
 */
export class TicketBook {
  readonly #clock: Clock;
  readonly #incarnation: number;
  readonly #results = new Map<number, Kept>();
  /** The large ones among them, oldest first, and their size. */
  readonly #large = new Set<Kept>();
  #largeBytes = 0;
  readonly #questions = new Set<() => void>();
  #bytes = 0;
  /** Writes up to this index may have been applied without being remembered. */
  #forgottenIndex: number;
  #appliedTerm = 0;
  #appliedIndex: number;
  /** The lowest index that would answer a waiting question. */
  #awaitedIndex = Infinity;

  constructor(
    options: { readonly clock: Clock; readonly incarnation: number; readonly witness: boolean },
    index: number,
  ) {
    this.#clock = options.clock;
    this.#incarnation = options.incarnation;
    this.#appliedIndex = index;
    // A witness reads no commands.
    this.#forgottenIndex = options.witness ? Infinity : index;
  }

  /** Records an applied command. One that has failed had no effect, and so may be sent again. */
  applied({ session, sequence }: Command, applied: Applied, commandBytes: number): void {
    if (sequence <= ticketBase || session !== 0 || applied.result.kind === "failed") return;
    let bytes = commandBytes + kept.changeBytes;
    for (const { changes } of applied.transactions) bytes += changes.length * kept.changeBytes;
    const result = { applied, index: applied.index, atMs: this.#clock.nowMs(), bytes };
    this.#forget(sequence);
    this.#results.set(sequence, result);
    this.#bytes += bytes;
    if (bytes >= largeBytes) this.#addLarge(result);
    if (this.#bytes > kept.bytes) this.#forgetOld();
  }

  /** Records the term and the index of the last applied entry. */
  reached(term: number, index: number): void {
    const isDue = term > this.#appliedTerm || index >= this.#awaitedIndex;
    this.#appliedTerm = term;
    this.#appliedIndex = index;
    if (isDue) this.sweep();
  }

  /** Records that a snapshot has taken the place of the entries up to `index`. */
  skipped(index: number): void {
    this.#forgottenIndex = Math.max(this.#forgottenIndex, index);
  }

  resultOf({ number }: IWriteTicket): Applied | undefined {
    return this.#results.get(number)?.applied;
  }

  /**
   * Waits until the log shows what became of a write. If the ticket is voided, `lastIndex` is the
   * last index at which its term can have the write.
   */
  fateOf(ticket: IWriteTicket, lastIndex: number = Infinity): Promise<Fate> {
    const untilMs =
      this.#clock.nowMs() + (this.#questions.size < waiting.countMax ? waiting.ms : 0);
    return new Promise((resolve) => {
      const look = (): void => {
        const fate = this.#fateNow(ticket, lastIndex);
        if (fate === undefined && this.#clock.nowMs() < untilMs) {
          this.#awaitedIndex = Math.min(this.#awaitedIndex, lastIndex);
          return;
        }
        this.#questions.delete(look);
        resolve(fate ?? "unknown");
      };
      this.#questions.add(look);
      look();
    });
  }

  /** Answers the questions that are due. Call this several times a second. */
  sweep(): void {
    this.#awaitedIndex = Infinity;
    for (const look of this.#questions) look();
    this.#forgetOld();
  }

  #fateNow(
    { number, incarnation, term, index }: IWriteTicket,
    lastIndex: number,
  ): Fate | undefined {
    const result = this.#results.get(number);
    if (result !== undefined) return result.applied ? "applied" : "unknown";
    if (incarnation !== this.#incarnation || index < this.#forgottenIndex) return "unknown";
    return this.#appliedTerm > term || this.#appliedIndex >= lastIndex ? "lost" : undefined;
  }

  #forgetOld(): void {
    for (const [number, { index, atMs }] of this.#results) {
      if (this.#bytes <= kept.bytes * 0.9 && this.#clock.nowMs() - atMs < kept.ms) return;
      this.#forget(number);
      this.skipped(index);
    }
  }

  #addLarge(result: Kept): void {
    this.#large.add(result);
    this.#largeBytes += result.bytes;
    for (const oldest of this.#large) {
      if (this.#largeBytes <= kept.bytes / 2) return;
      this.#large.delete(oldest);
      this.#largeBytes -= oldest.bytes;
      this.#bytes -= oldest.bytes - kept.changeBytes;
      oldest.applied = undefined;
      oldest.bytes = kept.changeBytes;
    }
  }

  #forget(number: number): void {
    const result = this.#results.get(number);
    if (result === undefined) return;
    this.#results.delete(number);
    this.#bytes -= result.bytes;
    if (this.#large.delete(result)) this.#largeBytes -= result.bytes;
  }
}
