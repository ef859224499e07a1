// Writes src/generated from the proto files: an interface and a codec for every message, a table of
// constants for every enum, and a table of methods for every service. The parser comes from
// protobufjs. Its static code is not used: it keeps scalar defaults on prototypes (lost when a
// message is spread or compared), makes 64-bit fields Long objects, and keeps unknown fields.
//
// node packages/wire/generate.mjs           writes the files
// node packages/wire/generate.mjs --check   exits with 1 if they are out of date

import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join, relative, resolve } from "node:path";
import protobuf from "protobufjs";
import descriptor from "protobufjs/ext/descriptor.js";

const repository = resolve(import.meta.dirname, "../..");
const target = join(import.meta.dirname, "src/generated");
const protos = join(repository, "protos");
const sources = [...protosOf(join(protos, "meridian/v1")), ...protosOf(import.meta.dirname)];

/** For each scalar: its TypeScript type, wire type, default value and read expression. */
const PLAIN = {
  string: { type: "string", wire: 2, empty: '""', read: "readString(r)" },
  bytes: { type: "Uint8Array", wire: 2, empty: "EMPTY", read: "r.bytes()" },
  bool: { type: "boolean", wire: 0, empty: "false", read: "r.uint32() !== 0" },
  double: { type: "number", wire: 1, empty: "0", read: "r.double()" },
  uint32: { type: "number", wire: 0, empty: "0", read: "r.uint32()" },
  sint32: { type: "number", wire: 0, empty: "0", read: "r.sint32()" },
  int32: { type: "number", wire: 0, empty: "0", read: "r.int32()" },
  uint64: { type: "number", wire: 0, empty: "0", read: "readUint64(r)" },
  sint64: { type: "number", wire: 0, empty: "0", read: "readSint64(r)" },
  enum: { type: "number", wire: 0, empty: "0", read: "r.uint32()" },
};

/** Members of a oneof with this number or a higher one are rare. */
const rareFrom = 40;

/**
 * Members of a oneof that most messages of their type have. Their messages come without all others,
 * which read as undefined.
 */
const frequent = new Set([".meridian.v1.Command.set"]);

/** Messages that also pass within a process. They and their parts get a `fill` function. */
const unencoded = ["ClientFrame", "ServerFrame", "Response", "RelayFrame"];

/** The least and the greatest value of each kind of integer. */
const RANGES = {
  uint32: "0, 0xffff_ffff",
  enum: "0, 0xffff_ffff",
  int32: "-0x8000_0000, 0x7fff_ffff",
  sint32: "-0x8000_0000, 0x7fff_ffff",
  uint64: "0, Infinity",
  sint64: "-Infinity, Infinity",
};

const files = generate();
if (process.argv.includes("--check")) check(files);
else write(files);

function generate() {
  const root = new protobuf.Root();
  root.resolvePath = (_origin, path) => (path.startsWith("/") ? path : join(protos, path));
  root.loadSync(sources, { alternateCommentMode: true });
  root.resolveAll();
  const all = new Map(sources.map((source) => [source, { enums: [], types: [], services: [] }]));
  collect(root, all);
  const found = [...all].map(([source, part]) => [moduleName(source), module(source, part)]);
  found.push(["index.ts", index(all)], ["protos.ts", description()]);
  found.push(["fill.ts", fillers(unencoded.map((name) => root.lookupType(name)))]);
  return new Map(found.map(([name, text]) => [name, format(name, text)]));
}

function protosOf(directory) {
  const names = readdirSync(directory).filter((name) => name.endsWith(".proto"));
  return names.toSorted(byCodeUnits).map((name) => join(directory, name));
}

function collect(space, all) {
  for (const item of space.nestedArray) {
    const part = all.get(item.filename);
    if (item instanceof protobuf.Enum) part.enums.push(item);
    else if (item instanceof protobuf.Type) part.types.push(item);
    else if (item instanceof protobuf.Service) part.services.push(item);
    if (item instanceof protobuf.Type && item.nestedArray.length > 0) {
      throw new Error(`${item.fullName}: messages within messages are not generated`);
    }
    if (item instanceof protobuf.Namespace) collect(item, all);
  }
}

