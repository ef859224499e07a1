import type { StoreHealth } from "@meridian/admin";

/** How each charted figure of a store is read from its health. Undefined means not known. */
const readers = {
  reads: ({ traffic }) => traffic?.readsPerSecond,
  writes: ({ traffic }) => traffic?.writesPerSecond,
  refusals: ({ traffic }) => traffic?.refusalsPerSecond,
  p50Ms: ({ traffic }) => latencyMs(traffic?.latencyP50Us),
  p99Ms: ({ traffic }) => latencyMs(traffic?.latencyP99Us),
  connections: ({ traffic }) => traffic?.connections,
  watches: ({ traffic }) => traffic?.watches,
  sessions: ({ data }) => data?.sessions,
  bytes: ({ data }) => data?.bytes,
  historyBytes: ({ data }) => data?.historyBytes,
  quotaBytes: ({ data }) => data?.quotaBytes || undefined,
} satisfies Record<StoreFigure, (store: StoreHealth) => number | undefined>;

/** The name of a store's charted figure. `reads`, `writes` and `refusals` are rates per second. */
export type StoreFigure =
  | "reads"
  | "writes"
  | "refusals"
  | "p50Ms"
  | "p99Ms"
  | "connections"
  | "watches"
  | "sessions"
  | "bytes"
  | "historyBytes"
  | "quotaBytes";

/** The figures of each store at one time, by its name. */
export type StoreSamples = ReadonlyMap<string, readonly (number | null)[]>;

/** One value of each figure per timestamp. Null marks a gap. */
export type StoreLines = Readonly<Record<StoreFigure, readonly (number | null)[]>>;

/** Keeps only the charted figures of the stores. */
export function storeSamples(stores: readonly StoreHealth[]): StoreSamples {
  const all = Object.values(readers);
  return new Map(stores.map((store) => [store.name, all.map((read) => read(store) ?? null)]));
}

/** Returns the lines of one store over a series of samples. */
export function storeLines(name: string, series: readonly StoreSamples[]): StoreLines {
  const lines = Object.keys(readers).map((figure, at) => {
    return [figure, series.map((samples) => samples.get(name)?.[at] ?? null)];
  });
  return Object.fromEntries(lines) as StoreLines;
}

/** A store without requests has no latency, and reports 0. */
function latencyMs(us: number | undefined): number | undefined {
  return us ? us / 1_000 : undefined;
}
