import { dirname } from "node:path/posix";
import { type Breach, breach } from "./repository.ts";

/** Finds unexpected and missing top-level entries. Dotfiles are exempt. */
export function topLevelBreaches(entries: readonly string[]): Breach[] {
  const stray = entries.filter((name) => !name.startsWith(".") && !topLevel.includes(name));
  const missing = topLevel.filter((name) => !entries.includes(name));
  return [
    ...stray.map((name) => breach(name, 1, "does not belong on the top level")),
    ...missing.map((name) => breach(name, 1, "is missing from the top level")),
  ];
}

/**
 * Finds folders that need a README.md but have none: large folders, packages, and the direct
 * children of `test`, `deploy` and `packages`. A package's README covers its subfolders.
 */
export function readmeBreaches(paths: readonly string[]): Breach[] {
  const present = new Set(paths);
  const folders = new Set(
    paths.flatMap((path) => {
      const [first = "", second = "", ...rest] = path.split("/");
      if (!explained.includes(first)) return [];
      return first === "protos" || rest.length === 0 ? [first] : [first, `${first}/${second}`];
    }),
  );
  return [...folders]
    .map((folder) => `${folder}/README.md`)
    .filter((readme) => !present.has(readme))
    .map((readme) => breach(readme, 1, "is missing"));
}

/** Maximum files of any kind in one folder. Beyond that, subfolders are easier to navigate. */
const folderFilesMax = 30;

/** Finds folders that directly contain too many files. */
export function crowdBreaches(paths: readonly string[]): Breach[] {
  const counts = new Map<string, number>();
  for (const path of paths) {
    const folder = dirname(path);
    counts.set(folder, (counts.get(folder) ?? 0) + 1);
  }
  return [...counts]
    .filter(([, count]) => count > folderFilesMax)
    .map(([folder, count]) => breach(folder, 1, `has ${count} files, at most ${folderFilesMax}`));
}

const explained: readonly string[] = ["packages", "protos", "deploy", "test"];

const topLevel: readonly string[] = [
  "CHANGELOG.md",
  "CONTRIBUTING.md",
  "LICENSE",
  "README.md",
  "deploy",
  "docs",
  "nx.json",
  "package-lock.json",
  "package.json",
  "packages",
  "protos",
  "test",
  "tsconfig.base.json",
];