function module(source, part) {
  const body = [
    ...part.enums.map(enumeration),
    ...part.types.map((type) => `${face(type)}\n\n${writer(type)}\n\n${reader(type)}`),
    ...part.services.map(service),
  ].join("\n\n");
  return `${header(source)}\n${imports(source, part, body)}\n${body}\n`;
}

function header(source) {
  const name = relative(repository, source);
  return `/* oxlint-disable */
// Generated from ${name} by packages/wire/generate.mjs. Do not edit.\n`;
}

function imports(source, part, body) {
  const uses = (name) => new RegExp(`\\b${name}\\b`, "u").test(body);
  const pick = (names) => names.filter(uses).join(", ");
  const lines = [];
  if (part.types.length > 0) {
    lines.push('import type { Reader } from "protobufjs/minimal.js";');
    lines.push('import type { Writer } from "../writer.ts";');
  }
  const own = pick(["EMPTY", "codec", "readMapEntry", "readNested", "readString"]);
  const types = pick(["Codec", "Encodable", "Method"]);
  if (own !== "") lines.push(`import { ${own} } from "../codec.ts";`);
  if (types !== "") lines.push(`import type { ${types} } from "../codec.ts";`);
  const integers = pick(["readPackedUint64", "readSint64", "readUint64"]);
  if (integers !== "") lines.push(`import { ${integers} } from "../integers.ts";`);
  lines.push(...foreign(source, part));
  return lines.map((line) => `${line}\n`).join("");
}

/** Imports of messages that other files define. */
function foreign(source, part) {
  const wanted = new Map();
  const want = (type, names) => {
    if (!(type instanceof protobuf.Type) || type.filename === source) return;
    const set = wanted.get(type.filename) ?? new Set();
    for (const name of names) set.add(name);
    wanted.set(type.filename, set);
  };
  for (const type of part.types) {
    for (const { resolvedType } of type.fieldsArray) {
      if (resolvedType === null) continue;
      const { name } = resolvedType;
      want(resolvedType, [`type I${name}`, `read${name}`, `write${name}`]);
    }
  }
  for (const { methodsArray } of part.services) {
    for (const method of methodsArray) {
      for (const type of [method.resolvedRequestType, method.resolvedResponseType]) {
        want(type, [type.name, `type I${type.name}`]);
      }
    }
  }
  return [...wanted].map(
    ([from, names]) =>
      `import { ${[...names].toSorted(byCodeUnits).join(", ")} } from "./${moduleName(from)}";`,
  );
}

function enumeration(item) {
  const prefix = `${snake(item.name).toUpperCase()}_`;
  const lines = Object.entries(item.values).map(([name, number]) => {
    if (!name.startsWith(prefix)) throw new Error(`${item.fullName}: ${name} lacks its prefix`);
    return `${doc(item.comments[name])}\n${name.slice(prefix.length)}: ${number},`;
  });
  return [
    doc(item.comment),
    `export const ${item.name} = {\n${lines.join("\n")}\n} as const;`,
    `/** A value of ${item.name}. Decoded fields may contain other values from newer senders. */`,
    `export type ${item.name} = (typeof ${item.name})[keyof typeof ${item.name}];`,
  ].join("\n");
}

function face(type) {
  const { name } = type;
  const fields = type.fieldsArray.map(
    (field) => `${doc(field.comment)}\nreadonly ${field.name}: ${fieldType(field)};`,
  );
  return [
    doc(type.comment),
    fields.length === 0
      ? `export type I${name} = Readonly<Record<never, never>>;`
      : `export interface I${name} {\n${fields.join("\n")}\n}`,
    `/** Codec of ${name}. */`,
    `export const ${name}: Codec<I${name}> = codec("${name}", write${name}, read${name});`,
  ].join("\n");
}

/** The row of PLAIN for a scalar or enum, or undefined for a message. */
function plain(field) {
  if (field.resolvedType instanceof protobuf.Type) return undefined;
  const found = PLAIN[field.resolvedType === null ? field.type : "enum"];
  if (found === undefined) throw new Error(`${field.fullName}: ${field.type} is not generated`);
  return found;
}

function fieldType(field) {
  if (field.map) {
    if (field.keyType !== "string" || field.type !== "string") {
      throw new Error(`${field.fullName}: only maps of strings are generated`);
    }
    return "Readonly<Record<string, string>>";
  }
  const type = plain(field)?.type ?? `I${field.resolvedType.name}`;
  if (field.repeated) return `readonly ${type}[]`;
  return plain(field) === undefined ? `${type} | undefined` : type;
}

