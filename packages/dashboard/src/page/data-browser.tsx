import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { duration, timeOfDay } from "./format.ts";
import { ask } from "./state.ts";
import { Table } from "./table.tsx";

/** A znode, as reported by the server. */
interface FoundNode {
  readonly path: string;
  readonly data: string;
  readonly encoding?: "base64";
  /** Consistency level of the node's zone. */
  readonly consistency: string;
  readonly zone: string;
  readonly owner: string;
  /** When the node was read, and how old the copy may have been then, if that is known. */
  readonly readAtMs: number;
  readonly stalenessMs?: number;
  readonly stat: Readonly<Record<string, unknown>>;
  readonly siblings: readonly { readonly data: string; readonly region: string }[];
  readonly children: readonly string[];
  readonly more: boolean;
}

/** A browser for the tree, which shows one node at a time. */
export function DataBrowser(): JSX.Element {
  const [path, setPath] = useState("/");
  const [node, setNode] = useState<FoundNode>();
  const [error, setError] = useState("");
  useEffect(() => {
    let isCurrent = true;
    ask<FoundNode>("ask/data", { path }).then(
      (found) => {
        if (!isCurrent) return;
        setNode(found);
        setError("");
      },
      (failure: unknown) => {
        if (!isCurrent) return;
        setNode(undefined);
        setError((failure as Error).message);
      },
    );
    return () => (isCurrent = false);
  }, [path]);
  const go = (event: Event): void => {
    event.preventDefault();
    const [field] = event.target as HTMLFormElement & [HTMLInputElement];
    setPath(field.value || "/");
  };
  return (
    <section class="wide">
      <h2>Data</h2>
      <form onSubmit={go}>
        <label>
          {"Path "}
          <input name="path" value={path} key={path} autocomplete="off" spellcheck={false} />
        </label>
        <button type="submit">Show</button>
        <button type="button" disabled={path === "/"} onClick={() => setPath(parentOf(path))}>
          Up
        </button>
      </form>
      {error === "" ? null : <p class="bad">{error}</p>}
      {node === undefined ? null : <NodeDetails node={node} onPath={setPath} />}
    </section>
  );
}

function NodeDetails(props: {
  readonly node: FoundNode;
  readonly onPath: (path: string) => void;
}): JSX.Element {
  const { node, onPath } = props;
  const { children, data, encoding, siblings, stat, more } = node;
  const age =
    node.stalenessMs !== undefined ? `at most ${duration(node.stalenessMs)} old` : "of unknown age";
  const read = `read at ${timeOfDay(node.readAtMs)} from a replica ${age}`;
  const below = node.path === "/" ? "" : node.path;
  return (
    <div class="columns">
      <div>
        <h3>{`${children.length}${more ? "+" : ""} children`}</h3>
        <ul class="children">
          {children.map((name) => (
            <li>
              <button type="button" onClick={() => onPath(`${below}/${name}`)}>
                {name}
              </button>
            </li>
          ))}
        </ul>
      </div>
      <div>
        <h3>{`${node.consistency}, owned by ${node.owner}`}</h3>
        <p class="quiet">{`zone ${node.zone}; ${read}`}</p>
        <pre>{data === "" ? "no data" : data}</pre>
        {encoding === undefined ? null : <p class="quiet">base64</p>}
        {siblings.length === 0 ? null : <h3>Concurrent values</h3>}
        {siblings.map((sibling) => (
          <pre>{`${sibling.region}: ${sibling.data}`}</pre>
        ))}
      </div>
      <Table heads={["stat", ""]}>
        {Object.entries(stat).map(([name, value]) => (
          <tr>
            <th scope="row">{name}</th>
            <td class="number">{typeof value === "string" ? value : JSON.stringify(value)}</td>
          </tr>
        ))}
      </Table>
    </div>
  );
}

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
