import { isOnce } from "@meridian/serving";
import type { Encodable, IPosition, IRequest, IWatch, IWatchEvents } from "@meridian/wire";

/** The events that may wait while watches move. With more, the client has to connect again. */
const missedMax = 10_000;

/**
 * The watches that a session has at the region's mirror, so that they can go on at the home.
 *
 * The home replays what they have missed one watch after another. ZooKeeper's clients rely on the
 * order of events across watches, so these wait here until all watches are live, and are sorted.
 */
export class MirrorWatches {
  readonly #byId = new Map<number, Encodable<IWatch>>();
  readonly #missed: IWatchEvents[] = [];

  /** Records the watch that a request has set, if it has one. */
  add({ id = 0, thenWatch, watch = thenWatch }: Encodable<IRequest>): void {
    if (watch !== undefined) this.#byId.set(id, watch);
  }

  remove(id: number): void {
    this.#byId.delete(id);
  }

  /** Forgets the watches that have ended with these events of the mirror. */
  note(told: readonly IWatchEvents[]): void {
    for (const { watch: id, events } of told)
      if (events.length > 0 && isOnce(this.#byId.get(id)?.kind ?? 0)) this.#byId.delete(id);
  }

  /** Forgets all watches, and returns the requests that resume them after a position. */
  resumptions(position: IPosition): readonly Encodable<IRequest>[] {
    const from = [position];
    const requests = [...this.#byId].map(([id, watch]) => {
      return { id, watch: { ...watch, from }, after: from };
    });
    this.#byId.clear();
    return requests;
  }

  /** Keeps events of the home. Returns false if a watch has failed, or they are too many. */
  keep(told: readonly IWatchEvents[]): boolean {
    for (const one of told)
      for (const event of one.events) this.#missed.push({ ...one, events: [event] });
    return this.#missed.length <= missedMax && told.every(({ error }) => error === undefined);
  }

  /** Returns the kept events in the order of the home's log. */
  takeMissed(): readonly IWatchEvents[] {
    return this.#missed.splice(0).sort((a, b) => indexOf(a) - indexOf(b));
  }
}

function indexOf({ events }: IWatchEvents): number {
  return events[0]?.position?.index ?? 0;
}
