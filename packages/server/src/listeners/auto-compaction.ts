import { type GroupMember, viewOf } from "@meridian/replica";
import { inStep } from "@meridian/serving";

import type { Log } from "../observability/log.ts";

const lookMs = 500;

/**
 * Starts a member's `AutoCompactor` once its cluster is the home of a store with that setting.
 * Other members need not load the doors. Returns a function that stops it.
 */
export function compactStores(member: GroupMember, log: Log): () => void {
  const { clock, place, sessions } = member;
  let isStopped = false;
  const start = async (): Promise<void> => {
    const { AutoCompactor } = await import("@meridian/doors");
    if (isStopped) return;
    const parts = { node: viewOf(member), pipeline: sessions.pipeline, clock, log };
    const compactor = new AutoCompactor(parts);
    stop = () => compactor.stop();
  };
  let stop = inStep(clock, lookMs, () => {
    const { tree } = member;
    const isNeeded = tree.stores.records.some(
      ({ autoCompaction, root }) =>
        autoCompaction && tree.ownership(root).cluster === place.cluster,
    );
    if (!isNeeded) return;
    stop();
    start().catch((error: unknown) => {
      log.error({ error: String(error) }, "cannot start automatic compaction");
    });
  });
  return () => {
    isStopped = true;
    stop();
  };
}
