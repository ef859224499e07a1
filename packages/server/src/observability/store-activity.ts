import { durationBoundsSeconds, type StoreCounts } from "@meridian/serving";
import type { ILatencyBucket, IStoreTraffic } from "@meridian/wire";

/** A store's counters on one node. `refusals` are those of all resources. */
export interface Tally extends Pick<StoreCounts, "reads" | "writes" | "buckets"> {
  readonly refusals: number;
}

/** What a store's clients have done at one node in the last minute. */
export interface Activity {
  readonly rates: Pick<IStoreTraffic, "readsPerSecond" | "writesPerSecond" | "refusalsPerSecond">;
  readonly latencies: ILatencyBucket[];
}

const sampleMs = 10_000;
/** The oldest of them is 50 to 60 seconds old. */
const samplesMax = 6;
/** Stands for the bucket without a bound. Few clients wait this long. */
const longestUs = 60_000_000;

/** Turns the stores' counters into the rates and latencies of the last minute. */
export class StoreActivity {
  readonly #samples: { readonly atMs: number; readonly byId: ReadonlyMap<string, Tally> }[];

  constructor(nowMs: number) {
    this.#samples = [{ atMs: nowMs, byId: new Map() }];
  }

  /** Keeps the counters by store id, if a sample is due. */
  sample(nowMs: number, read: () => ReadonlyMap<string, Tally>): void {
    if (nowMs - (this.#samples.at(-1)?.atMs ?? 0) < sampleMs) return;
    this.#samples.push({ atMs: nowMs, byId: read() });
    if (this.#samples.length > samplesMax) this.#samples.shift();
  }

  /** Compares a store's present counters with the oldest sample. */
  of(id: string, now: Tally, nowMs: number): Activity {
    const { atMs = nowMs, byId } = this.#samples[0] ?? {};
    const then = byId?.get(id);
    const seconds = Math.max(1, (nowMs - atMs) / 1_000);
    const rateOf = (key: "reads" | "writes" | "refusals"): number =>
      Math.max(0, now[key] - (then?.[key] ?? 0)) / seconds;
    const latencies = now.buckets.flatMap((total, at) => {
      const count = total - (then?.buckets[at] ?? 0);
      const bound = durationBoundsSeconds[at];
      return count > 0 ? { boundUs: bound === undefined ? longestUs : bound * 1e6, count } : [];
    });
    const rates = {
      readsPerSecond: rateOf("reads"),
      writesPerSecond: rateOf("writes"),
      refusalsPerSecond: rateOf("refusals"),
    };
    return { rates, latencies };
  }
}
