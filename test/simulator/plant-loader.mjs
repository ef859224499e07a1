/**
 * Preloaded before the sources to plant the bug that the environment describes. The sources on disk
 * are unchanged, and nothing happens unless the variable is set.
 */
import { registerHooks } from "node:module";

const planted = process.env["MERIDIAN_PLANT"];
if (planted !== undefined) plant(JSON.parse(planted));

/**
 * Replaces one piece of text in one TypeScript source as it is loaded. The text must occur exactly
 * once. Otherwise the planted bug would not be the intended one.
 * @param {{ url: string, find: string, replace: string }} patch
 */
function plant(patch) {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url.split("?")[0] !== patch.url) return loaded;
      const source = Buffer.from(loaded.source).toString();
      const found = source.split(patch.find).length - 1;
      if (found !== 1) throw new Error(`the text of the planted bug is ${found} times in ${url}`);
      return { ...loaded, source: source.replace(patch.find, () => patch.replace) };
    },
  });
}
