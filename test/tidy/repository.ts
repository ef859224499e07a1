import { readFileSync, readdirSync } from "node:fs";
import { relative, resolve } from "node:path";

/** Absolute path of the repository. */
const root: string = resolve(import.meta.dirname, "../..");

/** A file in the repository. `path` is relative to the root and uses `/`. */
export interface TextFile {
  readonly path: string;
  readonly text: string;
}

/** A rule violation, formatted as `path:line: what is wrong`. Lines are numbered from 1. */
export type Breach = string;

/** Formats a violation so that terminals and editors can jump to it. */
export function breach(path: string, line: number, what: string): Breach {
  return `${path}:${line}: ${what}`;
}

/** Lists a folder's entries, excluding build output and installed dependencies. */
export function entries(folder: string): string[] {
  return readdirSync(`${root}/${folder}`)
    .filter((name) => !ephemeral.has(name))
    .sort();
}

/** Lists all files under a folder recursively, excluding build output and dependencies. */
export function files(folder: string): string[] {
  return readdirSync(`${root}/${folder}`, { withFileTypes: true })
    .filter((entry) => !ephemeral.has(entry.name))
    .sort((left, right) => (left.name < right.name ? -1 : 1))
    .flatMap((entry) => {
      const path = relative(root, `${entry.parentPath}/${entry.name}`);
      return entry.isDirectory() ? files(path) : [path];
    });
}

/** Reads a file in the repository. */
export function read(path: string): TextFile {
  return { path, text: readFileSync(`${root}/${path}`, "utf8") };
}

/** Tool output that is listed in `.gitignore`. All rules skip it. */
const ephemeral: ReadonlySet<string> = new Set([
  ".git",
  ".meridian",
  ".nx",
  ".test-results",
  ".venv",
  "__pycache__",
  "dist",
  "node_modules",
]);
