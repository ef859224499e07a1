import { setTimeout as sleep } from "node:timers/promises";

import { diagnose, hasCode } from "@meridian/input";
import { unreachableCodes } from "@meridian/wire";

import { MigrationError } from "../migration-error.ts";
import type { NodesAccess } from "./authority.ts";

/** Default timeout for a cluster to elect a leader. */
const askMsMax = 20_000;
const retryMs = 200;

/**
 * Asks a cluster's leader to make its doors report revisions and zxids above a given number.
 * @throws {MigrationError} PERMISSION_DENIED without the role admin; REGION_UNAVAILABLE if the
 * cluster has no leader in time.
 */
export async function raiseRevisions(
  access: NodesAccess,
  cluster: string,
  above: number,
  timeoutMs: number = askMsMax,
): Promise<void> {
  for (const untilMs = Date.now() + timeoutMs; ; await sleep(retryMs)) {
    try {
      const { clusters, nodes } = await access.look();
      const leader = nodes.find(({ node }) => node === clusters[cluster]?.leader);
      if (leader === undefined)
        throw new MigrationError("REGION_UNAVAILABLE", `${cluster} has no leader`);
      await access.withChannel(leader.address, (channel) => {
        return channel.raiseRevisions({ above }, { deadlineMs: timeoutMs });
      });
      return;
    } catch (error) {
      if (hasCode(error, "PERMISSION_DENIED")) throw refusalOf(error);
      const isPassing = unreachableCodes.some((code) => hasCode(error, code));
      if (!isPassing || Date.now() > untilMs) throw error;
    }
  }
}

function refusalOf(error: unknown): MigrationError {
  return new MigrationError(
    "PERMISSION_DENIED",
    "fencing tokens would fall, because you may not raise the doors' revisions " +
      `(${diagnose(error).message}): cut over as an admin, or add --accept-lower-revisions`,
  );
}
