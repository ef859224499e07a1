import type { StoreHealth } from "@meridian/admin";
import type { JSX } from "preact";
import type { View } from "../../server/view.ts";
import { amount, binaryBytes, duration, unknown } from "../format.ts";
import { type ListedStore, stateOf } from "./listed-store.ts";
import { StoreLink } from "../names.tsx";
import { type Column, ColumnTable } from "../table.tsx";

/** A store in a table. It has no health before it has doors. */
export interface StoreRow {
  readonly name: string;
  readonly protocol: string;
  readonly home: string;
  readonly health: StoreHealth | undefined;
  readonly listed: ListedStore | undefined;
}

const verdicts = ["bad", "warning", "unknown", "good"];
const byName = new Intl.Collator("en", { numeric: true });

/** Joins the health of the stores with their records. Those that need attention come first. */
export function storeRows({ stores = [] }: View, listed: readonly ListedStore[] = []): StoreRow[] {
  const rows = new Map<string, StoreRow>();
  for (const it of listed) rows.set(it.name, { ...it, health: undefined, listed: it });
  for (const it of stores)
    rows.set(it.name, { ...it, health: it, listed: rows.get(it.name)?.listed });
  const rank = ({ health }: StoreRow): number => verdicts.indexOf(health?.verdict ?? "unknown");
  return [...rows.values()].sort((a, b) => rank(a) - rank(b) || byName.compare(a.name, b.name));
}

/** Lists stores with their health. */
export function StoreTable(props: {
  readonly rows: readonly StoreRow[];
  readonly view: View;
}): JSX.Element {
  const { rows, view } = props;
  const has = (test: (row: StoreRow) => boolean): boolean => rows.some(test);
  const figure = (head: string, read: (health: StoreHealth) => string): Column<StoreRow> => {
    return { head, class: "figure", cell: ({ health }) => (health ? read(health) : unknown) };
  };
  const columns: readonly (Column<StoreRow> | false)[] = [
    { head: "store", cell: ({ name }) => <StoreLink name={name} /> },
    { head: "health", cell: ({ health }) => <Verdict health={health} /> },
    has(({ listed }) => isChanging(listed)) && {
      head: "state",
      class: "words",
      cell: ({ listed }) => (
        <span class={isChanging(listed) ? "warning" : ""}>
          {listed ? stateOf(listed) : unknown}
        </span>
      ),
    },
    { head: "size", cell: (row) => <Size row={row} /> },
    has(({ protocol }) => protocol === "etcd") &&
      figure("history", (it) => (it.protocol === "etcd" ? binaryBytes(it.data?.historyBytes) : "")),
    figure("reads/s", ({ traffic }) => amount(traffic?.readsPerSecond)),
    figure("writes/s", ({ traffic }) => amount(traffic?.writesPerSecond)),
    figure("p99", ({ traffic }) => latencyText(traffic?.latencyP99Us)),
    figure("clients", ({ traffic }) => amount(traffic?.connections)),
    figure("doors", doorsText),
    { head: "protocol", cell: ({ protocol }) => protocol },
    has(({ listed }) => listed !== undefined) && {
      head: "port",
      cell: ({ listed }) => listed?.port ?? unknown,
    },
    view.clusters.length > 1 && { head: "home", cell: ({ home }) => home },
  ];
  return <ColumnTable class="stores" columns={columns} rows={rows} keyOf={({ name }) => name} />;
}

/** The kinds of a store's alarms. Their sentences are under Problems, and on the store's page. */
function Verdict({ health }: { readonly health: StoreHealth | undefined }): JSX.Element {
  if (health?.verdict === "good") return <b class="good">ok</b>;
  if (health === undefined || health.alarms.length === 0) {
    return (
      <span class="unknown" title={health?.unknowns.join("\n")}>
        not known
      </span>
    );
  }
  return (
    <>
      {health.alarms.map(({ kind, level }) => (
        <b class={`alarm ${level}`}>{kind}</b>
      ))}
    </>
  );
}

/** A store's size against its quota. The colour of the gauge is that of the alarm, if any. */
export function Size({ row: { health, listed } }: { readonly row: StoreRow }): JSX.Element {
  const size = health === undefined ? listed?.facts?.bytes : health.data?.bytes;
  const quota = health?.data?.quotaBytes ?? listed?.quotaBytes ?? 0;
  if (size === undefined || quota === 0) return <>{binaryBytes(size)}</>;
  const alarm = health?.alarms.find(({ kind }) => kind === "full" || kind === "nearly-full");
  return (
    <span class="size">
      {`${binaryBytes(size)} of ${binaryBytes(quota)}`}
      <span class={`gauge ${alarm?.level ?? ""}`} aria-hidden="true">
        <i style={{ width: `${Math.min(100, (100 * size) / quota)}%` }} />
      </span>
    </span>
  );
}

/** Formats a percentile, which is 0 without requests. */
function latencyText(us: number | undefined): string {
  return us ? duration(us / 1_000) : unknown;
}

function doorsText({ doors }: StoreHealth): string {
  return `${doors.filter(({ state }) => state === "serving").length}/${doors.length}`;
}

function isChanging(store: ListedStore | undefined): boolean {
  return store !== undefined && !["", "serving"].includes(stateOf(store));
}
