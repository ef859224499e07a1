import type { ComponentChildren, JSX } from "preact";

/** A table with column headers. Pass the rows as `<tr>` children. */
export function Table(props: {
  readonly heads: readonly string[];
  readonly class?: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="scroll">
      <table class={props.class}>
        <thead>
          <tr>
            {props.heads.map((head) => (
              <th scope="col">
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
