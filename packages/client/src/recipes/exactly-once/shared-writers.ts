import { CounterWriter } from "../counters/counter-writer.ts";
import type { RenewingContext, RenewingSessions } from "../recipe-context.ts";
import { PathTurns } from "../waiting/path-turns.ts";
import { ExactlyOnceWriter } from "./exactly-once-writer.ts";

/** The context of a recipe that writes exactly once. */
export interface WriterContext extends RenewingContext {
  readonly writers: SharedWriters;
}

/** Maximum number of writers of each kind. */
const writersMax = 1_000;
const writerBytes = 8;

/** A writer that can be dropped while it is unused. */
interface Entry {
  readonly isIdle: boolean;
  dropRecord?(): void;
}

/**
 * A client's writers, which outlive individual recipe objects. All of a client's writes to one path
 * share a writer and are therefore ordered.
 */
export class SharedWriters {
  /** Orders the updates of a set or a map, each of which reads before it writes. */
  readonly edits: PathTurns = new PathTurns();
  readonly #renewing: RenewingSessions;
  readonly #counters = new Map<string, CounterWriter>();
  readonly #writers = new Map<string, ExactlyOnceWriter>();
  #mark = "";

  constructor(renewing: RenewingSessions) {
    this.#renewing = renewing;
  }

  /** Returns the writer for a counter's node. */
  counter(path: string): CounterWriter {
    return remembered(this.#counters, path, () => {
      return new CounterWriter(this.#renewing, path, this.#ownMark());
    });
  }

  /** The writer that keeps its records below a path. */
  exactlyOnce(folder: string): ExactlyOnceWriter {
    return remembered(this.#writers, folder, () => new ExactlyOnceWriter(this.#renewing, folder));
  }

  /** The paths of the writers' records. */
  get records(): readonly string[] {
    return [...this.#writers.values()].map(({ record }) => record).filter((path) => path !== "");
  }

  #ownMark(): string {
    if (this.#mark === "") {
      const { runtime } = this.#renewing.context;
      this.#mark = Buffer.from(runtime.randomBytes(writerBytes)).toString("hex");
    }
    return this.#mark;
  }
}

function remembered<T extends Entry>(entries: Map<string, T>, key: string, make: () => T): T {
  const known = entries.get(key);
  if (known !== undefined) return known;
  if (entries.size >= writersMax) {
    for (const [each, entry] of entries)
      if (entry.isIdle && entries.delete(each)) entry.dropRecord?.();
  }
  const entry = make();
  entries.set(key, entry);
  return entry;
}
