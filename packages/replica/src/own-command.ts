import type { Clock, Pipeline, ServingNode, UnnumberedOutcome } from "@meridian/serving";
import type { Operation } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/** Maximum time to wait for the commit. */
const deadlineMs = 10_000;

/**
 * Commits an operation in a member's own name, and returns its index. `subject` names it in errors.
 * @throws {MeridianError} UNKNOWN if the commit is not
 * confirmed in time.
 */
export async function commitOwn(
  { clock, place }: Pick<ServingNode, "place"> & { readonly clock: Clock },
  pipeline: Pipeline,
  operation: Operation,
  subject: string,
): Promise<number> {
  const write = { operation, identities: [], region: place.region };
  const outcome = await new Promise<UnnumberedOutcome>((done) => {
    pipeline.writes.propose(write, clock.nowMs() + deadlineMs, done);
  });
  switch (outcome.kind) {
    case "applied":
      return outcome.applied.index;
    case "failed":
      throw new MeridianError(outcome.code, outcome.message);
    case "refused":
      throw new MeridianError(outcome.refusal.code, outcome.refusal.message);
    case "unavailable":
    case "short":
    case "unknown":
      throw new MeridianError("UNKNOWN", `${place.cluster} has not confirmed ${subject}`);
  }
}
