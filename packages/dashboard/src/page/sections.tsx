import type { JSX } from "preact";
import type { RegionRow } from "../server/region-health.ts";
import type { NodeRow, View } from "../server/view.ts";
import { amount, bytes, unknown } from "./format.ts";
import { NodeLink } from "./names.tsx";
import { Table } from "./table.tsx";

/** Checks that measure delay. They have their own colour, so a slow region never appears down. */
const delays = new Set(["copies", "load"]);

const redundancies = {
  "any region": "survives any region",
  "any node": "survives any node",
  "no failure": "none: one failure can stop writes",
  "not known": "not known",
};

/** Shows each health check that applies to some region, with details in tooltips. */
export function HealthMatrix(props: {
  readonly view: View;
  readonly checks: readonly string[];
  readonly onRegion: (name: string) => void;
}): JSX.Element {
  const { view, checks, onRegion } = props;
  // Alarms come first, so that they are visible on a phone without scrolling.
  const columns = ["alarms", ...checks.filter((check) => check !== "alarms")].filter((check) => {
    return view.regions.some(({ health }) => health[checks.indexOf(check)] !== "none");
  });
  return (
    <Table class="matrix" heads={["region", ...columns, "SDK clients"]}>
      {view.regions.map(({ name, health, labels, details, ...count }) => (
        <tr key={name}>
          <th scope="row">
            <button type="button" onClick={() => onRegion(name)}>
              {name}
            </button>
          </th>
          {columns.map((check) => {
            const index = checks.indexOf(check);
            const level = health[index];
            const isSlow = delays.has(check) && (level === "warning" || level === "bad");
            return (
              <td class={isSlow ? "slow" : level} title={details[index]}>
                {labels[index]}
              </td>
            );
          })}
          <td class="number">{clientsText(count)}</td>
        </tr>
      ))}
    </Table>
  );
}

/** Lists the clusters with their leaders, and the failures that each can tolerate. */
export function Clusters({ view }: { readonly view: View }): JSX.Element {
  return (
    <Table heads={["cluster", "leader", "up", "redundancy", "term", "commit", "sessions"]}>
      {view.clusters.map((cluster) => {
        // Without a leader, the members that respond may be far behind.
        const known = (value: number): string => (cluster.leader === "" ? unknown : amount(value));
        const isUnknown = cluster.state === "unknown";
        const isExposed = cluster.leader !== "" && cluster.survives === "no failure";
        const margin = isExposed || cluster.warning !== undefined ? "words warning" : "";
        return (
          <tr>
            <th scope="row">{cluster.name}</th>
            <td class={cluster.verdict === "good" ? "" : cluster.verdict} title={cluster.reason}>
              {cluster.leader !== "" ? (
                <NodeLink name={cluster.leader} />
              ) : isUnknown ? (
                "not known"
              ) : (
                "none"
              )}
            </td>
            <td class="number">{`${cluster.up}/${cluster.members}`}</td>
            <td class={cluster.survives === "not known" ? "unknown" : margin}>
              {cluster.leader === "" && !isUnknown ? unknown : redundancies[cluster.survives]}
            </td>
            <td class="number">{known(cluster.term)}</td>
            <td class="number">{known(cluster.commitIndex)}</td>
            <td class="number">{known(cluster.sessions)}</td>
          </tr>
        );
      })}
    </Table>
  );
}

/** Lists nodes, starting with those that are not known to be well. */
export function Nodes({ nodes }: { readonly nodes: readonly NodeRow[] }): JSX.Element {
  const rank = ({ report, verdict }: NodeRow): number =>
    verdict === "good" && report?.alarms.length === 0 ? 1 : 0;
  const heads = [
    "node",
    "alarms",
    "state",
    "role",
    "version",
    "SDK clients",
    "memory",
    "free disk",
  ];
  return (
    <Table heads={heads}>
      {nodes
        .toSorted((a, b) => rank(a) - rank(b))
        .map(({ name, role, state, connections, memoryBytes, report, verdict, reason }) => (
          <tr key={name}>
            <th scope="row">
              <NodeLink name={name} />
            </th>
            <td>
              {report?.alarms.length === 0 ? <span class="quiet">none</span> : null}
              {report?.alarms.map(({ kind, level }) => <b class={`alarm ${level}`}>{kind}</b>) ??
                unknown}
            </td>
            <td class={verdict === "good" ? "" : verdict} title={reason}>
              {state === "unknown" ? "not known" : state}
            </td>
            <td>{role}</td>
            <td>{report?.version || unknown}</td>
            <td class="number">{amount(report && connections)}</td>
            <td class="number">{bytes(report && memoryBytes)}</td>
            <td class="number">{bytes(report?.diskFreeBytes)}</td>
          </tr>
        ))}
    </Table>
  );
}

/** Formats a region's clients. Nodes that did not respond may have more. */
export function clientsText(count: Pick<RegionRow, "clients" | "isCounted" | "condition">): string {
  const { clients, isCounted, condition } = count;
  if (condition === "down" || (!isCounted && clients === 0)) return unknown;
  return isCounted ? amount(clients) : `≥ ${amount(clients)}`;
}
