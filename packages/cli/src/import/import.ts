import { parseSource, type SourceOptions } from "@meridian/connectors/address";
import { importSource } from "@meridian/migrate";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options of `meridian import`. */
export interface ImportOptions extends DataOptions, SourceOptions {
  /** Also deletes target nodes that are not in the source. */
  readonly delete?: boolean;
}

const progressEvery = 5_000;

/** `meridian import`: copies the data of another system. */
export async function importData(
  address: string,
  target: string | undefined,
  options: ImportOptions,
): Promise<ExitCode> {
  parseSource(address); // A wrong address is refused before connecting.
  if (options.delete === true && target === undefined) {
    throw usageError("--delete needs the path: everything else below it goes");
  }
  const result = await withMeridian(options, async (meridian) => {
    const progress = { onRead: tellNowAndThen("read"), onWritten: tellNowAndThen("written") };
    return await importSource(meridian, address, target, { ...options, ...progress });
  });
  if (options.output === "json") await printJson(result);
  else {
    const { to, created, changed, unchanged, skipped, deleted } = result;
    await print(
      `${to}: ${created} created, ${changed} changed, ${unchanged} unchanged, ` +
        `${deleted} deleted, ${skipped} of sessions left out\n`,
    );
    for (const { path, reason } of result.refused) note(`${path}: ${reason}`);
  }
  return result.refused.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function tellNowAndThen(what: string): (count: number) => void {
  let told = 0;
  return (count) => {
    if (count < told + progressEvery) return;
    told = count;
    note(`${count} nodes ${what}`);
  };
}
