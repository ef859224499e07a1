import type { IWriteReceipt } from "@meridian/wire";

import { withAdminOrSdk } from "../connection/admin-call.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";
import { isoTime } from "./format.ts";
import type { DataOptions } from "./options.ts";
import { Unanswered } from "./unanswered.ts";

const head = ["ID", "PATH", "WRITE", "TAKEN", "STATE", "WHY"];

/** `meridian receipts`: lists provisional writes, newest first. */
export async function receipts(id: string | undefined, options: DataOptions): Promise<ExitCode> {
  const gaps = new Unanswered();
  const { regions: unanswered, onUnanswered, omitted, onOmitted } = gaps;
  const found = await withAdminOrSdk<readonly IWriteReceipt[]>(
    options,
    (call) =>
      gaps.gather(async (page) => {
        const { writes, ...others } = await call("listProvisionalWrites", { id, ...page });
        return { ...others, entries: writes };
      }),
    (meridian) => meridian.receipts({ id, onUnanswered, onOmitted }),
  );
  if (id !== undefined && found.length === 0) {
    const message = `provisional write ${id} not found in any reachable region`;
    throw new CommandError(exitCodes.noNode, "NO_NODE", message);
  }
  if (options.output === "json") {
    const rows = found.map(({ timeMs, ...receipt }) => ({ ...receipt, time: isoTime(timeMs) }));
    await printJson({ receipts: rows, unanswered, omitted });
  } else {
    const rows = found.map(({ id: own, path, kind, timeMs, state, detail }) => {
      return [own, path, kind, isoTime(timeMs), state, detail];
    });
    await print(table(head, rows));
  }
  return exitCodes.ok;
}
