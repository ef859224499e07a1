/**
 * How a counter, a set or a map shows its layout. A whole value is the data of its root. A spread
 * value has a root that was never given a value, and parts below it. A restore or an import can put
 * either into a zone of the other layout, whose readers and writers then refuse it.
 */
import { parseCounter, parseJson } from "@meridian/merge";
import type { Layout } from "./layout.ts";
import { nameOf } from "./path.ts";
import { shell } from "./shell.ts";

/** The types of values that have a layout. */
export type ValueType = "counter" | "set" | "map";

/** A znode with its data as text. */
type TextNode = Readonly<Record<"path" | "text", string>>;

/** What a reader finds of a value that is stored in another layout than its zone's, by type. */
export const misreadings: Readonly<Record<string, string>> = {
  counter: "the counter would read 0",
  set: "the set would be empty",
  map: "the map would be empty",
};

/** How many children of a root are searched for a part. All children of a spread value are. */
export const partsSampled = 20;

const emptyTexts: Readonly<Record<ValueType, string>> = { counter: "0", set: "[]", map: "{}" };

/** The type of the whole value that a text can be, if any. */
export function typeOfValue(text: string): ValueType | undefined {
  if (text === "") return undefined;
  if (parseCounter(text) !== undefined) return "counter";
  const json = parseJson(text);
  if (typeof json !== "object" || json === null) return undefined;
  return Array.isArray(json) ? "set" : "map";
}

/** Whether a text is a whole value of a type, other than 0 or the empty one. */
export function holdsValue(type: ValueType, text: string): boolean {
  if (typeOfValue(text) !== type) return false;
  if (type === "counter") return parseCounter(text)?.value !== 0;
  return Object.keys(parseJson(text) as object).length > 0;
}

/**
 * Whether a root has never been given a value. A zone with the policy of a type stores the empty
 * value for a znode that is created without data, so that value counts only once it has been set.
 */
export function isUnset(root: { readonly text: string; readonly version: number }): boolean {
  return root.text === "" || (root.version === 0 && Object.values(emptyTexts).includes(root.text));
}

/**
 * Whether a znode is named as a part of a spread counter or set is. A region's share has that
 * region's name, and an element its own text as its name. A map's fields have no such mark.
 */
export function isNamedAsPart(
  type: string,
  { path, text }: TextNode,
  regions: readonly string[],
): boolean {
  const name = nameOf(path);
  if (type === "counter") return regions.includes(name);
  return type === "set" && name === encodeURIComponent(text);
}

/** Whether a znode can be a part of a spread value: a region's share, an element or a field. */
export function isPart(type: ValueType, node: TextNode, regions: readonly string[]): boolean {
  if (type !== "map" && !isNamedAsPart(type, node, regions)) return false;
  if (type === "counter") return typeOfValue(node.text) === "counter";
  return parseJson(node.text) !== undefined;
}

/** The command with which an operator says that a root's children are no parts of it. */
export function markingOf(type: ValueType, path: string): string {
  return shell`\`meridian set ${path} ${emptyTexts[type]}\``;
}

/** The refusal of a value that has the layout `found`, in a zone of the other layout. */
export function misplacedValue(
  type: ValueType,
  path: string,
  found: Layout,
): { readonly code: "UNSUPPORTED"; readonly message: string } {
  const anew = "delete it and write it anew, or restore it into a zone of its former kind";
  const message =
    found === "spread"
      ? `the ${type} at ${path} is stored in child znodes, but its zone keeps it in one: ` +
        `${anew}. If the children are no parts of it, run ${markingOf(type, path)}`
      : `the ${type} at ${path} is stored in one znode, but its zone keeps it in children: ` +
        `${anew}. ` +
        shell`If that znode's data is no part of it, run \`meridian set ${path} ''\``;
  return { code: "UNSUPPORTED", message };
}
