import { nameOf } from "@meridian/zones";
import type { Position } from "../../causality/position.ts";
import { parentOf } from "./subtree-table.ts";

interface Page {
  /** The last name on the page, or undefined for the last page. */
  readonly upTo: string | undefined;
  readonly position: Position;
}

/**
 * The position at which each part of a subtree was read. Events up to that position are already
 * included. Applying them again would move the copy back in time.
 */
export class SubtreeCoverage {
  readonly #pages = new Map<string, Page[]>();
  /** The nodes that were read on their own: the subtree's root, and roots of zones. */
  readonly #roots = new Map<string, Position>();
  readonly #rootPath: string;
  /** The latest position of each cluster at which anything was read. */
  readonly #latest = new Map<string, Position>();

  constructor(rootPath: string) {
    this.#rootPath = rootPath;
  }

  /** Records that a root was read. */
  noteRoot(position: Position, path: string = this.#rootPath): void {
    this.#roots.set(path, position);
    this.#note(position);
  }

  /** Records that a page of children was read. Pages arrive in ascending order. */
  notePage(path: string, upTo: string | undefined, position: Position): void {
    const pages = this.#pages.get(path);
    if (pages === undefined) this.#pages.set(path, [{ upTo, position }]);
    else pages.push({ upTo, position });
    this.#note(position);
  }

  /** Whether the copy already includes a change to a node. */
  covers(path: string, position: Position): boolean {
    return lies(position, this.#asOf(path));
  }

  /** Whether the node's Stat already counts a change to its children. */
  coversStat(path: string, position: Position): boolean {
    return lies(position, this.#pages.get(path)?.at(-1)?.position ?? this.#asOf(path));
  }

  /** Discards the positions that the event stream has passed. Returns true if none remain. */
  passed(position: Position): boolean {
    const latest = this.#latest.get(position.cluster);
    if (latest !== undefined && !lies(position, latest)) this.#latest.delete(position.cluster);
    return this.#latest.size === 0;
  }

  /** Returns the position at which a node is known to have existed or not existed. */
  #asOf(path: string): Position | undefined {
    for (let at = path; at !== this.#rootPath; at = parentOf(at)) {
      if (this.#roots.has(at)) return this.#roots.get(at);
      const above = parentOf(at);
      if (above === "") return undefined;
      const pages = this.#pages.get(above);
      // If the parent was not listed, it either had no children or did not exist at the time.
      if (pages === undefined) continue;
      const name = nameOf(at);
      return pages.find(({ upTo }) => upTo === undefined || name <= upTo)?.position;
    }
    return this.#roots.get(this.#rootPath);
  }

  #note(position: Position): void {
    const known = this.#latest.get(position.cluster);
    if (known === undefined || known.index < position.index) {
      this.#latest.set(position.cluster, position);
    }
  }
}

/**
 * Whether a position is at or before another position in the same history. Snapshot parts have
 * index 0, which means that they have no position.
 */
function lies(position: Position, asOf: Position | undefined): boolean {
  if (asOf === undefined || position.cluster !== asOf.cluster || position.index === 0) return false;
  return position.incarnation === asOf.incarnation && position.index <= asOf.index;
}
