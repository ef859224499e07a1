import type { Document, Node, Pair } from "yaml";
import { type $ZodIssue, type $ZodIssueInvalidType, type $ZodType, safeParse } from "zod/v4/core";

import { ambiguousNumber } from "./text/integer.ts";
import { nearest } from "./text/nearest.ts";
import { dotted, placeholdersIn } from "./text/placeholders.ts";
import { emptyValuesIn } from "./documents/empty-values.ts";
import { numberAdvice } from "./documents/number-advice.ts";
import { plainValue } from "./documents/plain.ts";
import { ConfigError, firstOf, type Problem, type Remark } from "./documents/problem.ts";
import { parseYaml } from "./documents/yaml-source.ts";
import { yaml } from "./documents/yaml.ts";

/** What a kind of document permits beside its schema. */
export interface DocumentOptions {
  /** The placeholders that the caller replaces afterwards, such as `{region}`. */
  readonly substituted?: readonly string[];
  /** Patterns of the dotted paths at which an empty value has a meaning, such as "none". */
  readonly mayBeEmpty?: readonly RegExp[];
}

/**
 * Parses YAML and validates it against a schema. `file` is the name used in messages.
 * Blank text, an empty list and a key without a value are refused, except at `mayBeEmpty`.
 * @throws {ConfigError} with every problem found, each with its line and column.
 */
export function readDocument<T>(
  file: string,
  text: string,
  schema: $ZodType<T>,
  { substituted = [], mayBeEmpty = [] }: DocumentOptions = {},
): T {
  const plain = ambiguousNumber.test(text) ? undefined : plainValue(text);
  const known = plain === undefined ? undefined : safeParse(schema, plain);
  if (known?.success === true && emptyValues(plain, mayBeEmpty).length === 0) return known.data;
  const { document, value, place } = parseYaml(file, text);
  const result = safeParse(schema, value);
  const invalid = result.success
    ? shrunkNumbers(document, schema)
    : firstOf(result.error.issues).flatMap((issue) => {
        const found = problemsOf(issue, value, schema);
        return found.map((each) => withPlaceholderAdvice(each, value, substituted));
      });
  const empty = firstOf(emptyValues(value, mayBeEmpty)).filter(({ path }) => {
    // YAML reads an unquoted `{mode}` as a key without a value. The schema names that cause.
    const isPlaceholder =
      valueAt(value, path) === null && text.includes(`{${String(path.at(-1))}}`);
    return !isPlaceholder && !invalid.some((finding) => covers(finding, path));
  });
  const problems = [...invalid, ...empty];
  if (result.success && problems.length === 0) return result.data;
  const placed = firstOf(problems).map(({ path, key, message }) => ({
    ...place(offsetOf(document, path, key)),
    path: dotted(key === undefined ? path : [...path, key]),
    message,
  }));
  throw new ConfigError(file, placed.sort(byPlace));
}

/** Builds an error that names each remark once, at the position of its value in `text`. */
export function errorIn(file: string, text: string, remarks: readonly Remark[]): ConfigError {
  const { document, place } = parseYaml("", text);
  const distinct = new Map(remarks.map((it) => [`${it.path} ${it.message}`, it]));
  const problems = [...distinct.values()].map(({ path: name, message }) => {
    const keys = name.split(/[.[\]]+/).filter((key) => key !== "");
    const path = keys.map((key) => (/^\d+$/.test(key) ? Number(key) : key));
    return { path: name, message, ...place(offsetOf(document, path, undefined)) };
  });
  return new ConfigError(file, problems);
}

/**
 * A validation error at `path`. If `key` is set, it is an unexpected key in the map at that path.
 */
interface Finding {
  readonly path: readonly PropertyKey[];
  readonly key?: string;
  readonly message: string;
}

function emptyValues(root: unknown, mayBeEmpty: readonly RegExp[]): readonly Finding[] {
  return emptyValuesIn(root)
    .filter((path) => !mayBeEmpty.some((pattern) => pattern.test(dotted(path))))
    .map((path) => ({ path, message: "is empty: give it a value, or remove it for the default" }));
}

/** Whether a finding is about the value at `inner`, or about one that contains it. */
function covers({ path, key }: Finding, inner: readonly PropertyKey[]): boolean {
  return (key === undefined ? path : [...path, key]).every((step, depth) => step === inner[depth]);
}

