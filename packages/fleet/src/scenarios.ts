import { existsSync, readdirSync, readFileSync } from "node:fs";

import { readText } from "@meridian/input";

const folder = new URL("../gamedays/", import.meta.url);
const ending = ".yaml";

/** Names of the built-in scenarios. */
export function shippedScenarios(): readonly string[] {
  const files = readdirSync(folder).filter((file) => file.endsWith(ending));
  return files.map((file) => file.slice(0, -ending.length)).sort();
}

/** Reads a scenario file or, if no file has that name, a built-in scenario. */
export function scenarioText(name: string): string {
  const isShipped = !existsSync(name) && shippedScenarios().includes(name);
  return isShipped ? readFileSync(new URL(`${name}${ending}`, folder), "utf8") : readText(name);
}