function writer(type) {
  const { name } = type;
  const lines = type.fieldsArray.map(writeField);
  const use = lines.length === 0 ? "_" : "";
  return [
    `export function write${name}(${use}m: Encodable<I${name}>, ${use}w: Writer): void {`,
    ...lines,
    "}",
  ].join("\n");
}

function writeField(field) {
  const value = `m.${field.name}`;
  const tag = (wire) => field.id * 8 + wire;
  const given = `if (${value} !== undefined`;
  if (field.map) {
    return `${given}) for (const [key, value] of Object.entries(${value})) {
      const start = w.begin(${tag(2)}); w.string(10, key); w.string(18, value ?? "");
      w.end(start); }`;
  }
  const kind = plain(field);
  if (field.repeated) {
    if (field.type === "uint64") {
      return `${given} && ${value}.length > 0) { w.packed(${tag(2)}, ${value}); }`;
    }
    if (kind !== undefined && kind.wire !== 2) {
      throw new Error(`${field.fullName}: this list is not generated`);
    }
    return `${given}) for (const item of ${value}) { ${put(field, "item", tag)} }`;
  }
  if (kind === undefined) return `${given}) { ${put(field, value, tag)} }`;
  if (field.partOf !== null) throw new Error(`${field.fullName}: scalars in a oneof`);
  const empty = field.type === "bytes" ? `${value}.length > 0` : `${value} !== ${kind.empty}`;
  return `${given} && ${empty}) { ${put(field, value, tag)} }`;
}

/** The statement that writes one value with its tag. */
function put(field, value, tag) {
  const kind = plain(field);
  if (kind === undefined) {
    const { name } = field.resolvedType;
    return `const start = w.begin(${tag(2)}); write${name}(${value}, w); w.end(start);`;
  }
  return `w.${field.resolvedType === null ? field.type : "uint32"}(${tag(kind.wire)}, ${value});`;
}

function reader(type) {
  const { name, fieldsArray: fields, oneofsArray: oneofs } = type;
  const body = [
    ...oneofs.map((one) => `let ${one.name}Is = 0; let ${one.name}: unknown;`),
    ...fields.filter((field) => field.partOf === null).map(local),
    "while (r.pos < r.len) { const tag = r.tag(); switch (tag) {",
    ...fields.map(readCase),
    "default: r.skipType(tag & 7, 0, tag >>> 3); } }",
    ...returnFrequent(name, fields),
    ...returnUsual(name, fields),
    `return { ${fields.map(result).join(", ")} };`,
  ];
  return `export function read${name}(r: Reader): I${name} {\n${body.join("\n")}\n}`;
}

/**
 * Messages with a frequent member of a oneof come without the rare ones, which read as undefined:
 * memory for a dozen unused fields is a tenth of the cost of a read.
 */
function returnUsual(name, fields) {
  const rare = fields.filter((field) => field.partOf !== null && field.id >= rareFrom);
  if (rare.length < 4) return [];
  const usual = fields.filter((field) => !rare.includes(field));
  const oneof = rare[0].partOf.name;
  const value = `{ ${usual.map(result).join(", ")} } as Partial<I${name}> as I${name}`;
  return [`if (${oneof}Is < ${rareFrom}) return ${value};`];
}

/** See `frequent`: a follower reads nothing else as often as log entries that set a node. */
function returnFrequent(name, fields) {
  const found = fields.filter(({ fullName }) => frequent.has(fullName));
  return found.map((field) => {
    const { name: oneof } = field.partOf;
    const member = `${field.name}: ${oneof} as I${field.resolvedType.name}`;
    const others = fields.filter(({ partOf }) => partOf === null).map(result);
    const value = `{ ${[...others, member].join(", ")} } as Partial<I${name}> as I${name}`;
    return `if (${oneof}Is === ${field.id}) return ${value};`;
  });
}

