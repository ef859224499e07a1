import type { Moment } from "@meridian/backup";
import { readTime } from "@meridian/input";
import type { RestoreRequest } from "@meridian/server";
import { shell } from "@meridian/zones";

import { usageError } from "../failure/command-error.ts";
import { momentOf, openLocation, regionMark } from "./source.ts";

/** Options that select the backup a server restores at startup. */
export interface RestoreOptions {
  /** A directory, or `s3://BUCKET/FOLDER`. It may contain `regionMark`. */
  readonly restore: string;
  readonly at?: string | undefined;
  readonly incarnation?: number | undefined;
  /** File with the backup encryption key. */
  readonly key?: string | undefined;
  /** Zones that may be missing from the backup, and clusters that the restore does without. */
  readonly without?: readonly string[] | undefined;
}

/** Builds the request that a node without data uses to find its backup, until `signal` aborts. */
export function restoreRequest(options: RestoreOptions, signal: AbortSignal): RestoreRequest {
  const { restore, key, incarnation, without = [] } = options;
  const moment = sharedMomentOf(options.at);
  return {
    openStore: (cluster) =>
      openLocation(restore.replaceAll(regionMark, cluster), key?.replaceAll(regionMark, cluster)),
    async choose(store, cluster, warn) {
      const { chooseStart } = await import("./cluster-start.ts");
      const choice = await chooseStart({ to: restore, key, store, cluster, moment, without, warn });
      return { ...choice, incarnation, without, signal };
    },
  };
}

/** Like `momentOf`, for nodes that start at different times and must restore the same moment. */
function sharedMomentOf(text: string | undefined): Moment {
  const { ms, isRelative } = readTime(text ?? "", { nowMs: Date.now() });
  if (ms === undefined || isRelative !== true) return momentOf(text);
  const remedy = shell`give every node --at ${new Date(ms).toISOString()}`;
  throw usageError(`--at "${text}" would be another moment at each node's start: ${remedy}`);
}
