import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import type { SourceChange } from "./plant.ts";

const root = resolve(import.meta.dirname, "../..");

/**
 * Bundles the worker with the present sources and an optional change, and returns the file, which
 * the caller deletes. A worker that strips the types of each source takes about two seconds more.
 */
export async function bundleWorker(change: SourceChange | undefined): Promise<string> {
  const outfile = `${root}/node_modules/.cache/simulator/${randomUUID()}.mjs`;
  await build({
    entryPoints: [`${import.meta.dirname}/worker.ts`],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: `node${process.versions.node}`,
    conditions: ["@meridian/source"],
    sourcemap: "inline",
    sourcesContent: false,
    logLevel: "silent",
    plugins: [sources(change)],
  });
  return outfile;
}

/** Leaves libraries out, applies the change, and lets each module keep its own URL. */
function sources(change: SourceChange | undefined): Plugin {
  return {
    name: "sources",
    setup(bundler) {
      bundler.onResolve({ filter: /^[^./]/ }, ({ path }) => {
        return path.startsWith("@meridian/") ? undefined : { external: true };
      });
      bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        let text = await readFile(path, "utf8");
        if (change !== undefined && path === resolve(root, change.file))
          text = text.replace(change.find, () => change.replace);
        const url = JSON.stringify(pathToFileURL(path).href);
        return { contents: text.replaceAll("import.meta.url", () => url), loader: "ts" };
      });
    },
  };
}
