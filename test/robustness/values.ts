import { createHash } from "node:crypto";

import type { Random } from "../linearizability/support/random.ts";

/** Longer texts are compared by their hashes. */
const plainLengthMax = 400;
const largeBytes = [70_000, 70_000, 200_000, 900_000];

/** Makes values that no other write of the run has. */
export class Values {
  #count = 0;

  /** A small value or, one time in a hundred, a large one. */
  next(random: Random): string {
    const small = this.small();
    return random.chance(0.01) ? small.padEnd(random.pick(largeBytes), small) : small;
  }

  small(): string {
    this.#count += 1;
    return `v${this.#count};`;
  }
}

/** A text that is short enough to keep and to print. Different texts stay different. */
export function brief(text: string): string {
  if (text.length <= plainLengthMax) return text;
  const hash = createHash("sha1").update(text).digest("hex").slice(0, 12);
  return `${text.slice(0, 24)}…(${text.length} bytes, ${hash})`;
}
