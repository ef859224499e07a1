/**
 * The `build` target of a package: `node compile.mjs FOLDER`. Nx has built its dependencies.
 * Unlike `tsc -b`, `tsc -p` compares sources by their contents, and does not trust file times.
 */
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";

const folder = process.argv[2];
const dist = join(folder, "dist");
const tsc = join(import.meta.dirname, "../../../node_modules/typescript/bin/tsc");

// The compiler never removes the output of a deleted source.
if (existsSync(dist) && readdirSync(dist, { recursive: true }).some(isOrphan)) {
  const compiled = readdirSync(dist).filter((name) => name !== "bundle");
  for (const name of compiled) rmSync(join(dist, name), { recursive: true });
}
const { status } = spawnSync(process.execPath, [tsc, "-p", folder], { stdio: "inherit" });
process.exitCode = status ?? 1;

function isOrphan(file) {
  const stem = /^(?!bundle[\\/])(.*)\.js$/.exec(file)?.[1];
  if (stem === undefined) return false;
  return ![".ts", ".tsx"].some((ending) => existsSync(join(folder, "src", stem + ending)));
}
