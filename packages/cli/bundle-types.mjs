/** Copies a package's type declarations and everything they import into a self-contained tree. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

const imports = /((?:from|import\()\s*)"([^"]+)"/g;

/**
 * Copies the declarations of the package `name` to the directory `to`. `packages` is the directory
 * of built packages. Imported workspace packages are copied alongside it. The types of Node and
 * of third parties, which callers never construct, are replaced with `any`.
 */
export function copyTypes(packages, name, to) {
  const open = [join(name, "dist/index.d.ts")];
  const done = new Set(open);
  const libraries = new Map();
  for (let file = open.pop(); file !== undefined; file = open.pop()) {
    const text = readFileSync(join(packages, file), "utf8");
    const own = dirname(file);
    const copied = text.replace(imports, (all, before, what) => {
      const found = fileOf(what, own);
      if (found === undefined) noteNames(libraries, what, text);
      else if (!done.has(found)) {
        done.add(found);
        open.push(found);
      }
      return `${before}"${pathTo(found ?? libraryFile(what), own)}"`;
    });
    write(join(to, file), withGlobals(copied.replace(/^\/\/# sourceMappingURL=.*$/m, "")));
  }
  for (const [library, names] of libraries) write(join(to, libraryFile(library)), stubOf(names));
}

/** Node's `Buffer` in a project that has `@types/node`, and `Uint8Array` in any other. */
const bufferType = `type Buffer = typeof globalThis extends {
  Buffer: { isBuffer(value: any): value is infer Own };
} ? Own : Uint8Array;
export {};
`;

/** Declares the globals that a file uses, and that a project may lack. */
function withGlobals(text) {
  const head = /Disposable\b|Symbol\.\w*[dD]ispose/.test(text)
    ? '/// <reference lib="esnext.disposable" />\n'
    : "";
  const lacksBuffer = /\bBuffer\b/.test(text) && !/^import .*\bBuffer\b/m.test(text);
  return `${head}${text}\n${lacksBuffer ? bufferType : ""}`;
}

/** Resolves an import to its declaration file, or returns undefined for a third-party import. */
function fileOf(what, from) {
  if (what.startsWith(".")) return join(from, what.replace(/\.(ts|js)$/, ".d.ts"));
  const [, sister] = /^@meridian\/(.+)$/.exec(what) ?? [];
  return sister === undefined ? undefined : join(sister, "dist/index.d.ts");
}

function libraryFile(library) {
  return `libraries/${library.replace(/\W+/g, "-")}.d.ts`;
}

function pathTo(file, from) {
  const path = relative(from, file)
    .replaceAll("\\", "/")
    .replace(/\.d\.ts$/, ".js");
  return path.startsWith(".") ? path : `./${path}`;
}

/**
 * Records the library types that a declaration uses, either as named imports or as members of the
 * default export.
 */
function noteNames(libraries, library, text) {
  const names = libraries.get(library) ?? { alone: new Set(), behind: new Set() };
  libraries.set(library, names);
  const escaped = library.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
  const line = new RegExp(`import (?:type )?(\\w+)?[, ]*(?:\\{([^}]*)\\})? ?from "${escaped}"`);
  const [, whole, list = ""] = line.exec(text) ?? [];
  for (const word of list.split(",")) {
    const [name] = word
      .replace(/^\s*type /, "")
      .trim()
      .split(/\s+as\s+/);
    if (name !== "") names.alone.add(name);
  }
  if (whole === undefined) return;
  for (const [, name] of text.matchAll(new RegExp(`\\b${whole}\\.(\\w+)`, "g"))) {
    names.behind.add(name);
  }
}

/** Declares each name as a type and as a value, because a class may extend it. */
function stubOf({ alone, behind }) {
  const declared = (name) => `export type ${name} = any;\nexport const ${name}: any;\n`;
  const types = [...alone].map(declared).join("");
  const inner = [...behind].map(declared).join("");
  return `${types}declare namespace library {\n${inner}}\nexport default library;\n`;
}

function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
