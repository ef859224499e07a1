import type { Node } from "oxc-parser";
import { type Breach, breach } from "./repository.ts";
import { type Source, nameOf } from "./syntax.ts";

/**
 * Finds values that are put into a command without the `shell` tag, which quotes them. A value is
 * part of a command if it follows a program's name or a flag, or if a flag follows it.
 */
export function commandBreaches(source: Source): Breach[] {
  if (exempt.some((prefix) => source.path.startsWith(prefix))) return [];
  return source.nodes.flatMap(({ node, parent }) => {
    const isPart = parent !== undefined && (isSum(parent) || isQuoting(parent));
    if (isPart || !(isSum(node) || node.type === "TemplateLiteral")) return [];
    const pieces = piecesOf(node);
    return pieces.flatMap((piece, at) => {
      if (typeof piece === "string") return [];
      if (!isInCommand(textOf(pieces.slice(0, at)), textOf(pieces.slice(at + 1)))) return [];
      const value = source.text.slice(piece.start, piece.end);
      const what = `${value} is not quoted for the shell: tag its command with \`shell\``;
      return [breach(source.path, source.lineOf(piece.start), what)];
    });
  });
}

const exempt = [
  // The examples of help pages are constant.
  "packages/cli/src/command/",
  // systemd has its own rules of quoting.
  "packages/fleet/src/deployment/backup/unit.ts",
  // The name of a span is no command.
  "packages/client/src/tracing.ts",
  // These cannot import the tag, and insert only a store's or a host's name, which is a plain word.
  "packages/dashboard/src/page/stores/stores.tsx",
  "packages/transport/src/grpc/credentials/server-name.ts",
];

/** Matches text that ends inside a command of a known program, or after a flag. */
const openCommand =
  /(?:(?:^|[`(]|[:;] |run |with |  )(?:meridian|etcdctl|export) [^`;,:()\n]*|--[a-z-]+ '?)$/;
/** Matches the start of a code span that has several words, such as "chmod o= ". */
const openSpan = /^[a-z][\w-]* /;

function isInCommand(before: string, after: string): boolean {
  const spans = before.split("`");
  const isInSpan = spans.length % 2 === 0 && openSpan.test(spans.at(-1) ?? "");
  return isInSpan || openCommand.test(before) || /^'? --[a-z]/.test(after);
}

/** Returns the constant texts and the unquoted values of a message, in order. */
function piecesOf(node: Node): (string | Node)[] {
  if (node.type === "BinaryExpression" && isSum(node)) {
    return [...piecesOf(node.left), ...piecesOf(node.right)];
  }
  if (node.type === "Literal") return [String(node.value)];
  if (node.type === "TaggedTemplateExpression" && isQuoting(node)) {
    return [textOf(piecesOf(node.quasi))];
  }
  if (node.type !== "TemplateLiteral") return [node];
  return node.quasis.flatMap(({ value }, at) => {
    const inserted = node.expressions[at];
    const text = value.cooked ?? value.raw;
    if (inserted === undefined) return [text];
    return [text, isQuoting(inserted) ? "VALUE" : inserted];
  });
}

function textOf(pieces: readonly (string | Node)[]): string {
  return pieces.map((piece) => (typeof piece === "string" ? piece : "VALUE")).join("");
}

function isSum(node: Node): boolean {
  return node.type === "BinaryExpression" && node.operator === "+";
}

function isQuoting(node: Node): boolean {
  return node.type === "TaggedTemplateExpression" && nameOf(node.tag) === "shell";
}
