/** Decides which tier runs a test file, from its suffix or else its folder. */

/** The tiers, from the first to run to the last. Each gate adds one to those before it. */
export const tiers = ["quick", "ci", "full", "release"];

const tierBySuffix = new Map([
  ["quick", "quick"],
  ["ci", "ci"],
  ["slow", "full"],
  ["release", "release"],
]);

/** Whether a file's name marks it as a test, in any of the spellings that vitest knows. */
export const isTest = (file) => /\.(test|spec)\.[cm]?[jt]sx?$/.test(file);

/** Whether a file runs the built programs. All others import the sources. */
export const isBuilt = (file) => /^test\/(compatibility|programs|system)\//.test(file);

/**
 * Returns the tier of a test file, or "check" for a rule of the repository, which `npm run check`
 * runs. Returns undefined if nothing runs the file.
 */
export function tierOf(file) {
  if (/^test\/[^/.]+\.test\.ts$/.test(file)) return "check";
  if (!/^(test\/[^/]+|packages\/[^/]+\/test)\/(.+\/)?[^/.]+(\.\w+)?\.test\.ts$/.test(file)) {
    return undefined;
  }
  const suffix = suffixOf(file);
  if (suffix !== undefined) return tierBySuffix.get(suffix);
  if (file.startsWith("test/programs/")) return "release";
  return isBuilt(file) ? "full" : "quick";
}

/** Whether a file may share its worker, and so its imports, with other files. */
export const sharesWorker = (file) => !isBuilt(file) && [undefined, "ci"].includes(suffixOf(file));

/** Whether a file may start processes. In the quick tier, it must say so with its suffix. */
export const mayStartProcesses = (file) => tierOf(file) !== "quick" || suffixOf(file) === "quick";

const suffixOf = (file) => /\.(\w+)\.test\.ts$/.exec(file)?.[1];
