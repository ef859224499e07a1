import { alarmText, type StoreHealth } from "@meridian/control/health";
import type { EventFacts, EventJournal } from "./event-journal.ts";

/** Maximum number of ongoing alarms. One cause may hit all stores, and would fill the journal. */
const ongoingMax = 50;

/** Records each alarm of a store for as long as it lasts. */
export class StoreAlarmWatch {
  readonly #journal: EventJournal;
  #ongoing: ReadonlySet<string> = new Set();

  constructor(journal: EventJournal) {
    this.#journal = journal;
  }

  look(stores: readonly Pick<StoreHealth, "name" | "alarms">[]): void {
    const all = stores.flatMap(({ name, alarms }) =>
      alarms.map((alarm): EventFacts => {
        const { kind, level } = alarm;
        const key = `store/${name}/alarm/${kind}/${level}/`;
        return { key, kind: "alarm", level, text: alarmText(alarm) };
      }),
    );
    // An event ends only with its alarm, so a new one waits for a free place.
    const lasting = all.filter(({ key }) => this.#ongoing.has(key));
    const fresh = all
      .filter(({ key }) => !this.#ongoing.has(key))
      .toSorted((a, b) => Number(b.level === "bad") - Number(a.level === "bad"));
    const events = [...lasting, ...fresh].slice(0, ongoingMax);
    const keys = new Set(events.map(({ key }) => key));
    for (const key of this.#ongoing) if (!keys.has(key)) this.#journal.end(key);
    for (const event of events) this.#journal.begin(event);
    this.#ongoing = keys;
  }
}
