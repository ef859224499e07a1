import type { StoreAlarmKind, StoreHealth } from "@meridian/control/health";
import type { StoreCounts } from "@meridian/serving";
import type { IStoreData } from "@meridian/wire";
import { durationsOf, type Family, type Sample } from "./family.ts";

/** A store, as one node sees it. */
export interface MeasuredStore {
  readonly health: StoreHealth;
  /** The alarms that this node can show or rule out. */
  readonly kinds: readonly StoreAlarmKind[];
  readonly counts: StoreCounts;
}

/** The metrics of the stores' health. What a node does not know has no series. */
export function storeHealthFamilies(stores: readonly MeasuredStore[]): readonly Family[] {
  return [
    {
      name: "meridian_store_alarm",
      help: "1 while a store has this alarm. A kind that this node cannot judge is absent.",
      type: "gauge",
      samples: stores.flatMap(({ health: { name: store, alarms }, kinds }) =>
        kinds.map((kind) => {
          return { labels: { store, kind }, value: Number(alarms.some((it) => it.kind === kind)) };
        }),
      ),
    },
    ...dataFamilies(stores),
    ...doorFamilies(stores),
    ...requestFamilies(stores),
  ];
}

function dataFamilies(stores: readonly MeasuredStore[]): readonly Family[] {
  const gauge = (
    name: string,
    help: string,
    of: (data: IStoreData) => number | undefined,
  ): Family => {
    const samples = samplesOf(stores, ({ health: { data } }) => data && of(data));
    return { name, help: `${help} Only on the members of its home.`, type: "gauge", samples };
  };
  return [
    gauge("meridian_store_size_bytes", "Size of a store's paths and data.", (it) => it.bytes),
    gauge(
      "meridian_store_history_bytes",
      "Size of a store's old revisions.",
      (it) => it.historyBytes,
    ),
    gauge(
      "meridian_store_quota_bytes",
      "Limit on the size of a store, if it has one.",
      (it) => it.quotaBytes || undefined,
    ),
    gauge("meridian_store_znodes", "Number of a store's znodes.", (it) => it.nodes),
    gauge(
      "meridian_store_sessions",
      "Number of a store's sessions or leases.",
      (it) => it.sessions,
    ),
    gauge("meridian_store_revision", "The revision or zxid of a store.", (it) => it.revision),
  ];
}

function doorFamilies(stores: readonly MeasuredStore[]): readonly Family[] {
  const served = stores.filter(({ health }) => health.doors.length > 0);
  const gauge = (
    name: string,
    help: string,
    of: (health: StoreHealth) => number | undefined,
  ): Family => {
    return { name, help, type: "gauge", samples: samplesOf(served, ({ health }) => of(health)) };
  };
  return [
    gauge(
      "meridian_store_door_up",
      "1 while this node's door of a store serves with the store's settings.",
      ({ doors }) => Number(doors[0]?.state === "serving"),
    ),
    gauge(
      "meridian_store_connections",
      "Clients that are connected to this node's door of a store.",
      ({ traffic }) => traffic?.connections,
    ),
    gauge(
      "meridian_store_watches",
      "Watches of the clients at this node's door of a store.",
      ({ traffic }) => traffic?.watches,
    ),
  ];
}

function requestFamilies(stores: readonly MeasuredStore[]): readonly Family[] {
  return [
    {
      name: "meridian_store_requests_total",
      help: "Requests of a store's clients that this node has served. A transaction is a write.",
      type: "counter",
      samples: stores.flatMap(({ health: { name: store }, counts }) => [
        { labels: { store, kind: "read" }, value: counts.reads },
        { labels: { store, kind: "write" }, value: counts.writes },
      ]),
    },
    {
      name: "meridian_store_space_refusals_total",
      help: "A store's writes that this node refused for a quota, or for lack of memory or disk.",
      type: "counter",
      samples: samplesOf(stores, ({ counts }) => counts.spaceRefusals),
    },
    {
      name: "meridian_store_request_duration_seconds",
      help: "Latency of a store's reads and writes, sampled. Absent until this node serves one.",
      type: "histogram",
      samples: stores.flatMap(({ health, counts }) =>
        counts.reads + counts.writes > 0 ? durationsOf(counts, { store: health.name }) : [],
      ),
    },
  ];
}

function samplesOf(
  stores: readonly MeasuredStore[],
  valueOf: (store: MeasuredStore) => number | undefined,
): readonly Sample[] {
  return stores.flatMap((store) => {
    const value = valueOf(store);
    return value === undefined ? [] : { labels: { store: store.health.name }, value };
  });
}
