import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** A parsed reference page. */
export interface ReferencePage {
  /** The path relative to the pages' folder. */
  readonly path: string;
  readonly text: string;
  /** The page's TypeScript blocks. */
  readonly programs: readonly string[];
  /** The lines of the page's `sh` blocks. */
  readonly lines: readonly ShellLine[];
  /** The languages of the page's code blocks. */
  readonly languages: readonly string[];
}

/** A shell line to run, and the output that its comment specifies. */
interface ShellLine {
  readonly line: string;
  readonly prints: string;
}

/** Returns all pages under a folder that have runnable examples. The tour has its own test. */
export function referencePages(folder: string): readonly ReferencePage[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter(
      (path) => path.endsWith(".md") && !/^(decisions\/|architecture\.md|tour\.md)/.test(path),
    )
    .sort()
    .map((path) => taken(path, readFileSync(join(folder, path), "utf8")));
}

function taken(path: string, text: string): ReferencePage {
  const blocks = [...text.matchAll(/^```(\S*)\n([\s\S]*?)^```$/gm)];
  const of = (wanted: string): readonly string[] =>
    blocks.flatMap(([, language, body = ""]) => (language === wanted ? [body] : []));
  return {
    path,
    text,
    programs: of("ts"),
    lines: of("sh").flatMap(linesOf),
    languages: blocks.map(([, language = ""]) => language),
  };
}

function linesOf(block: string): readonly ShellLine[] {
  const lines = block.replaceAll("\\\n", " ").split("\n");
  return lines
    .filter((line) => line !== "")
    .map((line) => {
      const [, command = line, prints = ""] = /^(.*?)\s+# (.*)$/.exec(line) ?? [];
      return { line: command, prints };
    });
}