function problemsOf(issue: $ZodIssue, root: unknown, schema: $ZodType): readonly Finding[] {
  const { path } = issue;
  const found = valueAt(root, path);
  switch (issue.code) {
    case "unrecognized_keys":
      return firstOf(issue.keys).map((key) => {
        return { path, key, message: unknownKey(key, knownKeys(schema, path)) };
      });
    case "invalid_type": {
      const expected = expectedType(issue, schema);
      if (found === undefined) return [{ path, message: `missing; expected ${expected}` }];
      const advice = typeAdvice(expected, String(path.at(-1)), found);
      const tail = advice === undefined ? "" : `; ${advice}`;
      return [{ path, message: `expected ${expected}, found ${show(found)}${tail}` }];
    }
    case "invalid_value": {
      const values = issue.values.map(String);
      const guess = typeof found === "string" ? nearest(found, values) : undefined;
      const tail = guess === undefined ? "" : ` (did you mean ${guess}?)`;
      const head = found === undefined ? "missing; expected" : "expected";
      const what = values.length === 1 ? values[0] : `one of ${values.join(", ")}`;
      const seen = found === undefined ? "" : `, found ${show(found)}`;
      return [{ path, message: `${head} ${what}${seen}${tail}` }];
    }
    case "custom": {
      // A refinement's message names only the expected value. A cross-key rule's is a full message.
      const { rule, meant } = issue.params ?? {};
      if (rule === true) return [{ path, message: issue.message }];
      const guess = typeof meant === "string" ? ` (did you mean ${meant}?)` : "";
      return [{ path, message: `expected ${issue.message}, found ${show(found)}${guess}` }];
    }
    case "too_big":
      return [{ path, message: `expected at most ${issue.maximum}, found ${show(found)}` }];
    case "too_small":
      return [{ path, message: `expected at least ${issue.minimum}, found ${show(found)}` }];
    case "invalid_union":
      return [{ path, message: `expected ${issue.message}, found ${show(found)}` }];
    case "invalid_key": {
      const [{ message } = issue] = issue.issues;
      return [{ path, message: `invalid key: expected ${message}; found ${show(path.at(-1))}` }];
    }
    case "invalid_format": {
      const head = issue.message.startsWith("Invalid") ? "" : "expected ";
      return [{ path, message: `${head}${issue.message}, found ${show(found)}` }];
    }
    case "not_multiple_of":
    case "invalid_element":
      return [{ path, message: `${issue.message}, found ${show(found)}` }];
  }
}

/** Names the cause if the invalid key or value is a placeholder that nothing has replaced. */
function withPlaceholderAdvice(
  finding: Finding,
  root: unknown,
  substituted: readonly string[],
): Finding {
  const { path, key, message } = finding;
  const found = valueAt(root, path);
  // Without quotes, YAML reads `{region}` as a map with one key and no value.
  const [, unquoted] = /^\{"([^"]+)":null\}$/.exec(key === undefined ? show(found) : "") ?? [];
  const written = unquoted === undefined ? found : `{${unquoted}}`;
  const texts = [key ?? path.at(-1), typeof written === "string" ? written : ""];
  const stray = placeholdersIn(texts).find(({ text }) => !substituted.includes(text));
  if (stray === undefined || message.includes("is not expanded")) return finding;
  const advice =
    written === found ? "write the value itself" : "write the value itself, or quote the text";
  return { ...finding, message: `${message}; ${stray.text} is not substituted: ${advice}` };
}

const listForm = "a list, such as [a, b]";

/** Describes the expected type of a value in configuration file terms. */
function expectedType(issue: $ZodIssueInvalidType, schema: $ZodType): string {
  if (!issue.message.startsWith("Invalid input")) return issue.message;
  const { expected, path } = issue;
  if (expected === "array") return listForm;
  if (expected === "int") return "a whole number";
  if (expected !== "object" && expected !== "record") return expected;
  const keys = knownKeys(schema, path);
  return keys.length === 0 ? "a map" : `a map with ${keys.join(", ")}`;
}

/** Suggests a fix for a value of the wrong type, if there is an obvious one. */
function typeAdvice(expected: string, key: string, found: unknown): string | undefined {
  if (expected === "number" && typeof found === "string") return numberAdvice(key, found);
  if (expected === listForm && typeof found === "string") return "put it in [ ]";
  const isPlain = typeof found === "number" || typeof found === "boolean";
  return expected === "string" && isPlain ? "put it in quotes" : undefined;
}

