import { type CompactionMode, type Retention, retentionForms, retentionOf } from "@meridian/input";
import type { Encodable, IStore } from "@meridian/wire";

import { usageError } from "../failure/command-error.ts";
import { note } from "../output/print.ts";

/** The flags that `store create` and `store set` share. 0 and false reset a setting. */
export interface SettingFlags {
  readonly port?: number;
  readonly quota?: number;
  readonly allow?: readonly string[];
  readonly allowAll?: true;
  readonly ownTls?: boolean;
  readonly clientCerts?: "required" | "none";
  readonly plainText?: boolean;
  readonly deletionProtection?: boolean;
  readonly strictReads?: "local" | "owner";
  readonly watchProgress?: number;
  readonly autoCompactionMode?: CompactionMode;
  readonly autoCompactionRetention?: string;
  readonly sasl?: boolean;
  readonly superUser?: string | false;
  readonly superDigest?: string | false;
  readonly maxShare?: number;
  readonly maxConnections?: number;
  readonly maxWatches?: number;
}

/** The fields of a store that the given flags set. */
export function settingsOf(flags: SettingFlags): Encodable<IStore> {
  const { port, ownTls, strictReads, sasl, clientCerts, superUser, superDigest } = flags;
  const fields = {
    port,
    ownTls,
    strictReads,
    sasl,
    quotaBytes: flags.quota,
    allow: flags.allowAll ? [] : flags.allow?.flatMap(namesIn),
    noClientCerts: clientCerts && clientCerts === "none",
    plainText: flags.plainText,
    deletionProtection: flags.deletionProtection,
    progressMs: flags.watchProgress,
    autoCompaction: retentionIn(flags),
    superUser: (superUser ?? sasl) === false ? "" : superUser,
    superDigest: superDigest === false ? "" : superDigest,
    percentMax: flags.maxShare,
    connectionsMax: flags.maxConnections,
    watchesMax: flags.maxWatches,
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** Gives a new store the automatic compaction of its source, even if that is off. */
export function compactionOf(source: {
  readonly autoCompaction?: Retention | undefined;
}): Encodable<IStore> {
  return { autoCompaction: source.autoCompaction ?? {} };
}

/** @throws {CommandError} if the retention is missing, or does not fit its mode. */
function retentionIn(flags: SettingFlags): Retention | undefined {
  const { autoCompactionMode: mode, autoCompactionRetention: text } = flags;
  if (text === undefined && mode === undefined) return undefined;
  const retention = retentionOf(text ?? "", mode);
  if (retention !== undefined) return retention;
  throw usageError(`--auto-compaction-retention must be ${retentionForms[mode ?? "periodic"]}`);
}

/** Splits `web,api`, and drops the comma of `web, api`. A common name may be `Acme, Inc.` too. */
function namesIn(text: string): readonly string[] {
  if (!/\s/.test(text)) return text.replace(/,$/, "").split(",");
  if (text.includes(",")) note(`"${text}" counts as one name; repeat --allow for several`);
  return [text];
}
