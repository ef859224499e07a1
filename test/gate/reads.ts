/**
 * A setup file of vitest that notes which files of the checkout a test file reads, and leaves the
 * paths in its metadata. The gate fails a test that reads more than its inputs (`inputs.mjs`).
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll } from "vitest";

const root = resolve(import.meta.dirname, "../..");

/** Vitest runs a setup file again for each test file, but modules keep the functions they have. */
const key = Symbol.for("meridian.reads");
const reads = (Reflect.get(globalThis, key) as Set<string> | undefined) ?? watchReads();

function watchReads(): Set<string> {
  const paths = new Set<string>();
  const noting = <F extends (...args: never[]) => unknown>(read: F): F =>
    new Proxy(read, {
      apply(target, self, args: readonly unknown[]): unknown {
        const [file] = args;
        const path = file instanceof URL ? fileURLToPath(file) : file;
        if (typeof path === "string" && isInCheckout(resolve(path))) paths.add(resolve(path));
        return Reflect.apply(target, self, args);
      },
    });
  fs.readFileSync = noting(fs.readFileSync);
  fs.promises.readFile = noting(fs.promises.readFile);
  syncBuiltinESMExports();
  Reflect.set(globalThis, key, paths);
  return paths;
}

function isInCheckout(path: string): boolean {
  return path.startsWith(`${root}/`) && !path.includes("/node_modules/", root.length);
}

// oxlint-disable-next-line no-empty-pattern -- Vitest requires a pattern of fixtures here.
afterAll(({}, file) => {
  Object.assign(file.meta, { reads: [...reads] });
  reads.clear();
});
