import { existsSync, readFileSync } from "node:fs";

/** A change that is applied to the sources at load time. */
export interface SourceChange {
  /** The source file, relative to the repository root. */
  readonly file: string;
  /** The text to replace, which must occur exactly once. */
  readonly find: string;
  readonly replace: string;
}

/** A bug that is planted in the sources at load time, to check that the simulator detects it. */
export interface Plant extends SourceChange {
  readonly name: string;
  /** A one-line description of the bug. */
  readonly what: string;
  /** The scenario that must detect the bug. */
  readonly scenario: string;
  /** Maximum number of seeds to try, starting from 1, unless the kept seed catches the bug. */
  readonly seedsMax: number;
}

const root: string = new URL("../..", import.meta.url).pathname;

/** Counts the occurrences of `find` in the file. There must be exactly one. */
export function occurrences({ file, find }: SourceChange): number {
  const path = `${root}${file}`;
  return existsSync(path) ? readFileSync(path, "utf8").split(find).length - 1 : 0;
}

/** Explains why a bug cannot be planted in the current sources, or returns undefined if it can. */
export function misfit(plant: SourceChange): string | undefined {
  const found = occurrences(plant);
  return found === 1 ? undefined : `does not fit: ${plant.file}, found ${found} times`;
}

/** Returns the environment variables that make `plant-loader.mjs` plant the bug. */
export function environmentOf(change: SourceChange): Readonly<Record<string, string>> {
  const { file, find, replace } = change;
  const url = new URL(`../../${file}`, import.meta.url).href;
  return { MERIDIAN_PLANT: JSON.stringify({ url, find, replace }) };
}
