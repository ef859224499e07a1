import { type Clock, type Fate, ticketBase } from "@meridian/serving";
import type { Applied, Command } from "@meridian/tree";
import type { IWriteTicket } from "@meridian/wire";

/** Bounds of the results that are kept. A sender asks within seconds of a failover. */
const kept = { ms: 15_000, bytes: 16 * 1024 * 1024, changeBytes: 512 };
/** Results of this size have half of the bytes, so that they cannot push out the others. */
const largeBytes = 4 * 1024;
/** Bounds of the questions that wait. If no later term comes, only a connection has broken. */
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

  constructor(
    options: { readonly clock: Clock; readonly incarnation: number; readonly witness: boolean },
    index: number,
  ) {
    this.#clock = options.clock;
    this.#incarnation = options.incarnation;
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

  /** Records the term of the last applied entry. */
  reached(term: number): void {
    const isNew = term > this.#appliedTerm;
    this.#appliedTerm = term;
    if (isNew) this.sweep();
  }

  /** Records that a snapshot has taken the place of the entries up to `index`. */
  skipped(index: number): void {
    this.#forgottenIndex = Math.max(this.#forgottenIndex, index);
  }

  resultOf({ number }: IWriteTicket): Applied | undefined {
    return this.#results.get(number)?.applied;
  }

  /** Waits until the log shows what became of a write. */
  fateOf(ticket: IWriteTicket): Promise<Fate> {
    const untilMs =
      this.#clock.nowMs() + (this.#questions.size < waiting.countMax ? waiting.ms : 0);
    return new Promise((resolve) => {
      const look = (): void => {
        const fate = this.#fateNow(ticket);
        if (fate === undefined && this.#clock.nowMs() < untilMs) return;
        this.#questions.delete(look);
        resolve(fate ?? "unknown");
      };
      this.#questions.add(look);
      look();
    });
  }

  /** Answers the questions that are due. Call this several times a second. */
  sweep(): void {
    for (const look of this.#questions) look();
    this.#forgetOld();
  }

  #fateNow({ number, incarnation, term, index }: IWriteTicket): Fate | undefined {
    const result = this.#results.get(number);
    if (result !== undefined) return result.applied ? "applied" : "unknown";
    if (incarnation !== this.#incarnation || index < this.#forgottenIndex) return "unknown";
    return this.#appliedTerm > term ? "lost" : undefined;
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
