import { createRequire } from "node:module";

import type * as Yaml from "yaml";

let loaded: typeof Yaml | undefined;

/** Loads the YAML library on first use. Generated files are parsed without it. */
export function yaml(): typeof Yaml {
  loaded ??= createRequire(import.meta.url)("yaml") as typeof Yaml;
  return loaded;
}
