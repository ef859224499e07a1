import type { Store } from "./store.ts";
import { ownIdentities } from "./write.ts";

/** Deadline of a request, and the pause before the next one. */
const retryMs = 1_000;

/**
 * Returns a check for the end of each turn. It asks the log to record the last write of a store's
 * zone, without which no mirror serves linearizable reads; see `askForLastWrite`.
 */
export function lastWriteRequest(store: Store): () => void {
  const { node, root, pipeline, clock } = store;
  let untilMs = -Infinity;
  return () => {
    const { holding, cluster, ranges } = node.tree;
    const local = holding.zones.localZoneOf(root);
    if (local?.owner !== cluster || ranges.lastWriteAt(root) !== undefined) return;
    if (clock.nowMs() < untilMs || !node.serving) return;
    untilMs = clock.nowMs() + retryMs;
    const operation = { kind: "values", operations: [], notedZone: local.zone.prefix } as const;
    const write = { operation, identities: ownIdentities, region: node.place.region };
    // The tree shows the outcome, and a later turn asks again.
    pipeline.writes.propose(write, untilMs, () => undefined);
  };
}
