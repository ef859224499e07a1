import { Findings } from "../scenario.ts";

/** The rules that a run can break. The report lists the seeds of each. */
export type Breach =
  | "two holders"
  | "holder without its key"
  | "waiter stays in the queue"
  | "waiter loses its place"
  | "lease ends early"
  | "renewal after revocation"
  | "write applied twice or after a refusal"
  | "write sent after its caller left"
  | "wrong answer"
  | "read goes backwards"
  | "leader behind a write"
  | "call fails"
  | "call hangs"
  | "session ends"
  | "crash";

/** Records a breach. The run goes on, so that one breach does not hide another. */
export type Report = (breach: Breach, text: string) => void;

/** The first breach of each kind in a run. */
export class Verdict<Kind extends string = Breach> {
  readonly #texts = new Map<Kind, string>();

  add(breach: Kind, text: string): void {
    if (!this.#texts.has(breach)) this.#texts.set(breach, text);
  }

  /** @throws {Findings} if a rule has been broken. */
  pronounce(): void {
    if (this.#texts.size === 0) return;
    throw new Findings([...this.#texts].map(([kind, text]) => ({ kind, text })));
  }
}
