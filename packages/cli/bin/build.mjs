/**
 * Builds the packages and the command's bundle from the sources as they are now. It depends only on
 * Node, and does not ask git.
 *
 * `tsc -b` trusts file times, so it misses a source with an old time and a save during the build.
 * A stamp therefore holds a hash for each package: of the contents of its inputs, and of the
 * outputs that show whether another build has run since.
 */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { utimesSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative } from "node:path";

const { isFresh } = createRequire(import.meta.url)("./bundled.cjs");
const root = join(import.meta.dirname, "../../..");
const stampFile = join(root, "packages/cli/dist/.stamp");
const shared = [
  "package.json",
  "package-lock.json",
  "tsconfig.base.json",
  "packages/tsconfig.json",
];

/** The command, in one file. */
export const bundle = join(root, "packages/cli/dist/bundle/meridian.cjs");

/**
 * Builds what has changed, and builds again if an input was saved meanwhile.
 * @param {(command: string, args: string[]) => unknown} run Runs a command in the repository's
 * root. It must not return after a failure.
 */
export async function build(run) {
  for (;;) {
    const before = savesOfInputs();
    const stamp = existsSync(stampFile) ? readFileSync(stampFile, "utf8").split("\n") : [];
    const changed = packages().filter((folder) => !stamp.includes(hashOf(folder)));
    if (changed.length === 0 && isFresh(bundle)) return;
    for (const folder of changed) distrustOutput(folder);
    await run(process.execPath, [join(root, "node_modules/typescript/bin/tsc"), "-b", "packages"]);
    await run(process.execPath, [join(root, "packages/cli/bundle.mjs"), "--command"]);
    const hashes = packages().map(hashOf);
    if (savesOfInputs() === before) return writeFileSync(stampFile, hashes.join("\n"));
  }
}

/** Returns the TypeScript packages. The libraries in other languages are no part of the build. */
function packages() {
  return readdirSync(join(root, "packages"))
    .map((name) => join(root, "packages", name))
    .filter((folder) => existsSync(join(folder, "tsconfig.json")));
}

/** Returns the files that all packages share, and a package's own without its tests and pages. */
function inputsOf(folder) {
  const own = readdirSync(folder)
    .filter((name) => !["dist", "node_modules", "test"].includes(name))
    .flatMap((name) => filesAt(join(folder, name)))
    .filter((file) => !file.endsWith(".md"));
  return [...shared.flatMap((name) => filesAt(join(root, name))), ...own];
}

/** Returns a text that differs after any save, even one that a second save has undone. */
function savesOfInputs() {
  const saveOf = (file) => `${file} ${statSync(file, { throwIfNoEntry: false })?.ctimeMs}`;
  return packages().flatMap(inputsOf).map(saveOf).join("\n");
}

function hashOf(folder) {
  const outputs = [".tsbuildinfo", "bundle/meridian.cjs", "bundle/client.js", "bundle/dashboard"];
  const built = outputs.flatMap((name) => filesAt(join(folder, "dist", name)));
  const hash = createHash("sha256");
  for (const file of [...inputsOf(folder), ...built]) {
    const contents = readFileSync(file);
    hash.update(`${relative(root, file)}\0${contents.length}\0`).update(contents);
  }
  return hash.digest("hex");
}

/**
 * Makes `tsc` compare a package's sources by their contents, which it does for those that are newer
 * than its record of the last build. It never removes the output of a deleted source.
 */
function distrustOutput(folder) {
  const dist = join(folder, "dist");
  const isOrphan = (file) => {
    const stem = /^(?!bundle[\\/])(.*)\.js$/.exec(relative(dist, file))?.[1];
    if (stem === undefined) return false;
    return ![".ts", ".tsx"].some((ending) => existsSync(join(folder, "src", stem + ending)));
  };
  if (filesAt(dist).some(isOrphan)) rmSync(dist, { recursive: true });
  const record = join(dist, ".tsbuildinfo");
  if (existsSync(record)) utimesSync(record, 0, 0);
}

/** Returns the file at `path`, or all files below it. */
function filesAt(path) {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) return [];
  if (!stat.isDirectory()) return [path];
  return readdirSync(path).flatMap((name) => filesAt(join(path, name)));
}
