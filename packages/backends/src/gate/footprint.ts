import { parentOf } from "@meridian/tree";
import type { Offer } from "./offer.ts";

/** The parts of the tree that must not change while a backend is deciding a set of offers. */
export class Footprint {
  readonly #paths = new Set<string>();
  readonly #ancestors = new Set<string>();
  readonly #sessions = new Set<number>();

  constructor(offers: readonly Offer[]) {
    for (const { command, session, paths, ranges } of offers) {
      const { operation } = command;
      const steps = operation.kind === "values" ? operation.operations : undefined;
      if (steps?.every(({ kind }) => kind === "expect") === true) continue;
      this.#sessions.add(session);
      for (const step of steps ?? []) if (step.kind === "put") this.#sessions.add(step.owner ?? 0);
      for (const path of [...paths, ...ranges]) this.#add(path);
    }
    this.#sessions.delete(0);
  }

  /** Whether a session issued one of the offers, or will own a node as a result of one. */
  hasSession(session: number): boolean {
    return this.#sessions.has(session);
  }

  /** Whether a path equals, or is an ancestor or descendant of, a path that the offers touch. */
  meets(path: string): boolean {
    if (this.#ancestors.has(path)) return true;
    for (let at = path; at !== "/"; at = parentOf(at)) if (this.#paths.has(at)) return true;
    return false;
  }

  #add(path: string): void {
    this.#paths.add(path);
    for (let at = parentOf(path); !this.#ancestors.has(at); at = parentOf(at)) {
      this.#ancestors.add(at);
    }
  }
}
