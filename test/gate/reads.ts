/**
 * A setup file of vitest that notes which files of the checkout a test file reads, and leaves the
 * paths in its metadata. The gate fails a test that reads more than its inputs (`inputs.mjs`).
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll } from "vitest";
import { isInCheckout } from "./files.mjs";

const root = resolve(import.meta.dirname, "../..");

/**
 * The functions that read, and how many levels of a folder each one reads. To list a file counts as
 * reading it. Streams call `open`.
 */
const depths = { readFile: 0, open: 0, copyFile: 0, readdir: 1, opendir: 1, cp: Infinity };

/** Vitest runs a setup file again for each test file, but modules keep the functions they have. */
const key = Symbol.for("meridian.reads");
const reads = (Reflect.get(globalThis, key) as Set<string> | undefined) ?? watchReads();

function watchReads(): Set<string> {
  const paths = new Set<string>();
  const { existsSync, readdirSync, statSync } = fs;
  // Node's functions call each other, and so do those below. Only the test's own call counts.
  let isInCall = false;
  const note = (path: string, depth: number): void => {
    if (!isInCheckout(root, path) || !existsSync(path)) return;
    if (!statSync(path).isDirectory()) paths.add(path);
    else if (depth > 0) for (const name of readdirSync(path)) note(join(path, name), depth - 1);
  };
  const watch = (owner: object, name: string, depth: number): void => {
    const read = Reflect.get(owner, name) as (...args: unknown[]) => unknown;
    const apply = (target: typeof read, self: unknown, args: unknown[]): unknown => {
      if (isInCall) return Reflect.apply(target, self, args);
      isInCall = true;
      try {
        const [file, options] = args;
        const isRecursive = Reflect.get(Object(options), "recursive") === true;
        const path = pathOf(file);
        if (path !== undefined) note(path, isRecursive ? Infinity : depth);
        return Reflect.apply(target, self, args);
      } finally {
        isInCall = false;
      }
    };
    Reflect.set(owner, name, new Proxy(read, { apply }));
  };
  for (const [name, depth] of Object.entries(depths)) {
    watch(fs, name, depth);
    watch(fs, `${name}Sync`, depth);
    watch(fs.promises, name, depth);
  }
  syncBuiltinESMExports();
  Reflect.set(globalThis, key, paths);
  return paths;
}

/** Returns the absolute path that an argument names, or undefined for a file descriptor. */
function pathOf(file: unknown): string | undefined {
  if (file instanceof URL) return resolve(fileURLToPath(file));
  return typeof file === "string" || Buffer.isBuffer(file) ? resolve(String(file)) : undefined;
}

// oxlint-disable-next-line no-empty-pattern -- Vitest requires a pattern of fixtures here.
afterAll(({}, file) => {
  Object.assign(file.meta, { reads: [...reads] });
  reads.clear();
});
