import type { NodeStore } from "../nodes/node-store.ts";
import { parseJson, utf8Text } from "@meridian/merge";

/**
 * Path of the node that lists, as JSON, the regions that were away for too long. It is in a strict
 * zone.
 */
export const absencesPath = "/meridian/away";

/**
 * A region that was away for so long that the others have dropped the tombstones it missed. It must
 * copy the eventual zones from another region before its own changes are accepted again.
 *
 * - `away`: the other regions do not wait for it, and ignore its changes.
 * - `returning`: it is resyncing. The others still ignore its changes, but retain tombstones for
 *   it.
 * - `back`: its changes are accepted starting at index `from` of its log. The others copy it
 *   again.
 */
export interface Absence {
  readonly region: string;
  readonly state: "away" | "returning" | "back";
  /**
   * Wall-clock time at which the region entered this state, in milliseconds since the Unix epoch.
   */
  readonly sinceMs: number;
  /** Index in the region's log up to which its writes had been replicated to other regions. */
  readonly taken: number;
  /** Wall-clock time up to which they had been replicated, or 0 if the list does not say. */
  readonly takenMs: number;
  readonly from: number;
  /** Regions that the returning region could not reach during its resync. */
  readonly missing: readonly string[];
}

const states: readonly unknown[] = ["away", "returning", "back"];

/** Parses the absence list. Invalid entries are skipped and have no effect. */
export function parseAbsences(text: string): readonly Absence[] {
  const list = parseJson(text);
  return Array.isArray(list) ? list.flatMap(absenceOf) : [];
}

function absenceOf(entry: unknown): readonly Absence[] {
  if (typeof entry !== "object" || entry === null) return [];
  const { region, state, sinceMs, taken, takenMs, from, missing } = entry as Record<
    string,
    unknown
  >;
  if (typeof region !== "string" || !states.includes(state)) return [];
  return [
    {
      region,
      state: state as Absence["state"],
      sinceMs: countOf(sinceMs),
      taken: countOf(taken),
      takenMs: countOf(takenMs),
      from: countOf(from),
      missing: Array.isArray(missing) ? missing.filter((name) => typeof name === "string") : [],
    },
  ];
}

function countOf(value: unknown): number {
  return typeof value === "number" && Number.isSafeInteger(value) && value > 0 ? value : 0;
}

/** The absence list, as stored in the tree. */
export class Absences {
  readonly #nodes: NodeStore;
  #list: readonly Absence[] = [];

  constructor(nodes: NodeStore) {
    this.#nodes = nodes;
  }

  get list(): readonly Absence[] {
    return this.#list;
  }

  /** Reloads the list after its node has changed. */
  read(): void {
    const node = this.#nodes.get(absencesPath);
    this.#list = node === undefined ? [] : parseAbsences(utf8Text(node.data));
  }

  get(region: string): Absence | undefined {
    return this.#list.find((absence) => absence.region === region);
  }

  /** Whether a region's changes are ignored up to `index` in its log. */
  excludes(region: string, index: number): boolean {
    const absence = this.get(region);
    return absence !== undefined && (absence.state !== "back" || index < absence.from);
  }
}
