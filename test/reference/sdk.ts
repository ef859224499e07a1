import type { Node } from "oxc-parser";

import { nameOf, type Source } from "../tidy/syntax.ts";
import { type Declaration, Declarations, docBefore } from "./declarations.ts";
import { blocks, code, entry, indented, link, prose, type Sections } from "./markdown.ts";

const index = "packages/client/dist/index.d.ts";

const columnsMax = 110;

/** The names that a new user needs first. The others follow by topic. */
const leading: readonly string[] = ["connect", "ConnectOptions", "Meridian", "MeridianError"];

/** Headings by the file that declares a name. The first match counts. */
const topics: readonly (readonly [string, RegExp])[] = [
  ["Operation options", /\/(?:options|operation-options|router|route)\.d\.ts$/],
  ["Results", /\/(?:result|receipt|write-receipts)\.|\/causality\/|\/wire\/dist\/(?!fencing)/],
  ["Watches, change streams and caches", /\/(?:watch|changes|cache|subtree)\//],
  ["Locks, elections and barriers", /\/(?:locks|fencing|barriers|waiting)[/-]/],
  ["Queues", /\/queues\//],
  ["Membership and discovery", /\/(?:membership|discovery)\//],
  ["Counters, shared values and conflicts", /\/(?:counters|shared-values)\//],
  ["Zones, regions and homes", /\/(?:zones|zoning|homes|sealing)\//],
  ["Low-level interfaces", /./],
];

/** A property or method of a class or an interface. */
interface Member {
  readonly name: string;
  readonly signature: string;
  readonly doc: string;
}

/** The sections of sdk.md, from the declarations of the built client. */
export function sdkSections(): Sections {
  const declarations = new Declarations();
  const names = declarations.exportsOf(index).toSorted();
  const declared = (name: string): Declaration => {
    const found = declarations.find(index, name);
    if (found === undefined) throw new Error(`the client's export ${name} has no declaration`);
    return found;
  };
  const topicOf = (name: string): string | undefined =>
    topics.find(([, files]) => files.test(declared(name).source.path))?.[0];
  const others = names.filter((name) => !leading.includes(name));
  const groups = [
    { title: "Client", members: leading },
    ...topics.map(([title]) => ({
      title,
      members: others.filter((one) => topicOf(one) === title),
    })),
  ];
  return {
    contents: groups
      .map(({ title, members }) => entry(title, [], members.map((one) => link(one)).join(", ")))
      .join("\n"),
    exports: blocks(
      ...groups.flatMap(({ title, members }) => [
        `## ${title}`,
        ...members.map((name) => section(name, declared(name), declarations)),
      ]),
    ),
  };
}

function section(name: string, declaration: Declaration, declarations: Declarations): string {
  const { source, node, doc } = declaration;
  const members = membersOf(declaration, declarations);
  const body = bodyOf(node);
  const head = textOf(source, node.start, body === undefined ? node.end : body.start).replace(
    /^declare /,
    "",
  );
  const isLongAlias = node.type === "TSTypeAliasDeclaration" && head.length > columnsMax;
  return blocks(
    `### ${name}`,
    isLongAlias ? indented(wrapped(head)) : code(head),
    ...withoutExamples(doc).split("\n\n").map(docText),
    members.map((one) => entry(code(one.signature), [], docText(one.doc))).join("\n"),
  );
}

/** The public members, inherited ones first. An undocumented override inherits its docstring. */
function membersOf({ source, node }: Declaration, declarations: Declarations): readonly Member[] {
  const inherited = basesOf(node)
    .flatMap((name) => declarations.find(source.path, name) ?? [])
    .flatMap((base) => membersOf(base, declarations))
    .filter(({ name }) => name !== "constructor");
  const own = (bodyOf(node)?.body ?? [])
    .filter((member) => isPublic(member, source, declarations))
    .map((member): Member => {
      const name = "key" in member ? textOf(source, member.key.start, member.key.end) : "";
      const doc = docBefore(source, member) || inherited.find((one) => one.name === name)?.doc;
      return { name, signature: signatureOf(source, member), doc: doc ?? "" };
    });
  return [...inherited.filter(({ name }) => !own.some((one) => one.name === name)), ...own];
}

/** A constructor is internal if it takes a type that the client does not export. */
function isPublic(member: Node, source: Source, declarations: Declarations): boolean {
  if ("accessibility" in member && (member.accessibility ?? "public") !== "public") return false;
  if ("key" in member && member.key.type === "PrivateIdentifier") return false;
  if (!("kind" in member) || member.kind !== "constructor") return true;
  const types = textOf(source, member.start, member.end).match(/\b[A-Z]\w+/g) ?? [];
  return types.every((name) => {
    const isOwn = declarations.find(source.path, name) !== undefined;
    return !isOwn || declarations.find(index, name) !== undefined;
  });
}

function bodyOf(node: Node): (Node & { readonly body: readonly Node[] }) | undefined {
  const hasBody = node.type === "ClassDeclaration" || node.type === "TSInterfaceDeclaration";
  return hasBody ? node.body : undefined;
}

function basesOf(node: Node): readonly string[] {
  if (node.type === "ClassDeclaration") return [nameOf(node.superClass) ?? []].flat();
  if (node.type !== "TSInterfaceDeclaration") return [];
  return node.extends.flatMap(({ expression }) => nameOf(expression) ?? []);
}

function signatureOf(source: Source, member: Node): string {
  const text = textOf(source, member.start, member.end);
  return text.replace(/^get (\w+)\(\)/, "$1").replace(/^(\w+\?: .*) \| undefined$/, "$1");
}

/** Source text on one line, without comments and without `readonly` on properties. */
function textOf({ text }: Source, start: number, end: number): string {
  return text
    .slice(start, end)
    .replaceAll(/\/\*.*?\*\//gs, "")
    .replaceAll(/\breadonly (?=\w+\??[: ](?!\|))|import\("[^"]+"\)\./g, "")
    .replaceAll(/\s+/g, " ")
    .replace(/;? ?$/, "");
}

/** Breaks a long type before the alternatives of a union, or after a comma. */
function wrapped(text: string): string {
  const line = new RegExp(`(.{1,${columnsMax}})(?:$|(?<=,) | (?=\\| [({"]))`, "g");
  return text.replaceAll(line, "$1\n  ").trim();
}

/** Examples in docstrings are fragments that no test runs. The recipe pages have complete ones. */
function withoutExamples(doc: string): string {
  return doc.replaceAll(/^```.*?^```$/gms, "");
}

function docText(doc: string): string {
  return prose(
    withoutExamples(doc)
      .replaceAll(/@throws \{(\w+)\}/g, "Throws `$1`:")
      .replaceAll("@throws", "Throws")
      .replaceAll(/(?<=Throws `\w+`):(?= [a-z])/g, "")
      .replaceAll("@returns", "Returns")
      .replaceAll(/@param (\w+)/g, "`$1`:")
      .replaceAll("@deprecated", "Deprecated:"),
  );
}
