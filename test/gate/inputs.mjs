/**
 * Finds the files on which a test's result depends. A missing input would give a green that was
 * never earned, so a file of an unknown kind is an input of every test.
 */
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path/posix";
import { isBuilt, isTest } from "./tiers.mjs";

/** The code that runs every test. */
const harness = [
  "test/run.mjs",
  "test/vitest.config.ts",
  "test/gate/nx/plugin.mjs",
  "test/gate/nx/target.mjs",
];

/** The inputs of the tests in one checkout. */
export class Inputs {
  #root;
  #files;
  /** The files of each package, without its tests and pages, by the package's folder. */
  #packages = new Map();
  /** Tests and their support. */
  #code = new Set();
  /** Pages, pictures and tables. They matter only to the tests that name them. */
  #pages = [];
  /** Everything else, such as the lock file, protocols, fixtures and programs in Go. */
  #common = [];
  #harness;
  #namesByFile = new Map();

  /** @param {string[]} files All files of the checkout (`files.mjs`). */
  constructor(root, files) {
    this.#root = root;
    this.#files = files;
    for (const file of files.filter((one) => /^packages\/[^/]+\/package\.json$/.test(one))) {
      this.#packages.set(dirname(file), []);
    }
    for (const file of files) {
      if (/\.(md|tsv)$|^docs\/images\//.test(file)) this.#pages.push(file);
      else if (isTestCode(file)) this.#code.add(file);
      else (this.#packages.get(packageOf(file)) ?? this.#common).push(file);
    }
    this.#harness = this.#reach(harness.filter((file) => this.#code.has(file))).code;
    this.#common.push(...this.#harness);
  }

  /** Returns the inputs of the given test files: the files of `packages`, and further `files`. */
  of(tests) {
    const { code, packages } = this.#reach(tests);
    const used = tests.some(isBuilt) ? this.#packages.keys() : this.#withDependencies(packages);
    // The harness has patterns for all kinds of files, and reads none of them for a test.
    const own = [...code].filter((file) => !this.#harness.has(file));
    const names = own.flatMap((file) => this.#namesIn(file));
    const inFolders = own.flatMap((file) => this.#inFoldersNamedBy(file));
    return {
      packages: [...used].flatMap((folder) => this.#packages.get(folder)),
      files: [...new Set([...this.#common, ...code, ...this.#pagesNamed(names), ...inFolders])],
    };
  }

  /** A path that ends with a slash, such as "docs/reference/", means every file below it. */
  #inFoldersNamedBy(file) {
    const names = this.#namesIn(file).filter((name) => /^[^$]*\w\/$/.test(name));
    const folders = names.flatMap((name) => [join(dirname(file), name), name]);
    return folders.flatMap((folder) => this.#files.filter((path) => path.startsWith(folder)));
  }

  /**
   * Follows imports and other paths from file to file, and stops at the packages. Only vitest runs
   * a test file, so code that names one, as `targets.mjs` does, does not depend on it.
   */
  #reach(starts) {
    const code = new Set(starts);
    const packages = new Set(starts.map((file) => file.split("/", 2).join("/")));
    for (const file of code) {
      for (const path of this.#namesIn(file).flatMap((name) => this.#resolve(name, file))) {
        if (isTest(path)) continue;
        if (this.#code.has(path)) code.add(path);
        else packages.add(packageOf(path));
      }
    }
    return { code, packages };
  }

  /** Returns the paths that a name may mean in `file`. */
  #resolve(name, file) {
    if (name.startsWith("@meridian/")) return this.#exported(name);
    if (!/[/.]/.test(name)) return [];
    const tail = tailOf(name);
    const paths = [join(dirname(file), tail), join(".", tail)];
    const isScript = /\w\.[cm]?[jt]sx?$/.test(tail);
    if (!isScript || paths.some((path) => this.#code.has(path))) return paths;
    // The program joins the name to a folder that is not known here.
    return [...paths, ...[...this.#code].filter((path) => endsWithPath(path, tail))];
  }

  /** Returns the package that `name` imports, and the file, which may be one of its tests'. */
  #exported(name) {
    const [, own, ...below] = name.split("/");
    const folder = `packages/${own}`;
    if (!this.#packages.has(folder)) return [];
    const entry = this.#manifestOf(folder).exports?.[[".", ...below].join("/")];
    return [folder, join(folder, entry?.["@meridian/source"] ?? ".")];
  }

  #manifestOf(folder) {
    return JSON.parse(this.#textOf(`${folder}/package.json`));
  }

  #textOf(file) {
    return readFileSync(join(this.#root, file), "utf8");
  }

  /** Returns the strings of a file that could be paths. Imports of types run nothing. */
  #namesIn(file) {
    if (!this.#namesByFile.has(file)) {
      const code = this.#textOf(file).replaceAll(/^\s*(\/\/|\/\*\*|\* |import type ).*$/gm, "");
      const strings = code.matchAll(/["'`]((?:[^\s"'`$]|\$\{[^}]*\})+)(?=["'`])/g);
      this.#namesByFile.set(file, [...new Set([...strings].map(([, name]) => name))]);
    }
    return this.#namesByFile.get(file);
  }

  #withDependencies(folders) {
    const all = new Set([...folders].filter((folder) => this.#packages.has(folder)));
    for (const folder of all) {
      for (const name of Object.keys(this.#manifestOf(folder).dependencies ?? {})) {
        if (name.startsWith("@meridian/")) all.add(name.replace("@meridian", "packages"));
      }
    }
    return all;
  }

  /**
   * A name means each page whose path ends with it. Code that has ".md" reads any page, and code
   * that has `folder/${name}.md` any page of that folder. Code that has `${name}.md` may add that
   * ending to any of its strings.
   */
  #pagesNamed(names) {
    if (names.includes(".md")) return this.#pages.filter((page) => page.endsWith(".md"));
    const folders = names.flatMap((name) => /([\w-]+)\/\$\{[^}]*\}\.md$/.exec(name)?.[1] ?? []);
    const isCompleted = names.some((name) => /^\$\{[^}]*\}\.md$/.test(name));
    const wanted = [...names, ...(isCompleted ? names.map((name) => `${name}.md`) : [])]
      .map(tailOf)
      .filter((name) => /\w\.\w+$/.test(name));
    return this.#pages.filter(
      (page) =>
        folders.includes(basename(dirname(page))) || wanted.some((name) => isPage(page, name)),
    );
  }
}

const isTestCode = (file) => /^(packages\/[^/]+\/)?test\/.*\.[cm]?[jt]sx?$/.test(file);

/** Returns the folder of the package whose sources include `path`. */
const packageOf = (path) => /^packages\/[^/]+(?=$|\/(?!test(\/|$)))/.exec(path)?.[0];

/** Returns what follows the last `${…}` of a template. */
const tailOf = (name) => name.slice(name.lastIndexOf("}") + 1);

const endsWithPath = (path, name) => `/${path}`.endsWith(`/${name.replace(/^[./]*\//, "")}`);

/** Every folder has a README, so that name alone means only the front page and the manual's. */
function isPage(page, name) {
  const isMeant = !endsWithPath("README.md", name) || /^(docs\/)?README/.test(page);
  return isMeant && endsWithPath(page, name);
}
