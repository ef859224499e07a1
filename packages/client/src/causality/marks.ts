import type { ZonePolicy } from "@meridian/zones";
import { type Position, PositionMap } from "./position.ts";
import { decodeMarks, encodeToken, markSign, zonesMark } from "./token.ts";

/** The provisional writes that a region has taken for one home, up to an index of its log. */
export interface PendingWrites {
  readonly region: string;
  readonly home: string;
  readonly index: number;
}

const pendingPrefix = `${markSign}pending/`;

/**
 * What a causal token says beside its positions, because no position of a zone's home implies it:
 * the version of the zone table, and the provisional writes that the home may still lack.
 *
 * Each mark is encoded as a position whose index only grows. So the libraries, which keep the
 * highest index of each name, merge marks correctly without knowing them. Pending writes have twice
 * their index, and one more once the token's position at their home covers them.
 */
export class Marks {
  readonly #marks = new PositionMap();

  /** Whether there is no mark. */
  get isEmpty(): boolean {
    return this.#marks.size === 0;
  }

  /** The newest version of the zone table under which the token's positions were seen. */
  get zonesVersion(): number {
    return this.#marks.get(zonesMark)?.index ?? 0;
  }

  /**
   * Merges the marks of a causal token.
   * @throws {MeridianError} BAD_ARGUMENTS for text that is not a token.
   */
  observe(token: string): void {
    this.#marks.addAll(decodeMarks(token));
  }

  /** Merges other marks. */
  addAll(others: Marks): void {
    this.#marks.addAll(others.#marks.list());
  }

  /** Advances the version of the zone table. Every node has version 0. */
  noteZones(version: number = 0): void {
    if (version > 0) this.#marks.add(zonesMark, 1, version);
  }

  /** Records a provisional write. */
  notePending({ region, home, index }: PendingWrites): void {
    this.#marks.add(`${pendingPrefix}${home}/${region}`, 1, 2 * index);
  }

  /** Records that writes have settled, and that the token has their home's position since then. */
  noteCovered({ region, home, index }: PendingWrites): void {
    this.#marks.add(`${pendingPrefix}${home}/${region}`, 1, 2 * index + 1);
  }

  /** The writes for a home that the token's position there may not cover. */
  pendingAt(home: string): readonly PendingWrites[] {
    if (this.isEmpty) return [];
    const prefix = `${pendingPrefix}${home}/`;
    return this.#marks.list().flatMap(({ cluster: name, index }) => {
      if (!name.startsWith(prefix) || index % 2 === 1) return [];
      return [{ region: name.slice(prefix.length), home, index: index / 2 }];
    });
  }

  /**
   * Whether a zone may have another home than a table of this version says. A mirror under that
   * table would wait for the wrong cluster's position, but a former home knows that it is one.
   */
  outdates({ consistency }: ZonePolicy, zonesVersion: number | undefined): boolean {
    return consistency !== "eventual" && this.zonesVersion > (zonesVersion ?? Infinity);
  }

  /** Forgets all marks, or the zone table and the writes that one cluster has taken or owns. */
  clear(cluster?: string): void {
    for (const { cluster: name } of this.#marks.list()) {
      if (cluster === undefined || name === zonesMark || name.split("/").includes(cluster, 1))
        this.#marks.clear(name);
    }
  }

  /** Encodes positions and these marks as a causal token. Without a position, that is "". */
  encodeWith(positions: readonly Position[]): string {
    const isBare = this.isEmpty || positions.length === 0;
    return encodeToken(isBare ? positions : [...positions, ...this.#marks.list()]);
  }
}
