import type { Applied } from "@meridian/tree";
import type { ReplicaListener } from "./replica-options.ts";

/** The listeners of a replica, and what the current turn has to tell them. */
export class ReplicaListeners {
  /** All listeners, in the order in which they were added. */
  all: ReplicaListener[] = [];
  readonly #ofEntries: ReplicaListener[] = [];
  /** Whether the turn produced something that listeners may have to act on. */
  hasNews = false;
  /** Whether the turn did more than serve reads and writes; see `ReplicaListener.onStanding`. */
  isUnusual = false;

  add(listener: ReplicaListener): void {
    this.all.push(listener);
    if (listener.onApplied !== undefined) this.#ofEntries.push(listener);
  }

  /** Removes a listener without `onApplied`. A turn that is ending still calls it. */
  remove(listener: ReplicaListener): void {
    this.all = this.all.filter((other) => other !== listener);
  }

  /** Reports an applied entry. */
  applied(index: number, applied: Applied): void {
    for (const listener of this.#ofEntries) listener.onApplied?.(index, applied);
  }

  /** Ends the turn. */
  endTurn(): void {
    const { all, hasNews, isUnusual } = this;
    this.hasNews = false;
    this.isUnusual = false;
    if (isUnusual) for (const listener of all) listener.onStanding?.();
    if (isUnusual || hasNews) for (const listener of all) listener.onTurnEnd?.();
  }
}
