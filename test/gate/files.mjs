/** Lists the files of a checkout. It does not ask git, so it also works in an unpacked archive. */
import { readdirSync } from "node:fs";
import { join } from "node:path";

/** What builds, tools and tests leave in a checkout: `.gitignore`, and git's own folder. */
const leftovers = [
  /^(node_modules|dist|__pycache__)$/,
  /^\.(git|nx|venv|meridian|test-results)$/,
  /\.(tgz|tsbuildinfo)$/,
];

/** Returns the paths of all files from `root`, sorted. */
export function filesOf(root) {
  const below = (folder) =>
    readdirSync(join(root, folder), { withFileTypes: true })
      .filter(({ name }) => !leftovers.some((pattern) => pattern.test(name)))
      .flatMap((entry) => {
        const path = `${folder}${entry.name}`;
        return entry.isDirectory() ? below(`${path}/`) : [path];
      });
  return below("").toSorted((a, b) => (a < b ? -1 : 1));
}
