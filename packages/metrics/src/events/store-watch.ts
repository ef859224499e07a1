import type { EventFacts, EventJournal } from "./event-journal.ts";

/** A store's record and its zone, as far as its events depend on them. */
export interface SeenStore {
  readonly id: string;
  readonly name: string;
  readonly protocol: string;
  readonly port: number;
  readonly state: string;
  readonly restored?: { readonly id: string } | undefined;
  /** Why its creation was undone. */
  readonly fault?: string | undefined;
  readonly home: string;
  /** The move that brought it to `home`. */
  readonly moved?: { readonly from: string; readonly since: number } | undefined;
}

/** A step in a store's life. No other step has its key, so that late reports of it are merged. */
type Step = Omit<EventFacts, "kind">;

/** Records that stores are created, restored, moved, removed and deleted. */
export class StoreWatch {
  readonly #journal: EventJournal;
  /** The keys of the steps that the last table showed. */
  #known: ReadonlySet<string> | undefined;

  constructor(journal: EventJournal) {
    this.#journal = journal;
  }

  /** Takes the whole table of stores. What the first one shows has happened before. */
  look(stores: readonly SeenStore[]): void {
    const known = this.#known;
    const lives = stores.map(stepsOf);
    this.#known = new Set(lives.flat().map(({ key }) => key));
    if (known === undefined) return;
    for (const steps of lives) {
      const fresh = steps.filter(({ key }) => !known.has(key));
      // A new store may inherit a restore or a move from the earlier data at its root.
      const own = fresh[0] === steps[0] ? fresh.slice(0, 1) : fresh;
      for (const step of own) this.#journal.add({ ...step, kind: "store" });
    }
  }
}

/** The steps that a record shows, starting with the one that led to its state. */
function stepsOf(store: SeenStore): readonly Step[] {
  const { id, name, protocol, port, state, restored, fault, home, moved } = store;
  const step = (what: string, text: string): Step => {
    return { key: `store/${name}/${what}/${id}`, text: `store ${name} ${text}` };
  };
  if (state === "creating" || state === "deleting") return [];
  // An undone creation leaves the removed store that it would have revived, or no port.
  if (fault !== undefined && (state === "removed" || port === 0)) {
    return [{ ...step("undone", "could not be created"), level: "warning", cause: fault }];
  }
  if (state === "removed") return [step("removed", "was removed, and its data is kept")];
  // A store that changes its port leaves a deleted record, which only reserves the old one.
  if (id === `port ${port}`) return [];
  if (state === "deleted") return [step("deleted", "was deleted")];
  return [
    step("created", `was created in ${home}: ${protocol} on port ${port}`),
    ...(restored ? [step(`restored/${restored.id}`, "was restored")] : []),
    ...(moved ? [step(`moved/${home}/${moved.since}`, `moved from ${moved.from} to ${home}`)] : []),
  ];
}
