import { createHash } from "node:crypto";
import { basename } from "node:path";

import type { NodeConfig } from "./node-config.ts";

/** The keys that the platform's topology and tables answer for, and those that are no settings. */
const omitted = new Set([
  ..."node region role group memberOf advertise cluster global groups regions edges".split(" "),
  ..."zones stores platformName mistakes".split(" "),
]);

/** A digest of each of a node's own settings, by key. It shows a change, and not the value. */
export function settingDigests(config: NodeConfig): Readonly<Record<string, string>> {
  const own = Object.entries(config).filter(([key, it]) => !omitted.has(key) && it !== undefined);
  return Object.fromEntries(
    own.map(([key, value]) => {
      const hash = createHash("sha256").update(JSON.stringify(value, portable));
      return [key, hash.digest("base64").slice(0, 8)];
    }),
  );
}

/** Leaves out what depends on the machine or the spelling: folders, the wildcard, key order. */
function portable(key: string, value: unknown): unknown {
  if (typeof value === "string") {
    const isFile = value.startsWith("/") && key !== "root";
    return isFile ? basename(value) : value.replace(/^\[::\]|^::$/, "0.0.0.0");
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
