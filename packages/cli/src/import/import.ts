import { parseSource, type SourceOptions } from "@meridian/connectors/address";
import { importSource } from "@meridian/migrate";
import { backendOf } from "@meridian/migrate/backends";

import { accessTo } from "../connection/fleet-access.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { omissionNotes } from "../migrate/omission-notes.ts";
import { targetOf } from "../migrate/store-root.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `meridian import`. */
export interface ImportOptions extends DataOptions, SourceOptions {
  /** Also deletes target nodes that are not in the source. */
  readonly delete?: boolean;
  readonly store?: string;
}

const progressEvery = 5_000;
const nothing = { created: 0, changed: 0, unchanged: 0, skipped: 0, deleted: 0, refused: [] };

/** `meridian import`: copies data from another system. */
export async function importData(
  address: string,
  path: string | undefined,
  options: ImportOptions,
): Promise<ExitCode> {
  parseSource(address); // Reject an invalid address before connecting.
  if (options.delete === true && (path ?? options.store) === undefined) {
    throw usageError(
      "--delete requires a target path, " +
        "under which it deletes the znodes that are not in the source",
    );
  }
  const target = await targetOf(address, path, options);
  const result = await withMeridian(options, async (meridian) => {
    const backend = await backendOf(meridian, { address, path: target }, accessTo(options));
    if (backend !== undefined) {
      return { from: address, to: backend.root, ...nothing, backendOf: backend.region };
    }
    return await importSource(meridian, address, target, {
      ...options,
      onRead: reportProgress("znodes read"),
      onWritten: reportProgress("znodes written"),
      onPassed: reportProgress("sequence numbers passed"),
      onOmissions: omissionNotes(note),
      onLoss: note,
    });
  });
  if (options.output === "json") await printJson(result);
  else if ("backendOf" in result) {
    const { to, backendOf: region } = result;
    await print(`nothing to copy: ${address} is a backend of ${region}, mounted at ${to}\n`);
  } else {
    const { to, created, changed, unchanged, skipped, deleted } = result;
    await print(
      `${to}: ${created} created, ${changed} changed, ${unchanged} unchanged, ` +
        `${deleted} deleted, ${skipped} ephemeral skipped\n`,
    );
    for (const refused of result.refused) note(`${refused.path}: ${refused.reason}`);
  }
  return result.refused.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function reportProgress(what: string): (count: number) => void {
  let reported = 0;
  return (count) => {
    if (count < reported + progressEvery) return;
    reported = count;
    note(`${count} ${what}`);
  };
}
