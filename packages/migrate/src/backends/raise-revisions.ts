import { setTimeout as sleep } from "node:timers/promises";

import { diagnose, hasCode } from "@meridian/input";
import { unreachableCodes } from "@meridian/wire";
import type { NodesAccess } from "./authority.ts";

/** Default timeout for a cluster to elect a leader. */
const askMsMax = 20_000;
const retryMs = 200;

/**
 * Asks a cluster's leader to make its doors report revisions and zxids above a given number.
 * Returns undefined on success, or else the reason for the failure.
 */
export async function raiseRevisions(
  access: NodesAccess,
  cluster: string,
  above: number,
  timeoutMs: number = askMsMax,
): Promise<string | undefined> {
  for (const untilMs = Date.now() + timeoutMs; ; await sleep(retryMs)) {
    try {
      const { clusters, nodes } = await access.look();
      const leader = nodes.find(({ node }) => node === clusters[cluster]?.leader);
      if (leader === undefined && Date.now() > untilMs) return `${cluster} has no leader`;
      if (leader === undefined) continue;
      await access.withChannel(leader.address, (channel) => {
        return channel.raiseRevisions({ above }, { deadlineMs: timeoutMs });
      });
      return undefined;
    } catch (error) {
      const isPassing = unreachableCodes.some((code) => hasCode(error, code));
      if (!isPassing || Date.now() > untilMs) return diagnose(error).message;
    }
  }
}
