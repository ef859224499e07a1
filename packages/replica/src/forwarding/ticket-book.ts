import { type Clock, type Fate, ticketBase } from "@meridian/serving";
import type { Applied, Command } from "@meridian/tree";
import type { IWriteTicket } from "@meridian/wire";

/** Bounds of the results that are kept. A sender asks within seconds of a failover. */
const kept = { ms: 15_000, bytes: 16 * 1024 * 1024, changeBytes: 512 };
/** Bounds of the questions that wait. If no later term comes, only a connection has broken. */
const waiting = { ms: 3_000, countMax: 65_536 };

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
  readonly #results = new Map<number, { applied: Applied; atMs: number; bytes: number }>();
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
    this.#bytes += bytes - (this.#results.get(sequence)?.bytes ?? 0);
    this.#results.set(sequence, { applied, atMs: this.#clock.nowMs(), bytes });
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
    if (this.#results.has(number)) return "applied";
    if (incarnation !== this.#incarnation || index < this.#forgottenIndex) return "unknown";
    return this.#appliedTerm > term ? "lost" : undefined;
  }

  #forgetOld(): void {
    for (const [number, { applied, atMs, bytes }] of this.#results) {
      if (this.#bytes <= kept.bytes * 0.9 && this.#clock.nowMs() - atMs < kept.ms) return;
      this.#results.delete(number);
      this.#bytes -= bytes;
      this.skipped(applied.index);
    }
  }
}
