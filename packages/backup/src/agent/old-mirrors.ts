/** A mirror is reported once it is older than a failover of its origin would make it. */
const ageMsMax = 10_000;

/** Tells when an agent follows mirrors that lag, once for each time that one falls behind. */
export class OldMirrors {
  readonly #region: string;
  readonly #note: (text: string) => void;
  readonly #old = new Set<string>();

  constructor(region: string, note: (text: string) => void) {
    this.#note = note;
    this.#region = region;
  }

  /** Takes the ages of a bookmark, by origin. */
  take(ages: ReadonlyMap<string, number>): void {
    for (const [origin, ageMs] of ages) {
      if (ageMs <= ageMsMax) this.#old.delete(origin);
      else if (!this.#old.has(origin)) {
        this.#old.add(origin);
        const cause = `its mirror in ${this.#region} may be over ${ageMsMax / 1_000} s old`;
        this.#note(
          `the backup may lack the latest writes of ${origin}: ${cause}; see \`meridian status\``,
        );
      }
    }
  }
}
