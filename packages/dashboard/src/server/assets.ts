import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";

/** A gzipped static file and its content type. */
export interface Asset {
  readonly type: string;
  readonly gzipped: Buffer<ArrayBuffer>;
}

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  css: "text/css; charset=utf-8",
  js: "text/javascript; charset=utf-8",
};

/** Maps each library's name under `/assets/` to its file in an npm package. */
const libraries: Readonly<Record<string, string>> = {
  "preact.js": "preact/dist/preact.mjs",
  "hooks.js": "preact/hooks/dist/hooks.mjs",
  "jsx-runtime.js": "preact/jsx-runtime/dist/jsxRuntime.mjs",
  "uplot.js": "uplot/dist/uPlot.iife.min.js",
  "uplot.css": "uplot/dist/uPlot.min.css",
  "land.json": "world-atlas/land-110m.json",
};

/** The page's modules, by the file names that `tsc` emits. */
const modules = [
  "main route state format query table names overview aftermath map sections score backends",
  "chart charts node-page replication matrices events event-filter heat-map",
  "data-browser lists dialogs cost backups",
  "stores/stores stores/listed-store stores/store-table stores/store-page",
  "stores/store-charts stores/store-clients",
]
  .flatMap((names) => names.split(" "))
  .map((name) => `${name}.js`);

/** All static files of the dashboard, which a bundle must include. */
export const assetNames: readonly string[] = [
  "index.html",
  "page.css",
  ...modules,
  ...Object.keys(libraries),
];

/** Where the CLI's `bundle.mjs` puts the assets, relative to this file. */
const bundled = "../../../cli/dist/bundle/dashboard";

/**
 * Finds an asset by name in this package, in its dependencies, or next to the bundle of an
 * installed CLI. Returns undefined if it does not exist.
 */
export function findAsset(name: string): string | undefined {
  if (!assetNames.includes(name)) return undefined;
  const here = dirname(fileURLToPath(import.meta.url));
  const library = libraries[name];
  const folder = modules.includes(name) ? "../../dist/page" : "../../assets";
  const own = library === undefined ? join(here, folder, name) : fileOfLibrary(library);
  return [own, join(here, bundled, name)].find((file) => file !== undefined && existsSync(file));
}

function fileOfLibrary(path: string): string | undefined {
  const [name = "", ...rest] = path.split("/");
  try {
    const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`);
    return join(dirname(manifest), ...rest);
  } catch {
    // The bundled CLI is installed without these packages.
    return undefined;
  }
}

/** A cache of assets, each read and compressed once. */
export class Assets {
  readonly #known = new Map<string, Asset>();

  get(name: string): Asset | undefined {
    const known = this.#known.get(name);
    if (known !== undefined) return known;
    const file = findAsset(name);
    if (file === undefined) return undefined;
    const type = types[name.slice(name.lastIndexOf(".") + 1)] ?? "application/octet-stream";
    const asset = { type, gzipped: gzipSync(readFileSync(file), { level: 9 }) };
    this.#known.set(name, asset);
    return asset;
  }
}
