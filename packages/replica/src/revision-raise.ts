import type { Clock, Pipeline, ServingNode } from "@meridian/serving";
import { revisionMax, shownAt } from "@meridian/tree";
import { type Encodable, type IRaiseRevisionsResponse, MeridianError } from "@meridian/wire";
import { commitOwn } from "./own-command.ts";
import type { Replica } from "./replica.ts";

/** Stands for the entries that only the lost sites had. A forced recovery skips as many. */
const abandonedEntries = 2 ** 26;

/**
 * Makes a cluster's doors report revisions and zxids that exceed those of another system.
 * @throws {MeridianError} BAD_ARGUMENTS if the value exceeds `revisionMax`; UNKNOWN if the
 * commit is not confirmed in time.
 */
export async function raiseRevisions(
  member: Pick<ServingNode, "place" | "tree"> & { readonly clock: Clock },
  pipeline: Pipeline,
  above: number,
): Promise<Encodable<IRaiseRevisionsResponse>> {
  if (above > revisionMax) {
    const message = `doors support revisions up to ${revisionMax}; found ${above}`;
    throw new MeridianError("BAD_ARGUMENTS", message);
  }
  const operation = { kind: "raise-revisions", above } as const;
  const index = await commitOwn(member, pipeline, operation, "the revision increase");
  return { revision: shownAt(member.tree.jumps, index) };
}

/**
 * On the first leader after a forced promotion: makes the doors' revisions and zxids exceed those
 * of the abandoned history. Sessions survive a promotion, and a ZooKeeper client cannot resume its
 * session at a lower zxid than it has seen. Returns false if the entry cannot be proposed.
 */
export function raisePastFork(member: {
  readonly replica: Replica;
  readonly clock: Clock;
}): boolean {
  const { replica, clock } = member;
  const above = shownAt(replica.tree.jumps, replica.lastIndex) + abandonedEntries;
  const operation = { kind: "raise-revisions", above } as const;
  const unnumbered = { session: 0, sequence: 0, acknowledged: 0, identities: [] };
  const timeMs = Math.floor(clock.wallMs());
  return replica.propose({ ...unnumbered, timeMs, operation }) !== undefined;
}
