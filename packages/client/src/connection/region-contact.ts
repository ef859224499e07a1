import type { IStatusResponse } from "@meridian/wire";
import type { Directory, Place } from "../routing/directory.ts";
import { GLOBAL } from "../routing/route.ts";
import type { Runtime } from "../runtime.ts";
import type { ChannelPool } from "./channel.ts";

/** Timeout for a member of the caller's region to respond. */
const answerMs = 500;
/** Timeout for the whole check. It starts after one second, and must end before two. */
const checkMs = 950;
/** Maximum number of the region's members that are queried concurrently. */
const askedMax = 3;
/**
 * An outage of this length is no failover. Elections count ticks, which a busy machine delays, so
 * this is an order of magnitude above the longest election timeout.
 */
const lastingMs = 60_000;
/** The silence after which a region is isolated. A later answer from outside disproves a cut. */
const isolatedMs = 5_000;

/**
 * Finds out whether the caller's region is cut off from the global tier. A slow failover isolates
 * regions too, but they still hear each other and the tier's remaining members.
 */
export class RegionContact {
  readonly #runtime: Runtime;
  readonly #pool: ChannelPool;
  readonly #directory: () => Directory;
  #asking: Promise<boolean> | undefined;

  constructor(runtime: Runtime, pool: ChannelPool, directory: () => Directory) {
    this.#runtime = runtime;
    this.#pool = pool;
    this.#directory = directory;
  }

  /**
   * Whether the region reports that it is isolated, and no failover explains that. False if no
   * member of the region responds in time.
   */
  isCutOff(): Promise<boolean> {
    this.#asking ??= this.#ask().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #ask(): Promise<boolean> {
    const endsAtMs = this.#runtime.nowMs() + checkMs;
    const directory = this.#directory();
    const membersOf = (cluster: string) => directory.candidates({ kind: "cluster", cluster });
    const own = await this.#firstStatus(membersOf(directory.region).slice(0, askedMax), answerMs);
    if (own?.partitionState !== "ISOLATED") return false;
    const isFar = (region: string) => ![directory.region, directory.callerRegion].includes(region);
    const isRecent = own.mirrors.some((it) => it.origin === GLOBAL && it.stalenessMs < lastingMs);
    const hearsRegion = own.mirrors.some(({ origin, connected }) => {
      return connected && isFar(origin) && directory.regions.includes(origin);
    });
    if (isRecent && hearsRegion) return false;
    const far = [...directory.witnesses, ...membersOf(GLOBAL)].filter((it) => isFar(it.region));
    const isHeard = ({ address }: Place) => {
      return this.#runtime.nowMs() - this.#pool.to(address).heardAtMs < isolatedMs;
    };
    // One member of each region is asked, if possible one that has a connection.
    const sites = new Map([...far, ...far.filter(isHeard)].map((place) => [place.region, place]));
    const leftMs = Math.max(Math.floor(endsAtMs - this.#runtime.nowMs()), checkMs - answerMs);
    const status = await this.#firstStatus([...sites.values()], leftMs);
    if (status === undefined) return !far.some(isHeard);
    // A node that has restarted does not know when the outage began, so either one's word counts.
    const isRecentThere = status.ageMs > 0 && status.ageMs < lastingMs;
    return !isRecent && !isRecentThere && status.leader === "";
  }

  #firstStatus(places: readonly Place[], deadlineMs: number): Promise<IStatusResponse | undefined> {
    return new Promise((resolve) => {
      const cancel = this.#runtime.after(deadlineMs, () => resolve(undefined));
      for (const { address } of places) {
        const { channel } = this.#pool.to(address);
        channel.status({ deadlineMs }).then(
          (status) => {
            cancel();
            resolve(status);
          },
          () => undefined, // Another member may respond; otherwise the query times out.
        );
      }
    });
  }
}
