import type { Clock, Pipeline, ServingNode } from "@meridian/serving";
import { revisionMax, shownAt } from "@meridian/tree";
import { type Encodable, type IRaiseRevisionsResponse, MeridianError } from "@meridian/wire";
import { commitOwn } from "./own-command.ts";

/**
 * Makes a cluster's doors report revisions and zxids that exceed those of another system.
 * @throws {MeridianError} BAD_ARGUMENTS if the value exceeds `revisionMax`; UNSUPPORTED before an
 * upgrade is finalized; UNKNOWN if the commit is not confirmed in time.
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