function local(field) {
  const name = variable(field);
  if (field.map) return `const ${name}: Record<string, string> = Object.create(null);`;
  const kind = plain(field);
  const type = kind?.type ?? `I${field.resolvedType.name}`;
  if (field.repeated) return `const ${name}: ${type}[] = [];`;
  if (kind === undefined) return `let ${name}: ${type} | undefined;`;
  return `let ${name}${field.type === "bytes" ? ": Uint8Array" : ""} = ${kind.empty};`;
}

function readCase(field) {
  const kind = plain(field);
  const name = variable(field);
  const value = kind?.read ?? `readNested(r, read${field.resolvedType.name})`;
  const at = (wire, statement) => `case ${field.id * 8 + wire}: ${statement} break;`;
  if (field.map) return at(2, `readNested(r, (r) => readMapEntry(r, ${name}));`);
  if (field.partOf !== null) {
    return at(2, `${field.partOf.name} = ${value}; ${field.partOf.name}Is = ${field.id};`);
  }
  if (!field.repeated) return at(kind?.wire ?? 2, `${name} = ${value};`);
  const one = at(kind?.wire ?? 2, `${name}.push(${value});`);
  return field.type === "uint64" ? `${one}\n${at(2, `readPackedUint64(r, ${name});`)}` : one;
}

function result(field) {
  if (field.partOf === null) return `${field.name}: ${variable(field)}`;
  const { name } = field.partOf;
  const type = `I${field.resolvedType.name}`;
  return `${field.name}: ${name}Is === ${field.id} ? (${name} as ${type}) : undefined`;
}

/**
 * The name of a local variable for a field. The field's own name may be a reserved word (delete) or
 * clash with the reader.
 */
function variable(field) {
  return `${field.name}Value`;
}

/** The module with a `fill` function for each of the messages `roots` and for their parts. */
function fillers(roots) {
  const types = new Set(roots);
  for (const { fieldsArray } of types) {
    for (const field of fieldsArray) if (plain(field) === undefined) types.add(field.resolvedType);
  }
  const comment = doc(`Gives omitted fields their defaults, as encoding and decoding would.
Bytes are not copied.
@throws {WireError} BAD_INTEGER if a number does not fit its field.`);
  const functions = [...types].map(
    (type) => `${roots.includes(type) ? `${comment}\nexport ` : ""}${filler(type)}`,
  );
  return `/* oxlint-disable */
// Generated by packages/wire/generate.mjs. Do not edit.

import { EMPTY, type Encodable } from "../codec.ts";
import { integerWithin } from "../integers.ts";
import type { ${[...types].map(({ name }) => `I${name}`).join(", ")} } from "./index.ts";

${functions.join("\n\n")}\n`;
}

function filler({ name, fieldsArray: fields }) {
  const values = fields.map((field) => `${field.name}: ${fillField(field)}`);
  return `function fill${name}(${fields.length === 0 ? "_" : ""}m: Encodable<I${name}>): I${name} {
    return { ${values.join(", ")} }; }`;
}

function fillField(field) {
  const value = `m.${field.name}`;
  const kind = plain(field);
  if (field.map) return `Object.assign(Object.create(null), ${value})`;
  if (kind === undefined) {
    const fill = `fill${field.resolvedType.name}`;
    return field.repeated ? `${value}?.map(${fill}) ?? []` : `${value} && ${fill}(${value})`;
  }
  const range = RANGES[field.resolvedType === null ? field.type : "enum"];
  if (field.repeated) {
    return `${value}?.${range ? `map((item) => integerWithin(item, ${range}))` : "slice()"} ?? []`;
  }
  if (range) return `${value} === undefined ? 0 : integerWithin(${value}, ${range})`;
  if (field.type === "bytes") return `${value}?.length ? ${value} : EMPTY`;
  return `${value} ?? ${kind.empty}`;
}

function service(item) {
  const methods = item.methodsArray.map((method) => {
    const request = method.resolvedRequestType.name;
    const response = method.resolvedResponseType.name;
    return {
      type: `${doc(method.comment)}
        readonly ${camel(method.name)}: Method<I${request}, I${response}>;`,
      value: `${camel(method.name)}: {
        path: "/${item.fullName.slice(1)}/${method.name}",
        request: ${request}, response: ${response},
        requestStream: ${Boolean(method.requestStream)},
        responseStream: ${Boolean(method.responseStream)} },`,
    };
  });
  return `${doc(item.comment)}
export const ${item.name}Service: {
${methods.map(({ type }) => type).join("\n")}
} = {
${methods.map(({ value }) => value).join("\n")}
};`;
}

