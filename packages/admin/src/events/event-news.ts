import type { FleetEvent } from "./merge-events.ts";

/** Picks from each poll of the events those that have started or ended since the last one. */
export class EventNews {
  /** The end of each event in the last poll, by id. */
  #told = new Map<string, number | undefined>();

  /** Takes a whole poll, and returns its news. */
  in(events: readonly FleetEvent[]): readonly FleetEvent[] {
    const told = this.#told;
    this.#told = new Map(events.map(({ id, toMs }) => [id, toMs]));
    return events.filter(({ id, toMs }) => !told.has(id) || told.get(id) !== toMs);
  }
}
