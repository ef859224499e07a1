import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { View } from "../../server/view.ts";
import { amount, binaryBytes } from "../format.ts";
import { type ListedStore, type Use, useStores } from "./listed-store.ts";
import { NodeLink, StoreLink } from "../names.tsx";
import { Note } from "../query.tsx";
import { linkTo } from "../route.ts";
import { storeRows, StoreTable } from "./store-table.tsx";
import { type Column, ColumnTable, Table } from "../table.tsx";

/** Maximum number of stores on the overview. A longer list gets a filter. */
const overviewMax = 8;
/** Maximum number of rows in a table of uses. */
const usesMax = 50;

/** The stores on the overview, if the platform has any. */
export function StoreSummary({ view }: { readonly view: View }): JSX.Element | null {
  const rows = storeRows(view);
  if (rows.length === 0) return null;
  const rest = rows.slice(overviewMax);
  const unwell = rest.filter(({ health }) => health?.verdict !== "good").length;
  return (
    <section class="wide tall">
      <h2 class="title">
        Stores <a href={linkTo("stores")}>all stores</a>
      </h2>
      <StoreTable rows={rows.slice(0, overviewMax)} view={view} />
      {rest.length === 0 ? null : (
        <p class="more">
          <a href={linkTo("stores")}>{`${rest.length} more`}</a>
          {unwell === 0 ? ", all ok" : `, ${unwell} of them not ok`}
        </p>
      )}
    </section>
  );
}

/** Lists all stores, what they use of the nodes, and the removed stores that keep data. */
export function Stores({ view }: { readonly view: View }): JSX.Element {
  const { answer, error } = useStores();
  const [filter, setFilter] = useState("");
  const { stores: all = [] } = answer ?? {};
  const listed = all.filter(({ state }) => state !== "removed");
  const rows = storeRows(view, listed);
  const shown = rows.filter(({ name }) => name.toLowerCase().includes(filter.trim().toLowerCase()));
  return (
    <>
      <section class="wide tall">
        <h2>Stores</h2>
        {rows.length <= overviewMax && filter === "" ? null : (
          <div class="controls">
            <input
              type="search"
              aria-label="name"
              placeholder="Filter by name"
              onInput={({ currentTarget }) => setFilter(currentTarget.value)}
            />
            <span class="quiet">{`${shown.length} of ${rows.length}`}</span>
          </div>
        )}
        <Note
          error={error}
          isEmpty={answer !== undefined && rows.length === 0}
          empty="No stores. Create one with meridian store create."
        />
        {shown.length === 0 ? null : <StoreTable rows={shown} view={view} />}
      </section>
      <Uses
        title="What stores use of their busiest nodes"
        stores={shown.flatMap((row) => row.listed ?? [])}
        isNamed
      />
      <Removed stores={all.filter(({ state }) => state === "removed")} />
    </>
  );
}

/** Lists what stores hold. Those at a limit come first. */
export function Uses(props: {
  readonly title: string;
  readonly stores: readonly ListedStore[];
  /** Whether each row names its store. */
  readonly isNamed?: boolean;
}): JSX.Element | null {
  const { title, stores, isNamed = false } = props;
  const rows = stores
    .flatMap(({ name, uses }) => uses.map((use) => ({ ...use, name })))
    .filter(({ count, share, refused }) => count > 0 || share > 0 || refused > 0)
    .sort((a, b) => Number(b.isAtLimit) - Number(a.isAtLimit) || b.share - a.share);
  if (rows.length === 0) return null;
  const columns: readonly (Column<Use & { readonly name: string }> | false)[] = [
    isNamed && { head: "store", cell: ({ name }) => <StoreLink name={name} /> },
    {
      head: "resource",
      cell: ({ resource, isAtLimit }) =>
        isAtLimit ? <span class="warning">{`${resource}, at its limit`}</span> : resource,
    },
    { head: "node", cell: ({ node }) => <NodeLink name={node} /> },
    { head: "held", class: "figure", cell: ({ count }) => amount(count) },
    { head: "share", class: "figure", cell: ({ share }) => `${(100 * share).toFixed(1)} %` },
    { head: "refused", class: "figure", cell: ({ refused }) => amount(refused) },
    rows.some(({ caller }) => caller !== "") && {
      head: "largest caller",
      class: "words",
      cell: ({ caller }) => caller,
    },
  ];
  return (
    <section class="wide">
      <h2>{title}</h2>
      <ColumnTable class="stores-uses" columns={columns} rows={rows.slice(0, usesMax)} />
      {rows.length <= usesMax ? null : (
        <p class="more">{`${amount(rows.length - usesMax)} more, each on its store's page`}</p>
      )}
    </section>
  );
}

function Removed({ stores }: { readonly stores: readonly ListedStore[] }): JSX.Element | null {
  if (stores.length === 0) return null;
  return (
    <section class="wide">
      <h2>Removed stores that keep their data</h2>
      <Table heads={["store", "protocol", "root", "home", "size", "to delete it"]}>
        {stores.map(({ name, protocol, root, home, facts }) => (
          <tr>
            <th scope="row">{name}</th>
            <td>{protocol}</td>
            <td>{root}</td>
            <td>{home}</td>
            <td>{binaryBytes(facts?.bytes)}</td>
            <td>
              <code>{`meridian store rm ${name} --delete-data`}</code>
            </td>
          </tr>
        ))}
      </Table>
    </section>
  );
}
