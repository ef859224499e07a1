import { hasCode } from "@meridian/input";
import { unconfirmedPath } from "@meridian/tree";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, printJson } from "../output/print.ts";

/** `meridian access confirm`: accepts the revocations and access rules of a restored platform. */
export function confirm(options: DataOptions): Promise<ExitCode> {
  return withMeridian(options, async (meridian) => {
    const confirmed = await meridian.delete(unconfirmedPath).then(
      () => true,
      (error: unknown) => {
        if (hasCode(error, "NO_NODE")) return false;
        throw error;
      },
    );
    if (options.output === "json") await printJson({ confirmed });
    else note(confirmed ? "the restored access is confirmed" : "no restore awaits a confirmation");
    return exitCodes.ok;
  });
}
