import { dirname, join } from "node:path/posix";
import { type Breach, type TextFile, breach } from "./repository.ts";
import { type Import, type Source, imports } from "./syntax.ts";

const pure = ["consensus", "merge", "routing", "tree", "zones"];

/** The sibling packages that each package may import, lowest layer first. */
export const floors: Readonly<Record<string, readonly string[]>> = {
  consensus: [],
  merge: [],
  input: [],
  zones: ["merge"],
  wire: [],
  storage: ["consensus"],
  tree: ["merge", "zones"],
  routing: ["wire", "zones"],
  transport: ["consensus", "wire"],
  serving: ["consensus", "merge", "transport", "tree", "wire", "zones"],
  security: ["input", "transport", "zones"],
  zoning: ["routing", "wire", "zones"],
  client: ["merge", "routing", "transport", "wire", "zones", "zoning"],
  edge: ["serving", "transport", "tree", "wire"],
  control: ["merge", "serving", "transport", "tree", "wire", "zones"],
  management: [
    "admin",
    "client",
    "routing",
    "security",
    "serving",
    "transport",
    "tree",
    "wire",
    "zones",
  ],
  admin: ["client", "control", "tree", "wire"],
  bench: ["client", "transport", "tree", "wire"],
  calls: ["client", "input", "routing", "serving", "transport", "tree", "wire", "zoning"],
  replica: ["consensus", "control", "serving", "storage", "transport", "tree", "wire"],
  metrics: ["control", "serving", "wire"],
  doors: ["admin", "control", "metrics", "routing", "serving", "transport", "tree", "wire"],
  backup: ["admin", "client", "input", "merge", "transport", "tree", "wire"],
  dashboard: ["admin"],
  global: ["consensus", "replica", "serving", "storage", "transport", "wire"],
  backends: ["replica", "serving", "transport", "tree", "wire"],
  region: ["backends", "merge", "replica", "serving", "transport", "tree", "wire", "zones"],
  connectors: ["backends", "doors", "input"],
  server: [
    "admin",
    "backends",
    "backup",
    "calls",
    "connectors",
    "consensus",
    "control",
    "doors",
    "edge",
    "global",
    "input",
    "management",
    "merge",
    "metrics",
    "region",
    "replica",
    "security",
    "serving",
    "storage",
    "transport",
    "tree",
    "wire",
    "zones",
    "zoning",
  ],
  migrate: [
    "admin",
    "backup",
    "client",
    "connectors",
    "input",
    "transport",
    "tree",
    "wire",
    "zones",
  ],
  fleet: [
    "admin",
    "bench",
    "client",
    "consensus",
    "global",
    "input",
    "metrics",
    "security",
    "server",
    "transport",
    "wire",
    "zones",
  ],
  devnet: ["fleet", "input", "security", "server", "transport", "wire", "zones"],
  cli: [
    "admin",
    "backup",
    "bench",
    "client",
    "connectors",
    "control",
    "dashboard",
    "devnet",
    "fleet",
    "input",
    "merge",
    "metrics",
    "migrate",
    "security",
    "server",
    "transport",
    "tree",
    "wire",
    "zones",
  ],
};

/** The libraries that a pure package may import. Each is pure itself, and has no dependency. */
const pureLibraries: Readonly<Record<string, readonly string[]>> = { tree: ["ipaddr.js"] };

/** Packages that import nothing from Node, and no library but their `pureLibraries`. */
export const purePackages: readonly string[] = pure;

/** Returns the package that contains a path, or undefined if it is outside `packages`. */
export function packageOf(path: string): string | undefined {
  return /^packages\/([^/]+)\//.exec(path)?.[1];
}

/** Finds imports that a package's layer forbids, or that bypass another package's entry point. */
export function floorBreaches(source: Source): Breach[] {
  return imports(source).flatMap((found) => {
    const why = forbidden(source.path, found);
    return why === undefined ? [] : [breach(source.path, found.line, why)];
  });
}

