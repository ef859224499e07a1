/** Lists the files of a checkout. It does not ask git, so it works in an unpacked archive. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** What package managers install and interpreters compile. Other files say what is in there. */
const installed = /(^|\/)(node_modules|__pycache__|\.venv)(\/|$)/;

/** What builds, tools and tests leave in a checkout, and git's own folder. */
const leftovers = [
  installed,
  /(^|\/)\.meridian$/,
  /^\.(git|nx|test-results)$/,
  /^(packages\/[^/]+\/)?(dist|[^/]+\.tgz)$/,
];

/** Returns the paths of all files from `root`, sorted. A link that leads nowhere is no file. */
export function filesOf(root) {
  const below = (folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}${entry.name}`;
      if (leftovers.some((pattern) => pattern.test(path))) return [];
      if (entry.isSymbolicLink() && !existsSync(join(root, path))) return [];
      return entry.isDirectory() ? below(`${path}/`) : [path];
    });
  return below("").toSorted((a, b) => (a < b ? -1 : 1));
}
