import { alarmText, sizeText } from "@meridian/control/health";
import { counted, visible } from "@meridian/input";
import type { IStore, IStoreHealth, IStoreTraffic } from "@meridian/wire";

import { type Column, fittingTable } from "../output/fitting-table.ts";

/** Maximum number of stores that `status` lists without `--stores`. */
const listedMax = 8;
const unknown = "unknown";

const columns: readonly Column<IStoreHealth>[] = [
  { head: "STORE", cell: ({ name }) => name },
  { head: "HOME", cell: ({ home }) => home, expendable: 2 },
  { head: "SIZE", cell: ({ data }) => (data ? sizeText(data.bytes) : unknown) },
  { head: "QUOTA", cell: quotaText, expendable: 1 },
  { head: "HISTORY", cell: historyText, expendable: 3 },
  { head: "REQUESTS", cell: requestsText, expendable: 5 },
  {
    head: "P99",
    cell: ({ traffic }) => (traffic ? latencyText(traffic.latencyP99Us) : unknown),
    expendable: 6,
  },
  { head: "DOORS", cell: doorsText, expendable: 4 },
  { head: "HEALTH", cell: healthText },
];

/** The stores in `status`. If there are many, and `isWhole` is not set, only some troubled ones. */
export function storesTable(
  stores: readonly IStoreHealth[],
  isWhole: boolean,
  width: number | undefined,
): string {
  if (isWhole || stores.length <= listedMax) return fittingTable(columns, stores, width);
  const troubled = ["bad", "warning", unknown].flatMap((wanted) =>
    stores.filter(({ verdict }) => verdict === wanted),
  );
  const rows =
    troubled.length === 0 ? "" : fittingTable(columns, troubled.slice(0, listedMax), width);
  const well = `${stores.length - troubled.length} of ${counted(stores.length, "store")}`;
  return `${rows}${well} are healthy; use --stores to list all\n`;
}

/** Names every store that is set to plain text, however many stores there are. */
export function plainStoresLine(stores: readonly IStoreHealth[]): string {
  const names = stores.flatMap(({ name, plainText }) => (plainText ? name : []));
  return names.length === 0 ? "" : `plain text, without TLS: ${names.join(", ")}\n`;
}

/** The kinds of a store's alarms, or else its verdict. */
export function healthText(health: IStoreHealth | undefined): string {
  return health?.alarms.map(({ kind }) => kind).join() || (health?.verdict ?? unknown);
}

/** The size of a store's old revisions. Only etcd has them. */
export function historyText(health: IStoreHealth | undefined): string {
  if (health?.protocol === "zookeeper") return "-";
  return health?.data ? sizeText(health.data.historyBytes) : unknown;
}

/** The rows of `store show` that only the store's health has. */
export function healthRows({ health }: IStore): readonly (readonly string[])[] {
  if (health === undefined) return [];
  const { protocol, traffic, certificateEndMs } = health;
  const ofTraffic = (text: (known: IStoreTraffic) => string): string =>
    traffic ? text(traffic) : unknown;
  return [
    ...(protocol === "etcd" ? [["history", historyText(health)]] : []),
    ["doors", doorsText(health)],
    ["connections", ofTraffic((it) => String(it.connections))],
    ["watches", ofTraffic((it) => String(it.watches))],
    ["reads", ofTraffic((it) => rateText(it.readsPerSecond))],
    ["writes", ofTraffic((it) => rateText(it.writesPerSecond))],
    ["refusals", ofTraffic((it) => rateText(it.refusalsPerSecond))],
    ["latency", ofTraffic(latenciesText)],
    ...(certificateEndMs > 0
      ? [["certificate", `expires ${new Date(certificateEndMs).toISOString().slice(0, -5)}Z`]]
      : []),
  ];
}

/** A sentence for each alarm of a store, and for each of its faults that no alarm tells. */
export function healthNotes({ health, faults, home }: IStore): readonly string[] {
  const { alarms = [], doors = [] } = health ?? {};
  // An alarm gives the reason of its first door only.
  const reason = doors.find(({ state }) => state === "down")?.reason;
  const told = [
    ...doors.flatMap((door) => (door.reason === reason ? `${door.node}: ${reason}` : [])),
    ...alarms.map((alarm) => `${home}: ${alarmText(alarm)}`),
  ];
  return [
    ...alarms.map((alarm) => visible(alarmText(alarm))),
    ...faults.filter((fault) => !told.includes(fault)),
  ];
}

function quotaText({ data }: IStoreHealth): string {
  if (data === undefined) return unknown;
  return data.quotaBytes > 0 ? sizeText(data.quotaBytes) : "none";
}

function doorsText({ doors }: IStoreHealth): string {
  const countOf = (wanted: string): number => doors.filter(({ state }) => state === wanted).length;
  const open = countOf(unknown);
  return `${countOf("serving")} of ${doors.length - open}${open > 0 ? `, ${open} unknown` : ""}`;
}

function requestsText({ traffic }: IStoreHealth): string {
  return traffic ? rateText(traffic.readsPerSecond + traffic.writesPerSecond) : unknown;
}

function rateText(perSecond: number): string {
  return `${perSecond < 10 ? Number(perSecond.toPrecision(2)) : Math.round(perSecond)}/s`;
}

function latenciesText({ latencyP50Us, latencyP99Us }: IStoreTraffic): string {
  if (latencyP99Us === 0) return "no request was timed in the last minute";
  return `median ${latencyText(latencyP50Us)}, p99 ${latencyText(latencyP99Us)}`;
}

function latencyText(boundUs: number): string {
  return boundUs === 0 ? "-" : `<${boundUs / 1_000} ms`;
}
