import { existsSync, readdirSync, statSync } from "node:fs";

import type { Remark } from "@meridian/input";

import type { NodeDocument } from "../schema.ts";
import { missingChoices } from "./choices.ts";

/**
 * Finds why a valid configuration must not start on this machine: its missing choices, and its
 * mistakes unless the node has already run with them. See `missingChoices` for `region`.
 */
export function startFaults(
  config: NodeDocument & { readonly mistakes?: readonly Remark[] | undefined },
  region?: string,
): readonly Remark[] {
  const { mistakes = [], data } = config;
  const isExcused = mistakes.length > 0 && data !== undefined && hasData(data);
  return [...missingChoices(config, region), ...(isExcused ? [] : mistakes)];
}

/** A service manager may create the directory, and a new volume has `lost+found`. */
function hasData(directory: string): boolean {
  if (!existsSync(directory) || !statSync(directory).isDirectory()) return false;
  return readdirSync(directory).some((name) => name !== "lost+found");
}
