import type { JSX } from "preact";
import type { View } from "../server/view.ts";
import { duration, unknown } from "./format.ts";
import { Table } from "./table.tsx";

type Known = NonNullable<View["backups"]>;

/** The colour of each state, the worst first. */
const levels: ReadonlyMap<string, string> = new Map([
  ["uncovered", "bad"],
  ["old", "bad"],
  ["unknown", "unknown"],
  ["pending", ""],
  ["current", "good"],
]);

/** Lists the last restorable moment of each zone and store, and the agents that report them. */
export function Backups({ view: { backups } }: { readonly view: View }): JSX.Element {
  const states = [...levels.keys()];
  const zones = backups?.zones.toSorted(
    (a, b) => states.indexOf(a.state) - states.indexOf(b.state),
  );
  return (
    <>
      <section class="wide">
        <h2>Backups</h2>
        {zones === undefined ? (
          <p class="quiet">No continuous backup has reported to this platform.</p>
        ) : (
          <Table
            class="backups"
            heads={["zone or store", "cluster", "state", "restorable to", "age", "location"]}
          >
            {zones.map(zoneRow)}
          </Table>
        )}
      </section>
      {backups === undefined ? null : (
        <section class="wide">
          <h2>Agents</h2>
          <Table class="agents" heads={["location", "cluster", "path", "last report", "fault"]}>
            {backups.reports.map(agentRow)}
          </Table>
        </section>
      )}
    </>
  );
}

function zoneRow(zone: Known["zones"][number]): JSX.Element {
  const { prefix, cluster, store, state, untilMs, ageMs, location, cause } = zone;
  return (
    <tr>
      <th scope="row" title={prefix}>
        {store === "" ? prefix : `store ${store}`}
      </th>
      <td>{cluster}</td>
      <td class={levels.get(state)}>{cause === "" ? state : `${state}: ${cause}`}</td>
      <td>{untilMs === 0 ? unknown : `${new Date(untilMs).toISOString().slice(0, -5)}Z`}</td>
      <td>{untilMs === 0 ? unknown : duration(ageMs)}</td>
      <td>{location || unknown}</td>
    </tr>
  );
}

function agentRow(report: Known["reports"][number]): JSX.Element {
  const { location, cluster, path, silentMs, ageMsMax, fault } = report;
  return (
    <tr>
      <th scope="row">{location || unknown}</th>
      <td>{cluster}</td>
      <td>{path}</td>
      <td class={silentMs > ageMsMax ? "bad" : ""}>{`${duration(silentMs)} ago`}</td>
      <td class={fault === "" ? "" : "bad"}>{fault || "none"}</td>
    </tr>
  );
}
