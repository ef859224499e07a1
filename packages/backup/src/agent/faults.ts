/** What can fail, the most urgent first. */
const kinds = ["backup", "silence", "listing", "renewal", "retention"] as const;
type Kind = (typeof kinds)[number];

/** What is wrong with one part's backup now. */
export class Faults {
  readonly #note: (text: string) => void;
  readonly #texts = new Map<Kind, string>();

  constructor(note: (text: string) => void) {
    this.#note = note;
  }

  /** The most urgent fault, or "" if there is none. */
  get worst(): string {
    return kinds.map((kind) => this.#texts.get(kind)).find(Boolean) ?? "";
  }

  /** Records a fault, and tells the operator unless it goes on unchanged. */
  raise(kind: Kind, text: string, sequel: string = ""): void {
    if (this.#texts.get(kind) !== text) this.#note(text + sequel);
    this.keep(kind, text);
  }

  /** Records a fault without a note, for a caller that writes its own. */
  keep(kind: Kind, text: string): void {
    this.#texts.set(kind, text);
  }

  /** Returns whether there was such a fault. */
  clear(kind: Kind): boolean {
    return this.#texts.delete(kind);
  }
}