/** Finds differences between the allow-lists and the table of floors in `packages/README.md`. */
export function floorTableBreaches({ path, text }: TextFile, allowed = floors): Breach[] {
  const rows = text.split("\n").flatMap((row, at) => {
    const [, floor, name] = /^\| (\d+) +\| \[`([a-z]+)`\]/.exec(row) ?? [];
    return name === undefined ? [] : [{ name, floor: Number(floor), line: at + 1 }];
  });
  const unlisted = Object.keys(allowed).filter((name) => !rows.some((row) => row.name === name));
  return [
    ...unlisted.map((name) => breach(path, 1, `${name} has no floor`)),
    ...rows.flatMap(({ name, floor, line }) => {
      const sisters = allowed[name];
      if (sisters === undefined) return [breach(path, line, `${name} has no allow-list`)];
      return rows
        .filter((row) => sisters.includes(row.name) && row.floor >= floor)
        .map((row) => breach(path, line, `${name} may import ${row.name}, which is not below it`));
    }),
  ];
}

/** Finds allowed imports that none of the package's sources uses. */
export function allowanceBreaches(sources: readonly Source[], allowed = floors): Breach[] {
  return Object.entries(allowed).flatMap(([name, sisters]) => {
    const used = sources
      .filter(({ path }) => path.startsWith(`packages/${name}/src/`))
      .flatMap((source) => imports(source).map(({ specifier }) => sisterOf(specifier)));
    return sisters
      .filter((sister) => !used.includes(sister))
      .map((sister) => breach("test/tidy/floors.ts", 1, `${name} never imports ${sister}`));
  });
}

/**
 * Finds imports that load the SDK in a package that servers run. A node reaches other clusters by
 * its own view of who is alive. The SDK's types, and its pure `rules`, are allowed.
 */
export function sdkBreaches(source: Source): Breach[] {
  const name = /^packages\/([^/]+)\/src\//.exec(source.path)?.[1];
  if (name === undefined || !isLoadedBy("server", name)) return [];
  return imports(source)
    .filter(({ specifier, isType }) => specifier === "@meridian/client" && !isType)
    .map(({ line }) =>
      breach(source.path, line, `servers run ${name}, so it may not load the SDK`),
    );
}

function isLoadedBy(importer: string, name: string): boolean {
  return importer === name || (floors[importer] ?? []).some((it) => isLoadedBy(it, name));
}

function sisterOf(specifier: string): string | undefined {
  return /^@meridian\/([^/]+)/.exec(specifier)?.[1];
}

function forbidden(path: string, { specifier }: Import): string | undefined {
  const name = packageOf(path);
  if (specifier.startsWith(".")) return strayPath(path, join(dirname(path), specifier));
  if (name === undefined || !path.startsWith(`packages/${name}/src/`)) return undefined;
  const sister = sisterOf(specifier);
  if (sister !== undefined) {
    const allowed = floors[name] ?? [];
    return allowed.includes(sister) ? undefined : `${name} may not import ${specifier}`;
  }
  if (pureLibraries[name]?.includes(specifier)) return undefined;
  return pure.includes(name) ? `${name} is pure and may not import ${specifier}` : undefined;
}

/** Sources import only from their folder. Tests may import from their own package, not others. */
function strayPath(path: string, target: string): string | undefined {
  const name = packageOf(path);
  const home = `packages/${name ?? ""}/src/`;
  if (path.startsWith(home) && !target.startsWith(home)) {
    return `${target} lies outside of ${home}`;
  }
  // The installed program has no `node_modules`, so its unbundled files load each other by path.
  if ([path, target].every((each) => /^packages\/[^/]+\/bin\//.test(each))) return undefined;
  const other = packageOf(target);
  const isStray = other !== undefined && other !== name;
  return isStray ? `import @meridian/${other} by its name, not by its path` : undefined;
}
