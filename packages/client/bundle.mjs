/**
 * Runs before packing. Links the bundled workspace packages into this package's node_modules, where
 * npm looks for them. npm follows the links and packs the files that each package lists. The links
 * do not change module resolution, so they can stay.
 *
 * A bundled package names its libraries only as `devDependencies`, and the client depends on them.
 * Beside another release of such a library, npm would take it for bundled, and not install it.
 */
import { lstatSync, mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const here = import.meta.dirname;
const { bundleDependencies } = JSON.parse(readFileSync(join(here, "package.json"), "utf8"));

removeOrphans(here);
for (const name of bundleDependencies) {
  const sister = join(here, "..", name.slice(name.indexOf("/") + 1));
  link(join(here, "node_modules", name), sister);
  removeOrphans(sister);
}

function link(from, to) {
  if (lstatSync(from, { throwIfNoEntry: false }) !== undefined) return;
  mkdirSync(dirname(from), { recursive: true });
  symlinkSync(relative(dirname(from), to), from, "dir");
}

/** Removes build output whose sources no longer exist, so that it is not packed. */
function removeOrphans(packagePath) {
  const names = new Set(readdirSync(join(packagePath, "src"), { recursive: true }));
  const dist = join(packagePath, "dist");
  for (const name of readdirSync(dist, { recursive: true })) {
    const source = name.replace(/(\.d\.ts|\.js)(\.map)?$/, ".ts");
    if (source !== name && !names.has(source)) rmSync(join(dist, name), { force: true });
  }
}
