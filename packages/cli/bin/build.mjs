/**
 * Has Nx build the packages, or take them from its cache, and then bundle the command. The bundle
 * is not cached: Nx would restore it by deleting and copying, while nodes start from it.
 */
import { join } from "node:path";

const root = join(import.meta.dirname, "../../..");

/** The command, in one file. */
export const bundle = join(root, "packages/cli/dist/bundle/meridian.cjs");

/** The script of the `nx` command. */
const nx = join(root, "node_modules/nx/dist/bin/nx.js");

/** Spares Nx a process for each plugin, and keeps `.env` files out of the build. */
const nxVariables = { NX_ISOLATE_PLUGINS: "false", NX_LOAD_DOT_ENV_FILES: "false" };

/**
 * Builds what has changed.
 * @param {(command: string, args: string[], env: object) => unknown} run Runs a command in the
 * repository's root. It must not return after a failure.
 */
export async function build(run) {
  const words = ["run-many", "--targets=build,bundle", "--outputStyle=summary"];
  await run(process.execPath, [nx, ...words], { ...process.env, ...nxVariables });
}
