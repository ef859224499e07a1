import { isBuiltin } from "node:module";
import { type Breach, type TextFile, breach } from "./repository.ts";
import { type Source, imports } from "./syntax.ts";

/** The declarations in a package's manifest and project file, together with its shipped code. */
export interface Manifest {
  readonly name: string;
  readonly packageJson: TextFile;
  readonly tsconfig: TextFile;
  /** All shipped code: `src` and `bin`, including generated code. */
  readonly sources: readonly Source[];
  /** The manifests of all packages in the repository, by name. */
  readonly sisters?: Readonly<Record<string, TextFile>>;
}

/**
 * Finds dependencies that are unused, undeclared or missing a project reference. A package that
 * bundles sibling packages must declare their dependencies too, or they would not be installed. The
 * siblings name libraries only as `devDependencies`; see packages/client/bundle.mjs.
 */
export function dependencyBreaches(manifest: Manifest): Breach[] {
  const imported = importedPackages(manifest);
  const packageJson = JSON.parse(manifest.packageJson.text) as PackageJson;
  const { dependencies = {}, bundleDependencies = [] } = packageJson;
  const bundled = neededBy(bundleDependencies, manifest.sisters ?? {}, "dependencies");
  const lent = neededBy(bundleDependencies, manifest.sisters ?? {}, "devDependencies");
  const available = [...Object.keys(dependencies), ...librariesOfBundler(manifest)];
  const { references = [] } = JSON.parse(manifest.tsconfig.text) as Tsconfig;
  const declared = Object.keys(dependencies);
  for (const name of declared) {
    // A package file that is resolved at run time, such as "world-atlas/land-110m.json".
    const user = manifest.sources.find(({ text }) =>
      [`"${name}/`, `.resolve("${name}")`].some((it) => text.includes(it)),
    );
    if (user !== undefined && !imported.has(name)) imported.set(name, user.path);
  }
  const referenced = references.map(({ path }) => path.replace(/^\.\.\//, scope));
  const missing = [...imported].flatMap(([name, where]) => [
    ...(available.includes(name) ? [] : [`${where}: ${name} is no dependency in package.json`]),
    ...(!name.startsWith(scope) || referenced.includes(name)
      ? []
      : [`${where}: ${name} is no reference in tsconfig.json`]),
  ]);
  return [
    ...missing,
    ...unbundled(bundled, declared, bundleDependencies, manifest.packageJson),
    ...unused(
      declared,
      new Map([...imported, ...bundled, ...lent]),
      manifest.packageJson,
      (name) => `"${name}"`,
    ),
    ...unused(referenced, imported, manifest.tsconfig, (name) => name.replace(scope, "../")),
  ];
}

/** Returns the imported packages by name, each with the first place that imports it. */
function importedPackages({ name, sources }: Manifest): Map<string, string> {
  const found = new Map<string, string>();
  for (const source of sources) {
    for (const { specifier, line } of imports(source)) {
      if (/^[.#/]/.test(specifier) || isBuiltin(specifier)) continue;
      const target = /^(@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier;
      if (target !== scope + name && !found.has(target))
        found.set(target, `${source.path}:${line}`);
    }
  }
  return found;
}

/** Returns the dependencies of bundled packages, each with the package that needs it. */
function neededBy(
  bundled: readonly string[],
  sisters: Readonly<Record<string, TextFile>>,
  field: "dependencies" | "devDependencies",
): Map<string, string> {
  const needed = new Map<string, string>();
  for (const name of bundled) {
    const text = sisters[name.replace(scope, "")]?.text ?? "{}";
    const dependencies = (JSON.parse(text) as PackageJson)[field] ?? {};
    for (const dependency of Object.keys(dependencies)) needed.set(dependency, name);
  }
  return needed;
}

/** The libraries that a bundled package gets from the package that bundles it. */
function librariesOfBundler({ name, sisters = {} }: Manifest): readonly string[] {
  return Object.values(sisters).flatMap(({ text }) => {
    const { dependencies = {}, bundleDependencies = [] } = JSON.parse(text) as PackageJson;
    if (!bundleDependencies.includes(scope + name)) return [];
    return Object.keys(dependencies).filter((dependency) => !dependency.startsWith(scope));
  });
}

/** Finds dependencies of bundled packages that the outer package neither declares nor bundles. */
function unbundled(
  needed: ReadonlyMap<string, string>,
  declared: readonly string[],
  bundled: readonly string[],
  { path, text }: TextFile,
): Breach[] {
  return [...needed].flatMap(([name, by]) => {
    const line = text.split("\n").findIndex((candidate) => candidate.includes(`"${by}"`)) + 1;
    if (!declared.includes(name)) return [breach(path, line, `${by} needs ${name}`)];
    if (bundled.includes(name)) return [];
    return [breach(path, line, `${by} is bundled, and ${name}, which it needs, is not`)];
  });
}

function unused(
  declared: readonly string[],
  imported: ReadonlyMap<string, string>,
  { path, text }: TextFile,
  wording: (name: string) => string,
): Breach[] {
  return declared
    .filter((name) => !imported.has(name))
    .map((name) => {
      const line = text.split("\n").findIndex((candidate) => candidate.includes(wording(name)));
      return breach(path, line + 1, `${name} is declared and not imported`);
    });
}

interface PackageJson {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly bundleDependencies?: readonly string[];
}

interface Tsconfig {
  readonly references?: readonly { readonly path: string }[];
}

const scope = "@meridian/";
