import type { Entry } from "@meridian/consensus";
import type { TracedChange, Traces, TraceSpan } from "@meridian/serving";
import type { TracedEntry } from "@meridian/transport";
import type { Applied, Command, Tree } from "@meridian/tree";

/**
 * Maximum number of applied entries whose trace context is retained, for change streams that send
 * them shortly afterwards.
 */
const appliedMax = 1_000;
/** Maximum number of traced entries in flight. Further entries are not traced. */
const openMax = 1_000;

/** The spans of an entry in flight. */
interface Open {
  readonly entry: TracedEntry;
  append: TraceSpan | undefined;
  quorum: TraceSpan | undefined;
  /** The span for changes from another cluster, which lasts until they are applied. */
  readonly arrival: TraceSpan | undefined;
}

/**
 * Traces writes through the log. The log stores no trace data, so the leader announces which
 * entries belong to a trace, and every member retains that information for a short time.
 */
export class TracedEntries {
  readonly #traces: Traces;
  readonly #spread: (entries: readonly TracedEntry[]) => void;
  #open: Open[] = [];
  #applied: TracedEntry[] = [];
  /** The spans of forwards that the leader has not acknowledged, by forward number. */
  readonly #forwards = new Map<number, readonly TraceSpan[]>();

  /** `spread` notifies the other members. */
  constructor(traces: Traces, spread: (entries: readonly TracedEntry[]) => void) {
    this.#traces = traces;
    this.#spread = spread;
  }

  /** Records that this member has forwarded writes to the leader. */
  forwarded(number: number, traceparents: readonly string[] = []): void {
    const recorded = traceparents.filter((traceparent) => traceparent !== "");
    if (recorded.length === 0 || this.#forwards.size >= openMax) return;
    this.#forwards.set(
      number,
      recorded.map((traceparent) => this.#traces.step("forward", traceparent)),
    );
  }

  /** Records that the leader has responded to all forwards up to `number`. */
  answered(number: number, code?: string): void {
    if (this.#forwards.size === 0) return;
    for (const [sent, spans] of this.#forwards) {
      if (sent > number) continue;
      for (const span of spans) span.end(code);
      this.#forwards.delete(sent);
    }
  }

  /** On the leader: records appended commands. `first` is the index of the first one. */
  proposed(first: number, traceparents: readonly string[] = []): void {
    const entries: TracedEntry[] = [];
    for (const [place, traceparent] of traceparents.entries()) {
      if (traceparent === "" || this.#open.length >= openMax) continue;
      const entry = { index: first + place, traceparent, arrived: false };
      entries.push(entry);
      this.#open.push({
        entry,
        append: this.#traces.step("append", traceparent, entry.index),
        quorum: this.#traces.step("quorum", traceparent, entry.index),
        arrival: undefined,
      });
    }
    if (entries.length > 0) this.#spread(entries);
  }

  /** On the leader: records changes from another cluster that one entry replicates. */
  arrived(index: number, changes: readonly Pick<TracedChange, "traceparent">[]): void {
    const entries: TracedEntry[] = [];
    for (const { traceparent: origin } of changes) {
      if (this.#open.length >= openMax) break;
      const arrival = this.#traces.step("arrive", origin, index);
      const entry = { index, traceparent: arrival.traceparent, arrived: true };
      entries.push(entry);
      this.#open.push({ entry, append: undefined, quorum: undefined, arrival });
    }
    if (entries.length > 0) this.#spread(entries);
  }

  /** Records the traced entries that the leader announces. */
  hear(entries: readonly TracedEntry[], appliedIndex: number): void {
    for (const entry of entries) {
      if (entry.index <= appliedIndex) this.#remember(entry);
      else if (this.#open.length < openMax) {
        const { index, traceparent, arrived } = entry;
        const append = arrived ? undefined : this.#traces.step("append", traceparent, index);
        this.#open.push({ entry, append, quorum: undefined, arrival: undefined });
      }
    }
  }

  /** Records that the log is durable on this member up to an index. */
  stored(index: number): void {
    for (const open of this.#open) {
      if (open.entry.index > index) continue;
      open.append?.end();
      open.append = undefined;
    }
  }

  /** Records that a quorum has the log up to an index. */
  committed(index: number): void {
    for (const open of this.#open) {
      if (open.entry.index > index) continue;
      open.quorum?.end();
      // Only the leader waits for the quorum, and only the leader records an apply span.
      open.quorum = undefined;
    }
  }

  /** Applies an entry's command to the tree. */
  apply({ index, term }: Entry, isLeader: boolean, tree: Tree, command: Command): Applied {
    if (this.#open.length === 0) return tree.apply(index, term, command);
    const found = this.#open.filter(({ entry }) => entry.index === index);
    if (found.length === 0) return tree.apply(index, term, command);
    const spans = found
      .filter(({ entry }) => isLeader && !entry.arrived)
      .map(({ entry }) => this.#traces.step("apply", entry.traceparent, index));
    const result = tree.apply(index, term, command);
    for (const span of spans) span.end();
    for (const { entry, append, arrival } of found) {
      // The other members may have committed the entry before it reached this member's disk.
      append?.end();
      arrival?.end();
      this.#remember(entry);
    }
    this.#open = this.#open.filter(({ entry }) => entry.index > index);
    return result;
  }

  /** Called when the term changes, since uncommitted entries may be replaced. */
  restart(): void {
    this.answered(Infinity, "NOT_LEADER");
    for (const { append, quorum, arrival } of this.#open) {
      for (const span of [append, quorum, arrival]) span?.end("NOT_LEADER");
    }
    this.#open = [];
  }

  /**
   * Returns the applied entries after `from`. With `ownOnly`, returns only those that originated in
   * this cluster.
   */
  since(from: number, ownOnly: boolean): readonly TracedChange[] {
    if (this.#applied.length === 0) return [];
    return this.#applied.filter(({ index, arrived }) => index > from && !(ownOnly && arrived));
  }

  #remember(entry: TracedEntry): void {
    this.#applied.push(entry);
    if (this.#applied.length > 2 * appliedMax) this.#applied = this.#applied.slice(-appliedMax);
  }
}
