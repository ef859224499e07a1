import {
  equalRoundTripMs,
  farRoundTripMs,
  groupVoters,
  roundTripMs,
  type Site,
  worldVoters,
  writeDistanceMs,
} from "./geography.ts";

/** An operation that callers repeat. */
export type Operation = "write" | "large-write" | "read" | "large-read" | "stale-read" | "lock";

/**
 * Where Meridian's root is: in the global tier, in a group near asia, read in each region, or on
 * just three nodes, which in `far` stand side by side.
 */
export type Layout = "global" | "group" | "local" | "three" | "far";

/** How a client calls. */
export interface Manner {
  /** Whether it uses etcd's JSON gateway. */
  readonly isJson?: boolean | undefined;
  /** The size of large values. If set, a watcher receives such values. */
  readonly largeBytes?: number | undefined;
}

/** One row of the comparison across regions. */
export interface RegionRow extends Manner {
  readonly name: string;
  readonly title: string;
  /** The site of the client. */
  readonly from: Site;
  readonly kind: Operation | "watch" | "region-loss";
  /** The figure is the median latency, the 99th percentile, or operations a second. */
  readonly statistic: "p50" | "p99" | "rate";
  /** Number of operations in flight, all on one connection. */
  readonly outstanding: number;
  /** Multiplies the warm-up and the duration, for rows whose samples are rare. */
  readonly stretch: number;
  /** Share of packets that every link drops in each direction. */
  readonly lossPercent: number;
  readonly layout: Layout;
  /** If set, every link has this delay in each direction. */
  readonly delayMs?: number;
  /** If set, a client in east writes at this rate, and the row's operations follow a schedule. */
  readonly writesPerSecond?: number;
  /** The time that packets need on the shortest path, or null if the row has no such bound. */
  readonly distanceMs: number | null;
}

const callers: readonly Site[] = ["east", "europe", "asia"];
const farWriteMs = writeDistanceMs("asia", worldVoters);
const writers = { statistic: "rate", outstanding: 500 } as const;

/**
 * All rows, in the order of measurement. Loss shrinks TCP's windows for some time, and a lost
 * region does not return, so those rows are the last on their cluster.
 */
export const regionRows: readonly RegionRow[] = [
  ...callers.map((from) =>
    row("write", "write", { from, distanceMs: writeDistanceMs(from, worldVoters) }),
  ),
  ...callers.map((from) => row("read", "read", { from, kind: "read" })),
  row("stale-read", "read that may be stale", { kind: "stale-read" }),
  row("lock", "lock and unlock", { kind: "lock", distanceMs: 2 * farWriteMs }),
  row("large", "write of 500 KB", { kind: "large-write", stretch: 2, distanceMs: farWriteMs }),
  row("writers", "500 writers on one connection", writers),
  row("watch", "write in east → watch event", {
    kind: "watch",
    distanceMs: writeDistanceMs("east", worldVoters) + roundTripMs("east", "asia") / 2,
  }),
  row("lossy-write", "1 % loss: 10 writers, p99", {
    statistic: "p99",
    outstanding: 10,
    stretch: 2,
    lossPercent: 1,
    distanceMs: farWriteMs,
  }),
  row("lossy-writers", "1 % loss: 500 writers", { ...writers, lossPercent: 1 }),
  row("region-loss", "east is lost → next write", { from: "europe", kind: "region-loss" }),
  row("group-write", "root in a group: write", {
    layout: "group",
    distanceMs: writeDistanceMs("asia", groupVoters),
  }),
  row("group-read", "root in a group: read", { layout: "group", kind: "read" }),
  ...[0, 1, 10].flatMap((writesPerSecond) =>
    (["p50", "p99"] as const).map((statistic) => {
      const title = `local reads, ${writesPerSecond} writes/s: read, ${statistic}`;
      const traits = { layout: "local", kind: "read", statistic, writesPerSecond } as const;
      return row(`local-read-${writesPerSecond}-${statistic}`, title, traits);
    }),
  ),
  ...(["east", "asia"] as const).map((from) => {
    const distanceMs = writeDistanceMs(from, worldVoters) + roundTripMs("east", "asia");
    return row("local-write", "local reads: write", { layout: "local", from, distanceMs });
  }),
  ...(["write", "read"] as const).flatMap((kind) =>
    (["east", "central", "europe"] as const).map((from) => {
      const distanceMs = roundTripMs(from, "east") || writeDistanceMs(from, worldVoters);
      return row(`three-${kind}`, `three nodes: ${kind}`, {
        layout: "three",
        kind,
        from,
        distanceMs,
      });
    }),
  ),
  ...(["write", "read"] as const).flatMap((kind) =>
    (["east", "europe"] as const).map((from) => {
      const links = { delayMs: equalRoundTripMs / 2, distanceMs: equalRoundTripMs };
      const title = `three nodes, ${equalRoundTripMs} ms apart: ${kind}`;
      return row(`equal-${kind}`, title, { layout: "three", kind, from, ...links });
    }),
  ),
  ...farRows("far", "", {}),
  ...farRows("far-json", "JSON: ", { isJson: true }),
];

function farRows(stem: string, lead: string, manner: Manner): readonly RegionRow[] {
  const far = {
    ...manner,
    layout: "far",
    largeBytes: 1_000_000,
    distanceMs: farRoundTripMs,
  } as const;
  return [
    row(`${stem}-write`, `${lead}write of 1 MB`, { ...far, kind: "large-write" }),
    row(`${stem}-read`, `${lead}read of 1 MB`, { ...far, kind: "large-read" }),
    row(`${stem}-watch`, `${lead}write in east → 1 MB at a watcher`, {
      ...far,
      kind: "watch",
      distanceMs: farRoundTripMs / 2,
    }),
    row(`${stem}-writers`, `${lead}write of 1 MB, 8 at once`, {
      ...far,
      kind: "large-write",
      outstanding: 8,
    }),
  ];
}

function row(stem: string, title: string, traits: Partial<RegionRow>): RegionRow {
  const { from = "asia" } = traits;
  const load = { kind: "write", statistic: "p50", outstanding: 1, stretch: 1 } as const;
  const ground = { lossPercent: 0, layout: "global", distanceMs: null } as const;
  return { name: `${stem}-${from}`, title, from, ...load, ...ground, ...traits };
}
