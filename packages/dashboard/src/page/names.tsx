import type { JSX } from "preact";
import type { View } from "../server/view.ts";
import { wordsOf } from "./event-filter.ts";
import { linkTo } from "./route.ts";

/** A link to a node's page. */
export function NodeLink({ name }: { readonly name: string }): JSX.Element {
  return (
    <a class="node" href={linkTo("nodes", name)}>
      {name}
    </a>
  );
}

/** A link to a store's page. */
export function StoreLink({ name }: { readonly name: string }): JSX.Element {
  return (
    <a class="store" href={linkTo("stores", name)}>
      {name}
    </a>
  );
}

/** Shows a sentence with links for its nodes and stores, and with its `commands` as code. */
export function Linked(props: { readonly text: string; readonly view: View }): JSX.Element {
  const { nodes, stores = [] } = props.view;
  const linked = (text: string): readonly (JSX.Element | string)[] =>
    wordsOf(text).map((word, at, words) => {
      // A store may be named like any word, so only "store NAME" is a link.
      if (words[at - 2] === "store" && stores.some(({ name }) => name === word))
        return <StoreLink name={word} />;
      return nodes.some(({ name }) => name === word) ? <NodeLink name={word} /> : word;
    });
  const parts = props.text.split(/`([^`]+)`/);
  return <>{parts.map((part, at) => (at % 2 === 0 ? linked(part) : <code>{part}</code>))}</>;
}
