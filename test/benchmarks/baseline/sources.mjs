/**
 * Preloaded to choose and compile the sources that are counted. Meridian's packages come from the
 * checkout in `MERIDIAN_SOURCES`, if that is set.
 */
import { registerHooks } from "node:module";
import { transformSync } from "esbuild";

const checkout = process.env["MERIDIAN_SOURCES"];

registerHooks({
  resolve(specifier, context, nextResolve) {
    const isElsewhere = checkout !== undefined && specifier.startsWith("@meridian/");
    const parentURL = isElsewhere ? `${checkout}package.json` : context.parentURL;
    return nextResolve(specifier, { ...context, parentURL });
  },

  // Node's type stripping keeps comments and turns types into spaces, and `steps` would count both.
  // It also refuses files below `node_modules`, where the baseline's checkout is.
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    if (loaded.format !== "module-typescript") return loaded;
    const source = Buffer.from(loaded.source).toString();
    const { code } = transformSync(source, { loader: "ts", minifyWhitespace: true });
    return { format: "module", source: code };
  },
});
