import type { JSX } from "preact";
import type { View } from "../../server/view.ts";
import { isOngoingAlarm } from "../event-filter.ts";
import { TimeLine } from "../events.tsx";
import { amount, binaryBytes, duration, unknown } from "../format.ts";
import { settingsOf, stateOf, useStores } from "./listed-store.ts";
import { Linked, NodeLink } from "../names.tsx";
import { Note } from "../query.tsx";
import { linkTo } from "../route.ts";
import type { Seen } from "../state.ts";
import { StoreCharts } from "./store-charts.tsx";
import { StoreClients } from "./store-clients.tsx";
import { Size, type StoreRow, storeRows } from "./store-table.tsx";
import { Uses } from "./stores.tsx";
import { type Column, ColumnTable } from "../table.tsx";

type Fact = readonly [label: string, value: JSX.Element | string] | false;
type Door = NonNullable<StoreRow["health"]>["doors"][number];

const eventsMax = 10;

/** The page of one store: its alarms, figures, endpoints, charts, clients and events. */
export function StorePage(props: { readonly seen: Seen; readonly name: string }): JSX.Element {
  const { seen, name } = props;
  const { view } = seen;
  const { answer, error } = useStores(name);
  const listed = answer?.stores.filter(({ state }) => state !== "removed");
  const row = storeRows(view, listed).find((it) => it.name === name);
  if (row === undefined) {
    const absence = answer && `The platform has no store ${name}.`;
    return <Note error={absence ?? error} isEmpty empty="Loading …" />;
  }
  const events = seen.events.filter(
    (it) => it.id.startsWith(`store/${name}/`) && !isOngoingAlarm(it),
  );
  return (
    <>
      <section class="wide">
        <h2 class="title subject">
          {`Store ${name}`}
          <a href={linkTo("stores")}>all stores</a>
        </h2>
        <Alarms row={row} view={view} />
        {error === "" ? null : <p class="unknown note">{`Not known: its settings (${error}).`}</p>}
        <dl class="facts">
          {factsOf(row, view.atMs)
            .filter((fact) => fact !== false)
            .map(([label, value]) => (
              <div class={label === "settings" ? "long" : ""}>
                <dt>{label}</dt>
                <dd>{value}</dd>
              </div>
            ))}
        </dl>
      </section>
      <Endpoints row={row} />
      <StoreCharts name={name} protocol={row.protocol} />
      <StoreClients name={name} />
      <Uses title="What it uses of its busiest nodes" stores={row.listed ? [row.listed] : []} />
      <section class="wide">
        <h2>Events</h2>
        <TimeLine events={events.slice(0, eventsMax)} seen={seen} hasAlarmsApart />
      </section>
    </>
  );
}

function Alarms({ row, view }: { readonly row: StoreRow; readonly view: View }): JSX.Element {
  const { health, listed } = row;
  if (health?.verdict === "good") return <p class="good">No alarms.</p>;
  const unknowns = health?.unknowns ?? ["no node reports on its health", ...(listed?.faults ?? [])];
  return (
    <>
      {health?.alarms.map(({ kind, level, cause, remedy }) => (
        <p class={`banner ${level}`}>
          <b>{kind}</b> <Linked text={`${cause}: ${remedy}`} view={view} />
        </p>
      ))}
      {unknowns.length === 0 ? null : (
        <p class="banner unknown">
          <Linked text={`Not everything is known: ${unknowns.join("; ")}.`} view={view} />
        </p>
      )}
    </>
  );
}

function factsOf(row: StoreRow, nowMs: number): readonly Fact[] {
  const { protocol, home, health, listed } = row;
  const { certificateEndMs = 0 } = health ?? {};
  const leftMs = certificateEndMs - nowMs;
  const settings = listed ? settingsOf(listed) : [];
  return [
    ["state", (listed && stateOf(listed)) || unknown],
    ["protocol", protocol],
    ["home", home],
    ["root", listed?.root ?? unknown],
    ...dataFactsOf(row),
    certificateEndMs > 0 && ["certificate", leftMs > 0 ? `${duration(leftMs)} left` : "expired"],
    settings.length > 0 && ["settings", settings.join("; ")],
  ];
}

function dataFactsOf(row: StoreRow): readonly Fact[] {
  const { historyBytes, nodes, revision, sessions, backup } = row.health?.data ?? {};
  const isEtcd = row.protocol === "etcd";
  return [
    ["size", <Size row={row} />],
    isEtcd && ["history", binaryBytes(historyBytes)],
    ["znodes", amount(nodes)],
    [isEtcd ? "revision" : "zxid", String(revision ?? unknown)],
    [isEtcd ? "leases" : "sessions", amount(sessions)],
    backup !== undefined && [
      "backup",
      backup.untilMs > 0 ? `${duration(backup.ageMs)} old` : backup.state,
    ],
  ];
}

function Endpoints({ row: { health, listed } }: { readonly row: StoreRow }): JSX.Element {
  const { doors = [] } = health ?? {};
  const { endpoints = [], hasTls = false } = listed ?? {};
  const colours: Readonly<Record<string, string>> = { serving: "good", down: "bad" };
  const columns: readonly (Column<Door> | false)[] = [
    { head: "node", cell: ({ node }) => <NodeLink name={node} /> },
    {
      head: "door",
      cell: ({ state, reason }) => (
        <span class={colours[state] ?? "unknown"} title={reason}>
          {state === "unknown" ? "not known" : state}
        </span>
      ),
    },
    { head: "address", cell: ({ address }) => address || unknown },
  ];
  return (
    <section class="wide">
      <h2>Endpoints</h2>
      {endpoints.length === 0 ? null : (
        <p class="endpoints">
          <code>
            {endpoints.map((address, at) => (at === 0 ? address : [",", <wbr />, address]))}
          </code>
          <span class="quiet">{hasTls ? "TLS" : "plain text"}</span>
        </p>
      )}
      {doors.length > 0 ? <ColumnTable class="doors" columns={columns} rows={doors} /> : null}
      {doors.length + endpoints.length > 0 ? null : <p class="quiet">No door is open.</p>}
    </section>
  );
}
