import type { JSX } from "preact";
import { bytes } from "./format.ts";
import { Note, useAnswer } from "./query.tsx";
import { Table } from "./table.tsx";

interface ListedStore {
  readonly name: string;
  readonly protocol: string;
  readonly port: number;
  readonly home: string;
  readonly quotaBytes: number;
  readonly endpoints: readonly string[];
  /** What is wrong, each beginning with the name of a node or of the home. */
  readonly faults: readonly string[];
}

/** Lists the stores, and the doors that they lack. */
export function Stores(): JSX.Element {
  const { answer, error } = useAnswer<{ readonly stores: readonly ListedStore[] }>("ask/stores");
  const { stores = [] } = answer ?? {};
  return (
    <section class="wide">
      <h2>Stores</h2>
      <Note
        error={error}
        isEmpty={answer?.stores.length === 0}
        empty="No stores. Create one with meridian store create."
      />
      {stores.length === 0 ? null : (
        <Table heads={["store", "protocol", "port", "home", "quota", "doors"]}>
          {stores.map(({ name, protocol, port, home, quotaBytes, endpoints, faults }) => (
            <tr>
              <th scope="row">{name}</th>
              <td>{protocol}</td>
              <td class="number">{port}</td>
              <td class={faults.some((it) => it.startsWith(`${home}:`)) ? "bad" : ""}>{home}</td>
              <td class="number">{quotaBytes > 0 ? bytes(quotaBytes) : "none"}</td>
              <td
                class={faults.length > 0 ? "number warning" : "number"}
                title={endpoints.join("\n")}
              >
                {endpoints.length}
              </td>
            </tr>
          ))}
        </Table>
      )}
      {[...new Set(stores.flatMap(({ faults }) => faults))].map((fault) => (
        <p class="warning note">{fault}</p>
      ))}
    </section>
  );
}
