import type { ComponentChildren, JSX } from "preact";

/** A table with column headers. Pass the rows as `<tr>` children. */
export function Table(props: {
  readonly heads: readonly string[];
  readonly headClasses?: readonly (string | undefined)[];
  readonly class?: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="scroll">
      <table class={props.class}>
        <thead>
          <tr>
            {props.heads.map((head, at) => (
              <th scope="col" class={props.headClasses?.[at]}>
                <span>{head}</span>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{props.children}</tbody>
      </table>
    </div>
  );
}

/** A column of a `ColumnTable`. */
export interface Column<Row> {
  readonly head: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** `figure` aligns to the right, and `words` wraps. */
  readonly class?: "figure" | "words";
}

/** A table whose first column names the rows. A column that is `false` is left out. */
export function ColumnTable<Row>(props: {
  readonly columns: readonly (Column<Row> | false)[];
  readonly rows: readonly Row[];
  readonly class: string;
  /** Keeps the focus on a row's link while rows change places. */
  readonly keyOf?: (row: Row) => string;
}): JSX.Element {
  const columns = props.columns.filter((column) => column !== false);
  return (
    <Table
      class={`columned ${props.class}`}
      heads={columns.map(({ head }) => head)}
      headClasses={columns.map((column) => column.class)}
    >
      {props.rows.map((row) => (
        <tr key={props.keyOf?.(row)}>
          {columns.map(({ cell, class: kind }, at) =>
            at === 0 ? <th scope="row">{cell(row)}</th> : <td class={kind}>{cell(row)}</td>,
          )}
        </tr>
      ))}
    </Table>
  );
}
