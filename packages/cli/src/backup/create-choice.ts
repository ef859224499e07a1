import type { DataOptions } from "../data/options.ts";
import { usageError } from "../failure/command-error.ts";
import { regionMark } from "./source.ts";

/** Options for `backup create`. */
export interface CreateChoice extends DataOptions {
  /** The backup location. With `regionMark`, each cluster is backed up to its own location. */
  readonly to: string;
  /** File with the backup encryption key. It may contain `regionMark` if `to` does. */
  readonly key?: string | undefined;
  /** Permits a backup without `key` although the nodes encrypt their data. */
  readonly unencrypted?: true;
  readonly path: string;
  readonly follow?: true;
  /** With `follow`, the interval between snapshots in milliseconds. */
  readonly renew?: number;
  /** With `follow`, the retention in milliseconds. */
  readonly keep?: number;
  /** The interval between reports to the platform, in milliseconds. */
  readonly reportEvery?: number;
  /** The region whose clusters alone are backed up. */
  readonly onlyRegion?: string;
  /** The context whose certificate is presented to each region. It may contain `regionMark`. */
  readonly regionContext?: string;
}

/** @throws {CommandError} a usage error if the options do not fit together. */
export function checkChoice(choice: CreateChoice): void {
  const { to, path, follow, renew, keep, onlyRegion, regionContext } = choice;
  const [mistyped] = /\{\s*regions?\s*\}/i.exec(to.replaceAll(regionMark, "")) ?? [];
  if (mistyped !== undefined) {
    throw usageError(`${mistyped} in --to is not a placeholder: write ${regionMark}`);
  }
  if (choice.key !== undefined && choice.unencrypted)
    throw usageError("--unencrypted contradicts --key: give only one");
  if (renew !== undefined && follow !== true) throw usageError("--renew requires --follow");
  if (keep !== undefined && follow !== true) {
    throw usageError(
      "--keep requires --follow; after a single backup, run `meridian backup prune`",
    );
  }
  if (to.includes(regionMark)) {
    if (path === "/") return;
    throw usageError(`--path requires a single destination, without ${regionMark}`);
  }
  if (regionContext !== undefined)
    throw usageError(`--region-context requires ${regionMark} in --to`);
  if (onlyRegion !== undefined) throw usageError(`--only-region requires ${regionMark} in --to`);
}

/** Fills in the cluster of a location or a key file. */
export function named(text: string, cluster: string | undefined): string {
  return cluster === undefined ? text : text.replaceAll(regionMark, cluster);
}
