import type { JSX } from "preact";
import type { Health, View } from "../server/view.ts";
import { Table } from "./table.tsx";

const words = { good: "ok", warning: "slow", bad: "bad", none: "–" } as const;

/** Shows every health check for every region, with details in tooltips. */
export function HealthMatrix(props: {
  readonly view: View;
  readonly checks: readonly string[];
  readonly onRegion: (name: string) => void;
}): JSX.Element {
  const { view, checks, onRegion } = props;
  return (
    <Table class="matrix" heads={["region", ...checks, "clients"]}>
      {view.regions.map(({ name, health, details, clients }) => (
        <tr>
          <th scope="row">
            <button type="button" onClick={() => onRegion(name)}>
              {name}
            </button>
          </th>
          {health.map((each: Health, index) => (
            <td class={each} title={details[index]}>
              {words[each]}
            </td>
          ))}
          <td class="number">{clients}</td>
        </tr>
      ))}
    </Table>
  );
}

/** The clusters: the leader of each, and how many members answer. */
export function Clusters({ view }: { readonly view: View }): JSX.Element {
  return (
    <Table heads={["cluster", "leader", "term", "written", "up", "sessions"]}>
      {view.clusters.map((cluster) => (
        <tr>
          <th scope="row">{cluster.name}</th>
          <td class={cluster.leader === "" ? "bad" : ""}>{cluster.leader || "none"}</td>
          <td class="number">{cluster.term}</td>
          <td class="number">{cluster.commitIndex.toLocaleString("en")}</td>
          <td class="number">{`${cluster.up} of ${cluster.members}`}</td>
          <td class="number">{cluster.sessions}</td>
        </tr>
      ))}
    </Table>
  );
}

/** The nodes of one region. */
export function Nodes(props: { readonly view: View; readonly region: string }): JSX.Element {
  const nodes = props.view.nodes.filter(({ region }) => region === props.region);
  return (
    <Table heads={["node", "role", "state", "clients", "watches", "memory"]}>
      {nodes.map((node) => (
        <tr>
          <th scope="row">{node.name}</th>
          <td>{node.role}</td>
          <td class={node.state === "down" ? "bad" : ""}>{node.state}</td>
          <td class="number">{node.connections}</td>
          <td class="number">{node.watches}</td>
          <td class="number">{`${Math.round(node.memoryBytes / 2 ** 20)} MB`}</td>
        </tr>
      ))}
    </Table>
  );
}
