import type { IStatusResponse } from "@meridian/wire";
import type { Directory, Place } from "../routing/directory.ts";
import { GLOBAL } from "../routing/route.ts";
import type { Runtime } from "../runtime.ts";
import type { ChannelPool } from "./channel.ts";

/** Timeout for a member to respond. */
const answerMs = 500;
/** Maximum number of the region's members that are queried concurrently. */
const askedMax = 3;
/**
 * How long the global tier may take to replace a lost primary. If only the witnesses have its last
 * writes, one of them is elected first, which can take longer than a region needs to be isolated.
 */
const failoverMsMax = 10_000;
/** The silence after which a region is isolated. A later answer from outside disproves a cut. */
const isolatedMs = 5_000;

/** Finds out whether the caller's region is cut off from the global tier. */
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
    const directory = this.#directory();
    const membersOf = (cluster: string) => directory.candidates({ kind: "cluster", cluster });
    const own = await this.#firstStatus(membersOf(directory.region).slice(0, askedMax));
    if (own?.partitionState !== "ISOLATED") return false;
    const near = [directory.region, directory.callerRegion];
    const far = membersOf(GLOBAL).filter(({ region }) => !near.includes(region));
    const heard = far.filter(({ address }) => {
      return this.#runtime.nowMs() - this.#pool.to(address).heardAtMs < isolatedMs;
    });
    // One member of each region is asked, if possible one that has a connection.
    const sites = new Map([...far, ...heard].map((place) => [place.region, place]));
    const status = await this.#firstStatus([...sites.values()]);
    if (status === undefined) return heard.length === 0;
    return status.ageMs === 0 || status.ageMs > failoverMsMax;
  }

  #firstStatus(places: readonly Place[]): Promise<IStatusResponse | undefined> {
    return new Promise((resolve) => {
      const cancel = this.#runtime.after(answerMs, () => resolve(undefined));
      for (const { address } of places) {
        const { channel } = this.#pool.to(address);
        channel.status({ deadlineMs: answerMs }).then(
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
