import type { Node } from "oxc-parser";
import { type Breach, breach } from "./repository.ts";
import type { Source } from "./syntax.ts";

/**
 * Finds several assignments that are packed into one, as in `const [a, b] = [x, y]`. A swap,
 * `[a, b] = [b, a]`, is allowed. So is taking apart a list that is built with a spread.
 */
export function packingBreaches(source: Source): Breach[] {
  const textOf = (node: Node | null): string =>
    node === null ? "" : source.text.slice(node.start, node.end);
  return source.nodes.flatMap(({ node }) => {
    const sides = sidesOf(node);
    if (sides?.target.type !== "ArrayPattern") return [];
    const list = unwrapped(sides.value);
    if (list.type !== "ArrayExpression") return [];
    if (list.elements.some((element) => element?.type === "SpreadElement")) return [];
    const targets = sides.target.elements.map(textOf).toSorted();
    const values = list.elements.map(textOf).toSorted();
    if (targets.join() === values.join()) return [];
    const line = source.lineOf(node.start);
    return [breach(source.path, line, "packed assignments: write one statement for each")];
  });
}

/** Returns the two sides of a declaration or an assignment. */
function sidesOf(node: Node): { target: Node; value: Node } | undefined {
  if (node.type === "AssignmentExpression") return { target: node.left, value: node.right };
  if (node.type !== "VariableDeclarator" || node.init === null) return undefined;
  return { target: node.id, value: node.init };
}

/** Returns an expression without the casts and parentheses around it. */
function unwrapped(node: Node): Node {
  const isWrapper =
    node.type === "TSAsExpression" ||
    node.type === "TSSatisfiesExpression" ||
    node.type === "ParenthesizedExpression";
  return isWrapper ? unwrapped(node.expression) : node;
}
