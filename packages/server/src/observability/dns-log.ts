import { machineNames } from "@meridian/transport";

import type { Log } from "./log.ts";

/** Logs when DNS begins and ceases to fail for a name that is dialed. Returns what ends that. */
export function logDnsTrouble(log: Log): () => void {
  return machineNames.onTrouble((host, { addresses: lastKnown, trouble: reason }) => {
    if (reason === "") log.info({ host }, "DNS resolves the host again");
    else log.warn({ host, reason, lastKnown }, "DNS fails: check the name server and the record");
  });
}
