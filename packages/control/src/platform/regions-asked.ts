import { type Clock, isFinal, type OtherClusters, sleep } from "@meridian/serving";
import type { Position } from "@meridian/tree";
import {
  type Encodable,
  type IExecuteResponse,
  type IPosition,
  type IRequest,
  type IZoneDigest,
  MeridianError,
} from "@meridian/wire";

/** One cluster's copy of a zone, and its log position. */
export interface ZoneCopy extends Omit<IZoneDigest, "zonesVersion"> {
  readonly incarnation: number;
  readonly index: number;
  /** Upper bound on the copy's age, in milliseconds; 0 in the home region. */
  readonly ageMs: number;
  /** How far the cluster has replicated each of the other clusters. */
  readonly positions: readonly IPosition[];
}

/** Time allowed for a region to respond before it is considered unreachable. */
export const silentMs = 3_000;
/** The longest wait for one member's answer. */
export const answerMaxMs = 5_000;
const retryMs = 100;
const noZone = {
  digest: "",
  nodes: 0,
  bytes: 0,
  ephemerals: 0,
  strangers: 0,
  backend: "",
  isTorn: false,
  tornBy: [],
  stores: [],
  isInUse: false,
  splitsSession: false,
  arrivingNodes: 0,
  storeDigest: "",
  storeRevision: 0,
  sessions: 0,
  hasClosedRoot: false,
};

/** Queries regions and groups. Each responds once it has the current zone table. */
export class RegionsAsked {
  readonly #others: OtherClusters;
  readonly #table: () => Position;
  readonly #clock: Clock;

  /** `table` gives the position of the current zone table. */
  constructor(others: OtherClusters, table: () => Position, clock: Clock) {
    this.#others = others;
    this.#table = table;
    this.#clock = clock;
  }

  /**
   * Returns a region's copy of a zone, once the region has also reached the positions `after`.
   * @throws {MeridianError} REGION_UNAVAILABLE if it does not respond by `untilMs`.
   */
  async copy(
    region: string,
    path: string,
    untilMs: number,
    after: readonly Position[] = [],
  ): Promise<ZoneCopy> {
    const request = { zoneDigest: { path }, after: [this.#table(), ...after] };
    const { response, servedBy } = await this.ask(region, request, untilMs);
    const { index = 0, positions = [], stalenessMs: ageMs = 0, zoneDigest } = response ?? {};
    const incarnation = servedBy?.incarnation ?? 1;
    return { ...(zoneDigest ?? noZone), incarnation, index, ageMs, positions };
  }

  /** Like `copy`, but returns undefined if the region does not respond. */
  async copyIfAny(
    region: string,
    path: string,
    after?: readonly Position[],
  ): Promise<ZoneCopy | undefined> {
    try {
      return await this.copy(region, path, this.#clock.nowMs() + silentMs, after);
    } catch (error) {
      if (error instanceof MeridianError && error.code === "REGION_UNAVAILABLE") return undefined;
      throw error;
    }
  }

  /**
   * Repeats a request until a member of a region serves it. Rejects as `copy` does. `deadlineMs`
   * bounds one attempt. By default, a member that hangs leaves time to try the next one.
   */
  async ask(
    region: string,
    request: Encodable<IRequest>,
    untilMs: number,
    deadlineMs: number = Math.max(silentMs / 3, Math.ceil((untilMs - this.#clock.nowMs()) / 3)),
  ): Promise<IExecuteResponse> {
    for (;;) {
      try {
        return await this.#others.execute(region, request, Math.min(deadlineMs, answerMaxMs));
      } catch (cause) {
        if (isFinal(cause) || !(cause instanceof MeridianError)) throw cause;
        if (this.#clock.nowMs() + retryMs >= untilMs) {
          const message = `${region} is not responding (${cause.description})`;
          throw new MeridianError("REGION_UNAVAILABLE", message, { cause });
        }
      }
      await sleep(this.#clock, retryMs);
    }
  }
}

/** How far a copy has replicated a cluster; index 0 if not at all. */
export function reachedBy({ positions }: ZoneCopy, cluster: string): Position {
  const known = positions.find((position) => position.cluster === cluster);
  return known ?? { cluster, incarnation: 0, index: 0 };
}
