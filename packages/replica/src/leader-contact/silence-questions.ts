import type { LivenessAnswer } from "@meridian/transport";

interface Question {
  readonly session: number;
  readonly askedAtMs: number;
  readonly deadlineAtMs: number;
  readonly done: (silenceMs: number | undefined) => void;
}

/** Maximum number of pending queries per member. */
const questionsMax = 50_000;

/** A follower's pending queries to the leader about how long a session has been silent. */
export class SilenceQuestions {
  #open: Question[] = [];
  /** Whether any query has not yet been sent in a report. */
  hasNew = false;

  /**
   * Adds a query. `done` receives undefined if no response arrives before the deadline, or if too
   * many queries are pending.
   */
  add(question: Question): void {
    if (this.#open.length >= questionsMax) return question.done(undefined);
    this.#open.push(question);
    this.hasNew = true;
  }

  /**
   * The sessions to ask about. Each report repeats the pending queries, since a report may be lost.
   */
  report(): readonly number[] {
    this.hasNew = false;
    return this.#open.map(({ session }) => session);
  }

  /** Handles the response to the report sent at a given time, in whole milliseconds. */
  answer(reportedAtMs: number, { silences = [] }: LivenessAnswer): void {
    if (this.#open.length === 0) return;
    const known = new Map(silences.map(({ session, ms }) => [session, ms]));
    this.#settle(({ session, askedAtMs }) => {
      if (askedAtMs < reportedAtMs) return known.get(session) ?? 0;
      return Math.floor(askedAtMs) === reportedAtMs ? known.get(session) : undefined;
    });
  }

  /**
   * Answers the queries for which `silenceOf` returns a number, and fails those that are overdue.
   */
  #settle(silenceOf: (question: Question) => number | undefined, nowMs = -Infinity): void {
    const questions = this.#open;
    this.#open = [];
    for (const question of questions) {
      const silenceMs = silenceOf(question);
      if (silenceMs !== undefined || question.deadlineAtMs <= nowMs) question.done(silenceMs);
      else this.#open.push(question);
    }
  }

  /** Fails overdue queries. A member that has become the leader answers the others itself. */
  sweep(nowMs: number, ownSilenceMs: (session: number) => number | undefined): void {
    if (this.#open.length > 0) this.#settle(({ session }) => ownSilenceMs(session), nowMs);
  }
}
