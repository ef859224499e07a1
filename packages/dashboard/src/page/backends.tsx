import type { JSX } from "preact";
import type { View } from "../server/view.ts";
import { Lacking } from "./query.tsx";
import { Table } from "./table.tsx";

type Root = View["backends"][number];

/** Shows the stores of each root that has backends. Renders nothing if no region has a backend. */
export function Backends({ view }: { readonly view: View }): JSX.Element | null {
  if (view.backends.length === 0) return null;
  const unled = view.clusters.filter(({ isGroup, leader }) => !isGroup && leader === "");
  return (
    <section class="wide">
      <h2>Backends</h2>
      <Lacking what="the backends" of={unled.map(({ name }) => name)} />
      <Table heads={["region", "root", "store", "role", "epoch", "state", "behind"]}>
        {view.backends.flatMap((root) =>
          root.stores.map(({ name, role, state, reason, waiting }) => (
            <tr>
              <th scope="row">{root.region}</th>
              <td>{root.root}</td>
              <td>{name}</td>
              <td class={role === "authority" && root.successor !== "" ? "warning" : ""}>{role}</td>
              <td class="number">{root.epoch}</td>
              <td class={levelOf(state)} title={reason}>
                {state}
              </td>
              <td class="number">{waiting.toLocaleString("en")}</td>
            </tr>
          )),
        )}
      </Table>
      {view.backends.flatMap(notesOf).map((note) => (
        <p class="warning note">{note}</p>
      ))}
    </section>
  );
}

function levelOf(state: string): string {
  if (state === "connected") return "good";
  return state === "away" ? "bad" : "warning";
}

function notesOf({ root, successor, obstacle, held }: Root): readonly string[] {
  const waits = obstacle === "" ? "" : ` (blocked: ${obstacle})`;
  return [
    ...(successor === ""
      ? []
      : [`The primary backend for ${root} is switching to ${successor}${waits}.`]),
    ...(held ? [`Failover of ${root} is suspended.`] : []),
  ];
}
