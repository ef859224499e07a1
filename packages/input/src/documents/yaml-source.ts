import type { Document, YAMLError } from "yaml";

import { depthMax } from "../text/json.ts";
import { ConfigError, type Problem } from "./problem.ts";
import { syntaxAdvice } from "./syntax-advice.ts";
import { referenceFaults } from "./yaml-references.ts";
import { yaml } from "./yaml.ts";

/** The parser takes a hundred times the memory of its text. A file of 1,000 zones has 200 KB. */
const textBytesMax = 1024 * 1024;
/** How often aliases may repeat a value, also through other aliases. */
const maxAliasCount = 1_000;

/** A parsed YAML document with source positions. */
export interface YamlSource {
  readonly document: Document;
  readonly value: unknown;
  /** Returns the line and column of an offset, both starting at 1. */
  readonly place: (offset: number) => Pick<Problem, "line" | "column">;
}

/**
 * Parses a file's YAML text, with support for merge keys (`<<`).
 * @throws {ConfigError} if the text is invalid, is empty, or exceeds a limit.
 */
export function parseYaml(file: string, text: string): YamlSource {
  checkSize(file, text);
  const { LineCounter, parseDocument } = yaml();
  const counter = new LineCounter();
  const options = { lineCounter: counter, prettyErrors: false, merge: true, uniqueKeys: false };
  const document = parseDocument(text, options);
  const place = (offset: number): Pick<Problem, "line" | "column"> => {
    const { line, col } = counter.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col) };
  };
  const faults = [...document.errors, ...document.warnings];
  if (faults.length > 0) throw new ConfigError(file, syntaxProblems(text, faults, place));
  if (document.contents === null) {
    const message = text.trim() === "" ? "the file is empty" : "the file contains only comments";
    throw new ConfigError(file, [{ line: 1, column: 1, path: "", message }]);
  }
  const problems = referenceFaults(document).map(({ offset, message }) => {
    return { ...place(offset), path: "", message };
  });
  if (problems.length > 0) throw new ConfigError(file, problems);
  try {
    return { document, value: document.toJS({ maxAliasCount }), place };
  } catch (cause) {
    const message =
      cause instanceof ReferenceError
        ? `aliases repeat a value more than ${maxAliasCount} times`
        : (cause as Error).message;
    throw new ConfigError(file, [{ line: 0, column: 0, path: "", message }], { cause });
  }
}

/** Refuses a text that is too long or too deep, before a document is built of it. */
function checkSize(file: string, text: string): void {
  const refusal = (line: number, message: string): ConfigError =>
    new ConfigError(file, [{ line, column: Math.min(line, 1), path: "", message }]);
  if (Buffer.byteLength(text) > textBytesMax)
    throw refusal(0, `the file exceeds the limit of ${textBytesMax / 2 ** 20} MiB`);
  const { Lexer, Parser } = yaml();
  const parser = new Parser();
  for (const lexeme of new Lexer().lex(text)) {
    Array.from(parser.next(lexeme));
    // The stack also holds the document and the present value.
    if (parser.stack.length <= depthMax + 2) continue;
    const line = text.slice(0, parser.offset).split("\n").length;
    throw refusal(line, `nested more than ${depthMax} levels deep`);
  }
}

/**
 * Converts parser errors to problems. One mistake often causes several errors, so if the cause of
 * one is recognized, the others are suppressed.
 */
function syntaxProblems(
  text: string,
  faults: readonly YAMLError[],
  place: YamlSource["place"],
): readonly Problem[] {
  const lines = text.split(/\r?\n/);
  const told = faults.map((fault) => {
    const at = place(fault.pos[0]);
    return { at, fault, advice: syntaxAdvice(lines, at.line) };
  });
  const known = told.find(({ advice }) => advice !== undefined)?.advice;
  if (known !== undefined) return [{ ...known, path: "" }];
  const first = told.filter(({ at }, index) => at.line !== told[index - 1]?.at.line);
  return first.map(({ at, fault }) => ({ ...at, path: "", message: inWords(fault) }));
}

function inWords({ code, message }: YAMLError): string {
  if (code === "MULTIPLE_DOCS")
    return "a second document begins here; the file must contain only one";
  if (code === "BLOCK_AS_IMPLICIT_KEY") return "this line is not indented like its siblings";
  return message;
}
