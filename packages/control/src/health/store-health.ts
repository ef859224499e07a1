import type {
  IStoreData,
  IStoreDoor,
  IStoreHealth,
  IStoreReport,
  IStoreReports,
  IStoreTraffic,
} from "@meridian/wire";
import { alarmsOf, type Evidence, type StoreAlarm } from "./store-alarms.ts";

/** A `StoreHealth` of the admin API, where its fields are described. */
export interface StoreHealth extends IStoreHealth {
  readonly verdict: "good" | "warning" | "bad" | "unknown";
  readonly alarms: StoreAlarm[];
}

/** What a node with data has answered. */
export interface NodeReports {
  readonly node: string;
  readonly isSilent: boolean;
  /** Undefined if the node is silent, or its release does not report on stores. */
  readonly reports: IStoreReports | undefined;
}

type Subject = Pick<IStoreReport, "id" | "name" | "protocol" | "home"> & {
  readonly plainText?: boolean | undefined;
};

/** A node that has no report on a store, and why. */
interface Gap {
  readonly node: string;
  readonly reason: string;
}

/** Judges stores by the reports of all nodes with data. It is pure. */
export class PlatformReports {
  readonly #nodes: readonly (NodeReports & { readonly byName: Map<string, IStoreReport> })[];

  constructor(nodes: readonly NodeReports[]) {
    this.#nodes = nodes.map((it) => {
      return { ...it, byName: new Map(it.reports?.stores.map((store) => [store.name, store])) };
    });
  }

  /** The stores in the newest table that a node has, by name; undefined if no node has reported. */
  all(): readonly StoreHealth[] | undefined {
    const tables = this.#nodes.flatMap(({ reports }) => reports ?? []);
    const [newest] = tables.sort((a, b) => b.tableVersion - a.tableVersion);
    const stores = newest?.stores.toSorted((a, b) => a.name.localeCompare(b.name));
    return stores?.map((store) => this.healthOf(store));
  }

  healthOf(store: Subject): StoreHealth {
    const reports: Evidence["reports"][number][] = [];
    const gaps: Gap[] = [];
    for (const { node, isSilent, reports: own, byName } of this.#nodes) {
      const report = byName.get(store.name);
      if (report?.id === store.id) reports.push({ ...report, node });
      else if (own !== undefined) gaps.push({ node, reason: "has not heard of the store" });
      else if (isSilent) gaps.push({ node, reason: "is not responding" });
      else gaps.push({ node, reason: "does not report on stores" });
    }
    return storeHealth(store, reports, gaps, true);
  }
}

/** Judges a store by one node's report. See `judgedKinds` for what that cannot show. */
export function ownStoreHealth(node: string, report: IStoreReport): StoreHealth {
  return storeHealth(report, [{ ...report, node }], [], false);
}

function storeHealth(
  { name, protocol, home, plainText = false }: Subject,
  reports: Evidence["reports"],
  gaps: readonly Gap[],
  isWhole: boolean,
): StoreHealth {
  const data = dataOf(reports);
  const doors: IStoreDoor[] = [
    ...reports.flatMap(({ door }) => door ?? []),
    ...gaps.map((gap) => ({ ...gap, state: "unknown", address: "" })),
  ].sort((a, b) => a.node.localeCompare(b.node));
  const unknowns = [
    ...(data === undefined ? [`no member of ${home} that has a leader reports on the store`] : []),
    ...doors.flatMap(({ node, state, reason }) => (state === "unknown" ? `${node} ${reason}` : [])),
  ];
  const alarms = alarmsOf({ name, data, doors, isWhole, reports });
  const verdict = alarms[0]?.level ?? (unknowns.length > 0 ? "unknown" : "good");
  const ends = reports.flatMap(({ certificateEndMs }) => certificateEndMs || []);
  const certificateEndMs = ends.length > 0 ? Math.min(...ends) : 0;
  const traffic = gaps.length === 0 ? trafficOf(reports) : undefined;
  return {
    name,
    protocol,
    home,
    verdict,
    alarms,
    unknowns,
    data,
    traffic,
    doors,
    certificateEndMs,
    plainText,
    isOpen: reports.some(({ isOpen }) => isOpen),
  };
}

/** The figures of the most advanced member, with the troubles that any member has. */
function dataOf(reports: Evidence["reports"]): IStoreData | undefined {
  const all = reports.flatMap(({ data }) => data ?? []).sort((a, b) => b.revision - a.revision);
  const [newest] = all;
  if (newest === undefined) return undefined;
  return {
    ...newest,
    historyBytes: Math.max(...all.map(({ historyBytes }) => historyBytes)),
    uncompactedMs: Math.max(...all.map(({ uncompactedMs }) => uncompactedMs)),
    hasDroppedRevisions: all.some(({ hasDroppedRevisions }) => hasDroppedRevisions),
    isRefusing: all.some(({ isRefusing }) => isRefusing),
    refusingQuotaAbove: all.find((it) => it.refusingQuotaAbove)?.refusingQuotaAbove ?? "",
    growthRefusal: all.find(({ growthRefusal }) => growthRefusal)?.growthRefusal ?? "",
  };
}

function trafficOf(reports: Evidence["reports"]): IStoreTraffic {
  const sum = (key: keyof IStoreTraffic): number =>
    reports.reduce((total, { traffic }) => total + (traffic?.[key] ?? 0), 0);
  const buckets = reports
    .flatMap(({ latencies }) => latencies)
    .sort((a, b) => a.boundUs - b.boundUs);
  const timed = buckets.reduce((total, { count }) => total + count, 0);
  const quantileUs = (share: number): number => {
    let below = 0;
    return buckets.find(({ count }) => (below += count) >= share * timed)?.boundUs ?? 0;
  };
  return {
    readsPerSecond: sum("readsPerSecond"),
    writesPerSecond: sum("writesPerSecond"),
    refusalsPerSecond: sum("refusalsPerSecond"),
    latencyP50Us: quantileUs(0.5),
    latencyP99Us: quantileUs(0.99),
    connections: sum("connections"),
    watches: sum("watches"),
  };
}
