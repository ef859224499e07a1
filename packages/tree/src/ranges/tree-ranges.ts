import type { ZoneTable } from "@meridian/zones";
import type { Position, RangePart } from "../change.ts";
import { mirrorLacks } from "../remote/edge-mirror.ts";
import type { State } from "../state.ts";
import type { Admissions } from "../zones/admissions.ts";
import { prepareZoneDigest } from "../zones/zone-digest.ts";
import type { Lack, Lacks } from "./lacks.ts";
import { readPart } from "./range-copy.ts";
import { missingReleases } from "./releases.ts";

/** What a tree offers for handovers and copies of ranges. */
export interface TreeRanges {
  readonly lacks: Readonly<
    Pick<Lacks, "all" | "at" | "since" | "hides" | "hasGapAfter" | "isMerged" | "originAt">
  >;
  /** See `readPart`. */
  read(prefix: string, afterPath: string, bytesMax: number): RangePart;
  /** See `prepareZoneDigest`. */
  prepareDigest(path: string, nodesMax: number): boolean;
  /** See `missingReleases`. */
  missingReleases(table: ZoneTable, isReached: (release: Position) => boolean): readonly Position[];
  /**
   * Records what the upstream region lacks. Edges only. With `isAll`, this tree has all of that
   * region's changes and cursors, and lacks nothing else.
   */
  mirrorLacks(lacks: readonly Lack[], isAll: boolean): void;
  /** The record of widened residencies, if there has been one after a local index. */
  admissionsAfter(index: number): Pick<Admissions, "lessWithheld"> | undefined;
  /** See `State.completeAfter`; Infinity if it is not known. */
  completeAfter(origin: string): number;
  /** Whether a copy of eventual data is awaited from a region that is not away. */
  isMerging(): boolean;
  /** The index of the last write in a zone, if that is kept; see `noteLastWrites`. */
  lastWriteIn(prefix: string | undefined): number | undefined;
  /** The same for the zone that has all of a subtree. */
  lastWriteAt(path: string): number | undefined;
}

/** Binds `TreeRanges` to a state. */
export function rangesOf(state: State): TreeRanges {
  const { lacks, absences, admissions } = state;
  return {
    lacks,
    read: (...part) => readPart(state, ...part),
    prepareDigest: (...step) => prepareZoneDigest(state, ...step),
    missingReleases: (...asked) => missingReleases(state, ...asked),
    mirrorLacks: (...told) => mirrorLacks(state, ...told),
    admissionsAfter: (index) => (admissions.lastIndex > index ? admissions : undefined),
    completeAfter: (origin) => state.completeAfter.get(origin) ?? Infinity,
    lastWriteAt(path) {
      if (state.lastWrites.length === 0) return undefined;
      return this.lastWriteIn(state.zones.localZoneOf(path)?.zone.prefix);
    },
    lastWriteIn(prefix) {
      const last = state.lastWrites.find((it) => it.prefix === prefix);
      return last?.incarnation === state.incarnation ? last.index : undefined;
    },
    isMerging: () =>
      lacks.all.some((it) => lacks.isMerged(it) && absences.get(it.origin)?.state !== "away"),
  };
}
