import type { JSX } from "preact";
import { amount, duration } from "../format.ts";
import { NodeLink } from "../names.tsx";
import { Lacking, Note, useAnswer } from "../query.tsx";
import { type Column, ColumnTable } from "../table.tsx";

/** A `DoorClient` of the admin API, with its node. */
interface Client {
  readonly node: string;
  readonly address: string;
  readonly program: string;
  readonly sessionId: number;
  readonly connectedMs: number;
  readonly requests: number;
  readonly watches: number;
}

interface ClientList {
  /** The busiest clients. */
  readonly clients: readonly Client[];
  readonly count: number;
  readonly unreachable: readonly string[];
}

/** Lists the clients at a store's doors. */
export function StoreClients({ name }: { readonly name: string }): JSX.Element {
  const { answer, error } = useAnswer<ClientList>("ask/clients", { store: name });
  const { clients = [], count = 0, unreachable = [] } = answer ?? {};
  const columns: readonly (Column<Client> | false)[] = [
    { head: "address", cell: ({ address }) => address },
    clients.some(({ program }) => program !== "") && {
      head: "program",
      class: "words",
      cell: ({ program }) => <bdi>{program}</bdi>,
    },
    { head: "node", cell: ({ node }) => <NodeLink name={node} /> },
    clients.some(({ sessionId }) => sessionId !== 0) && {
      head: "session",
      cell: ({ sessionId }) => sessionId || "",
    },
    { head: "connected for", class: "figure", cell: ({ connectedMs }) => duration(connectedMs) },
    { head: "requests", class: "figure", cell: ({ requests }) => amount(requests) },
    { head: "watches", class: "figure", cell: ({ watches }) => amount(watches) },
  ];
  return (
    <section class="wide">
      <h2>Clients</h2>
      <Lacking what="the clients" of={unreachable} />
      <Note
        error={error}
        isEmpty={answer?.count === 0 && unreachable.length === 0}
        empty="No client is connected."
      />
      {clients.length > 0 ? <ColumnTable class="clients" columns={columns} rows={clients} /> : null}
      {count > clients.length ? (
        <p class="more">{`${amount(count - clients.length)} more: see meridian doors.`}</p>
      ) : null}
    </section>
  );
}