function index(all) {
  const lines = [...all].map(([source, part]) => {
    const names = [
      ...part.enums.map(({ name }) => name),
      ...part.types.flatMap(({ name }) => [name, `type I${name}`]),
      ...part.services.map(({ name }) => `${name}Service`),
    ];
    return `export { ${names.join(", ")} } from "./${moduleName(source)}";`;
  });
  return `/* oxlint-disable */
// Generated by packages/wire/generate.mjs. Do not edit.\n\n${lines.join("\n")}\n`;
}

/** The descriptors of all public files, ready to be sent by server reflection. */
function description() {
  const all = [protos, import.meta.dirname].flatMap(descriptorsIn).flatMap((bytes) => {
    const file = descriptor.FileDescriptorProto.decode(bytes);
    if (file.package === "meridian.wire") return [];
    const declared = [...file.messageType, ...file.enumType, ...file.service];
    return {
      name: file.name,
      imports: file.dependency,
      symbols: declared.map(({ name }) => `${file.package}.${name}`),
      descriptor: bytes.toString("base64"),
    };
  });
  return `/* oxlint-disable */
// Generated by packages/wire/generate.mjs. Do not edit.

/** A file of the protocol, for server reflection. */
export interface ProtoFile {
  readonly name: string;
  readonly imports: readonly string[];
  /** The full names of its messages, enums and services. */
  readonly symbols: readonly string[];
  /** Its FileDescriptorProto, in base64. */
  readonly descriptor: string;
}

/** The public files, and those that they import. */
export const PROTO_FILES: readonly ProtoFile[] = ${JSON.stringify(all)};\n`;
}

/** Has buf compile the files of a folder. Returns each as an encoded FileDescriptorProto. */
function descriptorsIn(folder) {
  const buf = createRequire(import.meta.url).resolve("@bufbuild/buf/bin/buf");
  const flags = ["--exclude-source-info", "--as-file-descriptor-set", "--output", "-"];
  const set = execFileSync(process.execPath, [buf, "build", ...flags], { cwd: folder });
  const from = protobuf.Reader.create(set);
  const found = [];
  while (from.pos < from.len) {
    from.tag();
    found.push(from.bytes());
  }
  return found;
}

function doc(comment) {
  const text = (comment ?? "").trim().replaceAll("*/", "* /");
  if (text === "") throw new Error("a definition without a comment");
  const lines = text.split("\n");
  if (lines.length === 1) return `/** ${text} */`;
  return ["/**", ...lines.map((line) => ` * ${line}`), " */"].join("\n");
}

function byCodeUnits(a, b) {
  return a < b ? -1 : Number(a > b);
}

function snake(name) {
  return name.replaceAll(/(?<=[a-z])(?=[A-Z])/gu, "_");
}

function camel(name) {
  return name[0].toLowerCase() + name.slice(1);
}

function moduleName(source) {
  return `${basename(source, ".proto").replaceAll("_", "-")}.ts`;
}

function format(name, text) {
  const require = createRequire(import.meta.url);
  const binary = join(require.resolve("oxfmt/package.json"), "../bin/oxfmt");
  // The formatter ignores src/generated, so it gets a path outside of that folder.
  const path = relative(repository, join(target, "..", name));
  const options = { cwd: repository, input: text, encoding: "utf8" };
  const done = spawnSync(process.execPath, [binary, `--stdin-filepath=${path}`], options);
  if (done.status !== 0) throw new Error(`${path}: ${done.stderr}\n${text}`);
  return done.stdout;
}

function check(wanted) {
  const present = readdirSync(target);
  const stale = [...wanted]
    .filter(
      ([name, text]) =>
        !present.includes(name) || text !== readFileSync(join(target, name), "utf8"),
    )
    .map(([name]) => name)
    .concat(present.filter((name) => !wanted.has(name)));
  if (stale.length === 0) return;
  console.error(`out of date: ${stale.join(", ")}; run: npm run generate`);
  process.exitCode = 1;
}

function write(wanted) {
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  for (const [name, text] of wanted) writeFileSync(join(target, name), text);
  console.log(`wrote ${wanted.size} files to ${relative(process.cwd(), target)}`);
}
