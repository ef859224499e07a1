import type { Liveness } from "@meridian/transport";

/**
 * The regions that this process avoids with its writes to eventual zones. A region is lost only
 * while another one has a leader, so a client whose own network stalls stays where it is.
 */
export class LostRegions {
  readonly #view: Liveness;
  /**
   * Each with its members' reports at the time of the loss. Only later ones can show its return.
   */
  readonly #lost = new Map<string, readonly unknown[]>();
  /** The regions in doubt, each with those that could replace it. */
  readonly #spares = new Map<string, readonly string[]>();
  /** The regions whose latest doubt has not yet spread to their spares. It spreads only once. */
  readonly #fresh = new Set<string>();
  readonly #listeners = new Set<() => void>();

  constructor(view: Liveness) {
    this.#view = view;
  }

  /** Whether any region is lost. */
  get hasLost(): boolean {
    return this.#lost.size > 0;
  }

  /** Whether a region is lost. If it is, the view finds out whether it has returned. */
  isLost(region: string): boolean {
    if (this.#lost.has(region)) this.#follow(region, []);
    return this.#lost.has(region);
  }

  /** Finds out whether a region is lost, provided that one of `spares` could replace it. */
  doubt(region: string, spares: readonly string[]): void {
    if (spares.length > 0) this.#follow(region, spares);
  }

  /** Treats a region as lost until a member reports a leader anew. */
  lose(region: string): void {
    this.#lost.set(
      region,
      this.#view.contactsOf(region).map(({ report }) => report),
    );
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` whenever a region is lost, until the returned function is called. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #follow(region: string, spares: readonly string[]): void {
    this.#view.doubt(region);
    const known = this.#spares.get(region);
    this.#spares.set(region, spares);
    this.#fresh.add(region);
    if (known !== undefined) return;
    const stop = this.#view.listen(() => {
      if (this.#view.isProbed(region)) return this.#judge(region);
      this.#spares.delete(region);
      stop();
    });
  }

  #judge(region: string): void {
    const view = this.#view;
    const before = this.#lost.get(region);
    const spares = this.#spares.get(region) ?? [];
    const ways = view.contactsOf(region);
    if (ways.some(({ isFit, report }) => isFit && !before?.includes(report)))
      return void this.#lost.delete(region);
    if (before !== undefined || !ways.some((it) => it.isUnfit || it.isSilent("overdue"))) return;
    if (this.#fresh.delete(region)) for (const spare of spares) view.doubt(spare);
    const hasSpare = spares.some((spare) => view.standingOf(spare) === "led");
    if (hasSpare && view.isOutOfReach(region)) this.lose(region);
  }
}
