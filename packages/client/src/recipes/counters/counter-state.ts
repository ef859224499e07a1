import { parseCounter } from "@meridian/merge";
import { MeridianError } from "@meridian/wire";

/** A record of one client's last write. */
interface Mark {
  readonly operation: number;
  /** Version of the node after this write. */
  readonly version: number;
}

/** Maximum number of clients whose last write is stored. */
const marksMax = 64;

/**
 * The count in a counter's znode, from the result of a read or from a watch's event. It is 0 for a
 * znode without data. In an eventual zone without the policy `counter`, each region counts in a
 * child of the counter's path, and the counter's value is the sum of their counts.
 * @throws {MeridianError} BAD_ARGUMENTS if the znode does not contain a counter.
 */
export function countOf(znode: {
  readonly path: string;
  readonly text?: string | undefined;
}): number {
  return CounterState.decode(znode.path, znode.text ?? "").value;
}

/**
 * The content of a counter's node: the value, and the last write of each recent client. A write
 * whose response was lost can be looked up here. In the text format, the first line is the value,
 * which people and other programs may read and write. Each further line describes one client.
 */
export class CounterState {
  readonly value: number;
  readonly #marks: ReadonlyMap<string, Mark>;

  constructor(value: number, marks: ReadonlyMap<string, Mark> = new Map()) {
    this.value = value;
    this.#marks = marks;
  }

  /**
   * Parses the text of a counter node.
   * @throws {MeridianError} BAD_ARGUMENTS for text that is not a counter.
   */
  static decode(path: string, text: string): CounterState {
    const parsed = parseCounter(text);
    if (parsed === undefined) {
      throw new MeridianError("BAD_ARGUMENTS", `${path} does not contain a counter`);
    }
    const marks = parsed.marks.map((line) => {
      const [writer = "", operation, version] = line.split(" ");
      return [writer, { operation: Number(operation), version: Number(version) }] as const;
    });
    return new CounterState(parsed.value, new Map(marks));
  }

  encode(): string {
    const lines = [...this.#marks].map(([writer, { operation, version }]) => {
      return `${writer} ${operation} ${version}`;
    });
    return [this.value, ...lines].join("\n");
  }

  /**
   * Returns the state after a write that produces this version, dropping the oldest mark if
   * necessary.
   */
  after(value: number, writer: string, operation: number, version: number): CounterState {
    const marks = new Map(this.#marks);
    marks.delete(writer);
    marks.set(writer, { operation, version });
    const [oldest = ""] = marks.keys();
    if (marks.size > marksMax) marks.delete(oldest);
    return new CounterState(value, marks);
  }

  /** The version that a write has produced, if its mark is here. */
  versionOf(writer: string, operation: number): number | undefined {
    const mark = this.#marks.get(writer);
    return mark?.operation === operation ? mark.version : undefined;
  }

  /**
   * Whether a write would have left its mark here, had it produced `version`. Newer marks push the
   * oldest out, and a plain write may drop them all. So a mark must remain that is no newer.
   */
  wouldShow(version: number): boolean {
    const [oldest] = this.#marks.values();
    return oldest !== undefined && oldest.version <= version;
  }
}
