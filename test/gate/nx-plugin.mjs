/**
 * Tells Nx which projects and targets there are. `nx.json` says what each target does.
 * @typedef {object} Folder A project, as its test code shows it.
 * @property {string} root
 * @property {string[]} files
 * @property {string[]} uses The names of the other projects that its test code imports or runs.
 * @property {string[]} reads Patterns of the other files that its tests read.
 */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path/posix";
import { projectOf, resultOf, targetOfTier } from "./projects.mjs";
import { isBuilt, tierOf } from "./tiers.mjs";

const command = "@meridian/cli";

/** What the tests of the built programs read besides code. */
const readBySystemTests = ["{.ci,deploy,docs}/**/*", "packages/{go,python}/**/*", "**/*.md"];

/**
 * Defines a project for each TypeScript package, and for each folder of `test` that has code. Nx
 * takes a file that matches the pattern for configuration, so the pattern must not match tests.
 */
export const createNodes = [
  "nx.json",
  ([file], _options, { workspaceRoot }) => {
    const projects = readFolders(workspaceRoot).map((one) => [one.root, configurationOf(one)]);
    return [[file, { projects: Object.fromEntries(projects) }]];
  },
];

/** Makes each folder of `test` depend on what it uses. A package has its manifest for that. */
export function createDependencies(_options, { workspaceRoot }) {
  return readFolders(workspaceRoot).flatMap(({ root, uses }) =>
    isPackage(root)
      ? []
      : uses.map((target) => ({ source: nameOf(root), target, type: "implicit" })),
  );
}

/** @returns {Folder[]} */
function readFolders(workspaceRoot) {
  const patterns = ["packages/*/tsconfig.json", "{packages/*/test,test/*}/**/*.{ts,mjs}"];
  const found = globSync(patterns, { cwd: workspaceRoot, exclude: ["**/node_modules"] });
  const byRoot = Map.groupBy(found.map((file) => file.replaceAll("\\", "/")).toSorted(), projectOf);
  return [...byRoot].map(([root, files]) => {
    const texts = files.map((file) => readFileSync(join(workspaceRoot, file), "utf8"));
    const used = new Set(files.flatMap((file, at) => pathsIn(texts[at], file)).map(projectOf));
    if (isBuilt(`${root}/`)) used.add("packages/cli");
    // The gate is an input of every test already.
    const others = used.difference(new Set([root, "test/gate"]));
    const named = ["deploy", "docs"].filter((name) =>
      texts.some((text) => new RegExp(`["\`/]${name}["/]`).test(text)),
    );
    return {
      root,
      files,
      uses: [...others.intersection(byRoot)].map(nameOf),
      reads: isBuilt(`${root}/`) ? readBySystemTests : named.map((name) => `${name}/**/*`),
    };
  });
}

/** Returns the paths that a file's strings name. `@meridian/a` stands for `packages/a`. */
function pathsIn(text, file) {
  const strings = text.matchAll(/["`}]((?:\.\.|@meridian|packages|test)\/[^"`\s]+)["`]/g);
  return [...strings].map(([, name]) =>
    name.startsWith("..") ? join(dirname(file), name) : name.replace("@meridian", "packages"),
  );
}

/** @param {Folder} folder */
function configurationOf({ root, files, uses, reads }) {
  const name = nameOf(root);
  // As edges of the graph, the imports of a package's tests could close a circle of builds.
  const imported = { input: "importable", projects: uses };
  const hasImports = isPackage(root) && uses.length > 0;
  const inputs = hasImports ? [imported, { ...imported, dependencies: true }] : [];
  const targets = {
    ...(isPackage(root) && { build: {} }),
    ...(name === command && { bundle: {} }),
    // Type-aware rules read the declarations that the build writes.
    lint: {
      inputs,
      dependsOn: [{ projects: [isPackage(root) ? name : command], target: "build" }],
    },
  };
  for (const [tier, target] of targetOfTier) {
    const isUnitTests = isPackage(root) && tier === "quick";
    if (!isUnitTests && !files.some((file) => tierOf(file) === tier)) continue;
    targets[target] = {
      options: { tier },
      inputs: [...inputs, ...reads.map((pattern) => `{workspaceRoot}/${pattern}`)],
      outputs: [`{workspaceRoot}/${resultOf(root, tier)}`],
      dependsOn: isUnitTests ? [] : [{ projects: [command], target: "bundle" }],
    };
  }
  return { name, targets };
}

const isPackage = (root) => root.startsWith("packages/");
const nameOf = (root) => root.replace("packages/", "@meridian/").replace("test/", "test-");
