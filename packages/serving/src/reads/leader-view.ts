import { MeridianError } from "@meridian/wire";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";

/** Longer than a leader lasts without its quorum. */
const waitMs = 5_000;

/**
 * Waits until a leader has all writes that its followers have acknowledged, for the calls that take
 * the leader's tree to be the newest. Undefined if there is nothing to wait for.
 * @throws {MeridianError} NOT_LEADER if no quorum confirms them.
 */
export function awaitAcknowledged(
  member: Pick<ServingNode, "isOvertaken" | "barrier" | "place">,
  clock: Clock,
): Promise<void> | undefined {
  if (member.isOvertaken !== true) return undefined;
  return new Promise((resolve, reject) => {
    member.barrier(clock.nowMs() + waitMs, (passed) => {
      if (passed) resolve();
      else reject(new MeridianError("NOT_LEADER", `${member.place.node} cannot reach a quorum`));
    });
  });
}
