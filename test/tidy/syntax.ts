import { type Comment, type Node, parseSync, visitorKeys } from "oxc-parser";
import type { TextFile } from "./repository.ts";

/** A parsed source file. Offsets count UTF-16 code units from the start of the text. */
export interface Source extends TextFile {
  readonly nodes: readonly Placed[];
  readonly comments: readonly Comment[];
  /** Returns the 1-based line number of an offset. */
  lineOf(offset: number): number;
}

/** A syntax tree node and its parent. */
export interface Placed {
  readonly node: Node;
  readonly parent: Node | undefined;
}

/** A specifier that a file imports or re-exports from. */
export interface Import {
  readonly specifier: string;
  /** Whether the statement is an `import type` or `export type`, which loads nothing. */
  readonly isType: boolean;
  readonly line: number;
}

/** Parses a TypeScript or JavaScript file. @throws {Error} on a syntax error. */
export function parse(file: TextFile): Source {
  const { program, comments, errors } = parseSync(file.path, file.text);
  const [error] = errors;
  if (error !== undefined) throw new Error(`${file.path}: ${error.message}`);
  const starts = lineStarts(file.text);
  return {
    ...file,
    comments,
    nodes: flatten(program),
    lineOf: (offset) => starts.findLastIndex((start) => start <= offset) + 1,
  };
}

/** Returns all imports with a literal specifier: static, dynamic and type imports. */
export function imports(source: Source): Import[] {
  return source.nodes.flatMap(({ node }) => {
    const from = importedFrom(node);
    if (from?.type !== "Literal" || typeof from.value !== "string") return [];
    const kinds = [
      "importKind" in node && node.importKind,
      "exportKind" in node && node.exportKind,
    ];
    return [
      { specifier: from.value, isType: kinds.includes("type"), line: source.lineOf(from.start) },
    ];
  });
}

/** The name of an identifier or plain key; undefined for anything else. */
export function nameOf(node: Node | null | undefined): string | undefined {
  return node?.type === "Identifier" ? node.name : undefined;
}

function importedFrom(node: Node): Node | null | undefined {
  if (node.type === "CallExpression") {
    return isResolve(node.callee) ? (node.arguments[0] as Node | undefined) : undefined;
  }
  return "source" in node ? node.source : undefined;
}

/** Matches `import.meta.resolve`, `require` and `require.resolve`, which count as imports. */
function isResolve(callee: Node): boolean {
  if (nameOf(callee) === "require") return true;
  if (callee.type !== "MemberExpression" || nameOf(callee.property) !== "resolve") return false;
  return callee.object.type === "MetaProperty" || nameOf(callee.object) === "require";
}

/** Returns all nodes in source order. */
function flatten(root: Node): Placed[] {
  const placed: Placed[] = [{ node: root, parent: undefined }];
  // The array grows during iteration, so appended nodes are visited too.
  for (const { node } of placed) {
    for (const child of children(node)) placed.push({ node: child, parent: node });
  }
  return placed.sort((left, right) => left.node.start - right.node.start);
}

function children(node: Node): Node[] {
  const fields = node as unknown as Readonly<Record<string, Node | (Node | null)[] | null>>;
  return (visitorKeys[node.type] ?? [])
    .flatMap((key) => fields[key] ?? [])
    .filter((child) => child !== null);
}

function lineStarts(text: string): number[] {
  return [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)];
}