/**
 * Finds integers written as `120.000`, which YAML reads as 120 but which means 120,000 in many
 * locales. Fields that accept fractions are not reported.
 */
function shrunkNumbers(document: Document, schema: $ZodType): readonly Finding[] {
  const found: Finding[] = [];
  yaml().visit(document, {
    Scalar: (key, { source = "", value }, ancestors) => {
      if (key === "key" || typeof value !== "number" || !ambiguousNumber.test(source)) return;
      const path = pathTo(key, ancestors);
      const { type, format } = definitionAt(schema, path) ?? {};
      if (type === "number" && format === undefined) return;
      const message = `${source} is ${value} in YAML: write ${value} or ${value}000`;
      found.push({ path, message });
    },
  });
  return found;
}

/** The map keys and list indexes that lead to a value in a document. */
function pathTo(
  key: number | string | null,
  ancestors: readonly (Document | Node | Pair)[],
): readonly PropertyKey[] {
  const { isPair, isScalar, isSeq } = yaml();
  return [...ancestors, undefined].flatMap((node, index): PropertyKey[] => {
    if (isPair(node)) return isScalar(node.key) ? [String(node.key.value)] : [];
    const parent = ancestors[index - 1];
    if (!isSeq(parent)) return [];
    return [node === undefined ? Number(key) : parent.items.indexOf(node)];
  });
}

function unknownKey(key: string, known: readonly string[]): string {
  if (/^\d{1,3}$/.test(key)) return "a comma separates values: write 1000, not 1,000";
  const guess = nearest(key, known);
  if (guess !== undefined) return `unknown key; did you mean ${guess}?`;
  return known.length === 0 ? "unknown key" : `unknown key; expected one of ${known.join(", ")}`;
}

/** Returns the keys that the schema allows in the map at `path`. */
function knownKeys(schema: $ZodType, path: readonly PropertyKey[]): readonly string[] {
  return Object.keys(definitionAt(schema, path)?.shape ?? {});
}

/** Schema definition of the value at `path`, or undefined inside a union type. */
function definitionAt(schema: $ZodType, path: readonly PropertyKey[]): Definition | undefined {
  let definition = definitionOf(schema);
  for (const key of path) {
    const next = definition.shape?.[String(key)] ?? definition.element ?? definition.valueType;
    if (next === undefined) return undefined;
    definition = definitionOf(next);
  }
  return definition;
}

/** The parts of a zod schema's definition that lead to its nested schemas. */
interface Definition {
  readonly type?: string;
  /** The number format, which distinguishes integers from other numbers. */
  readonly format?: string;
  readonly shape?: Readonly<Record<string, $ZodType>>;
  readonly element?: $ZodType;
  readonly valueType?: $ZodType;
  readonly innerType?: $ZodType;
  /** The input of a transformation. */
  readonly in?: $ZodType;
}

function definitionOf(schema: $ZodType): Definition {
  const definition = schema._zod.def as Definition;
  const inner = definition.innerType ?? definition.in;
  return inner === undefined ? definition : definitionOf(inner);
}

function valueAt(root: unknown, path: readonly PropertyKey[]): unknown {
  let value = root;
  for (const key of path) {
    if (typeof value !== "object" || value === null) return undefined;
    value = (value as Record<PropertyKey, unknown>)[key];
  }
  return value;
}

/** Source offset of the value at `path`, or of its nearest existing ancestor. */
function offsetOf(
  document: Document,
  path: readonly PropertyKey[],
  key: string | undefined,
): number {
  const { isMap, isNode, isScalar } = yaml();
  for (let length = path.length; length >= 0; length -= 1) {
    const node = length === 0 ? document.contents : document.getIn(path.slice(0, length), true);
    if (!isNode(node) || !node.range) continue;
    if (key !== undefined && length === path.length && isMap(node)) {
      const pair = node.items.find((item) => isScalar(item.key) && String(item.key.value) === key);
      if (isScalar(pair?.key) && pair.key.range) return pair.key.range[0];
    }
    return node.range[0];
  }
  return 0;
}

/** Formats a value for an error message, truncated to 60 characters. */
function show(value: unknown): string {
  if (value === undefined || value === null) return "nothing";
  const text = JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 57)}...` : text;
}

function byPlace(a: Problem, b: Problem): number {
  return a.line - b.line || a.column - b.column;
}
