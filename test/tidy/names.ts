import type { Node } from "oxc-parser";
import { type Breach, breach } from "./repository.ts";
import { type Source, nameOf } from "./syntax.ts";

/** Finds file and folder names that are not kebab-case nouns, or that are too generic. */
export function pathBreaches(path: string): Breach[] {
  if (path.endsWith(".proto")) return []; // buf requires lower_snake_case here
  return path.split("/").flatMap((part) => {
    // These names are dictated by their tools.
    if (part.startsWith(".") || /^([A-Z]+(\.md)?|Dockerfile|Chart\.yaml)$/.test(part)) return [];
    if (/^(__init__\.py|[a-z]+_test\.go)$/.test(part)) return [];
    if (!/^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9-]+)*$/.test(part)) {
      return [breach(path, 1, `${part} is not kebab-case`)];
    }
    const empty = part.split(/[-.]/).find((word) => emptyWords.has(word));
    return empty === undefined ? [] : [breach(path, 1, `"${empty}" in a name says nothing`)];
  });
}

/** Finds type and member names that use a prefix or suffix instead of a meaningful name. */
export function declarationBreaches(source: Source): Breach[] {
  return source.nodes.flatMap(({ node }) => {
    const what = badDeclaration(node);
    return what === undefined ? [] : [breach(source.path, source.lineOf(node.start), what)];
  });
}

/** Finds classes whose name another class of `sources` has too, in whatever package. */
export function twinBreaches(sources: readonly Source[]): Breach[] {
  const first = new Map<string, string>();
  return sources.flatMap((source) =>
    source.nodes.flatMap(({ node }) => {
      const name = node.type === "ClassDeclaration" ? nameOf(node.id) : undefined;
      if (name === undefined) return [];
      const other = first.get(name);
      first.set(name, other ?? source.path);
      if (other === undefined) return [];
      return [breach(source.path, source.lineOf(node.start), `${other} has a class ${name} too`)];
    }),
  );
}

function badDeclaration(node: Node): string | undefined {
  if (types.has(node.type) && "id" in node) {
    const name = nameOf(node.id as Node | null) ?? "";
    if (/(Impl|Manager|Helpers?|Utils?)$/.test(name)) return `${name} has a suffix without meaning`;
    return /^I[A-Z][a-z]/.test(name) ? `${name} has an I in front` : undefined;
  }
  if (node.type !== "PropertyDefinition" && node.type !== "MethodDefinition") return undefined;
  const name = nameOf(node.key) ?? "";
  return name.startsWith("_") ? `${name}: write #${name.slice(1)}` : undefined;
}

const types: ReadonlySet<string> = new Set([
  "ClassDeclaration",
  "TSInterfaceDeclaration",
  "TSTypeAliasDeclaration",
]);

const emptyWords: ReadonlySet<string> = new Set([
  "common",
  "helper",
  "helpers",
  "impl",
  "info",
  "manager",
  "misc",
  "util",
  "utils",
]);
