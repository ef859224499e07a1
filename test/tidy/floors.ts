import { dirname, join } from "node:path/posix";
import { type Breach, breach } from "./repository.ts";
import { type Import, type Source, imports } from "./syntax.ts";

const pure = ["consensus", "merge", "tree"];
const ground = [...pure, "wire", "storage", "transport"];

/** Ground floor first: the sister packages that each package may import, and no others. */
export const floors: Readonly<Record<string, readonly string[]>> = {
  consensus: [],
  merge: [],
  tree: ["merge"],
  wire: [],
  storage: ["consensus", "wire"],
  transport: ["consensus", "wire"],
  serving: [...pure, "wire", "transport"],
  replica: [...ground, "serving"],
  global: [...ground, "serving", "replica"],
  region: [...ground, "serving", "replica"],
  edge: [...pure, "wire", "transport", "serving"],
  security: ["transport"],
  metrics: ["serving", "wire"],
  client: ["merge", "transport", "wire"],
  admin: ["client", "tree", "wire"],
  backup: ["client"],
  dashboard: ["admin"],
  doors: ["replica", "serving", "transport", "tree", "wire"],
  bench: ["client", "transport", "tree", "wire"],
  input: [],
  connectors: ["doors", "input", "region", "wire"],
  server: [
    "admin",
    "backup",
    "client",
    "connectors",
    "consensus",
    "doors",
    "edge",
    "global",
    "input",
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
  ],
  cli: [
    "admin",
    "backup",
    "bench",
    "client",
    "connectors",
    "consensus",
    "dashboard",
    "global",
    "input",
    "merge",
    "metrics",
    "region",
    "security",
    "server",
    "transport",
    "tree",
    "wire",
  ],
};

/** Packages that import nothing from outside the repository, not even from Node. */
export const purePackages: readonly string[] = pure;

/** The package that a path lies in; undefined outside of `packages`. */
export function packageOf(path: string): string | undefined {
  return /^packages\/([^/]+)\//.exec(path)?.[1];
}

/**
 * Imports of a package's source that its floor does not allow, or that reach past a package's door.
 */
export function floorBreaches(source: Source): Breach[] {
  return imports(source).flatMap((found) => {
    const why = forbidden(source.path, found);
    return why === undefined ? [] : [breach(source.path, found.line, why)];
  });
}

function forbidden(path: string, { specifier }: Import): string | undefined {
  const name = packageOf(path);
  if (specifier.startsWith(".")) return strayPath(path, join(dirname(path), specifier));
  if (name === undefined || !path.startsWith(`packages/${name}/src/`)) return undefined;
  const sister = /^@meridian\/([^/]+)/.exec(specifier)?.[1];
  if (sister !== undefined) {
    const allowed = floors[name] ?? [];
    return allowed.includes(sister) ? undefined : `${name} may not import ${specifier}`;
  }
  return pure.includes(name) ? `${name} is pure and may not import ${specifier}` : undefined;
}

/** Sources stay in their folder; tests may reach into their own package, not into another. */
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
