/** The names that the gate and Nx share. */

/** The folder for the output and the results of runs. */
export const results = ".test-results";

/** The `nx` command, from the repository's root. */
export const nx = "node_modules/.bin/nx";

/** Spares Nx a process for each plugin, and keeps `.env` files out of the tests. */
export const nxVariables = { NX_ISOLATE_PLUGINS: "false", NX_LOAD_DOT_ENV_FILES: "false" };

/** The Nx target that runs each tier of a project. */
export const targetOfTier = new Map([
  ["quick", "test"],
  ["ci", "test-ci"],
  ["full", "test-full"],
  ["release", "test-release"],
]);

/** Returns the folder of a file's project: a package, or a folder of `test`. */
export const projectOf = (file) => file.split("/", 2).join("/");

/** Returns the path of a target's outcomes. It is the output that Nx caches. */
export const resultOf = (project, tier) => `${results}/${project}/${tier}.json`;
