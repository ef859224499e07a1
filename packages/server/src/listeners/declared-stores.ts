import type { GroupMember } from "@meridian/replica";
import { inStep } from "@meridian/serving";
import type { StoreHandlers } from "@meridian/transport";
import { storesPath } from "@meridian/tree";
import { Store } from "@meridian/wire";

import { desiredStores } from "../config/desired-store.ts";
import type { StoreConfig } from "../config/stores-schema.ts";
import type { Log } from "../observability/log.ts";

const lookMs = 2_000;
const deadlineMs = 30_000;

/**
 * Creates the stores of a node's file that the platform lacks, while the node leads the cluster
 * that has the table. It changes no store that exists. Returns a function that stops it.
 */
export function createDeclaredStores(
  declared: Readonly<Record<string, StoreConfig>>,
  member: GroupMember,
  { create }: Pick<StoreHandlers, "create">,
  log: Log,
): () => void {
  const stopped = new AbortController();
  const caller = { address: "", identities: ["super:node"], signal: stopped.signal, deadlineMs };
  /** The last error of each store, so that it is logged once. */
  const faults = new Map<string, string>();
  const stores = desiredStores(declared).map((desired) =>
    Store.decode(Store.encode({ ...desired, root: declared[desired.name]?.root })),
  );
  let isBusy = false;
  const isDue = (name: string): boolean => {
    const { tree, place, leader, vouches } = member;
    const { cluster = place.cluster } = tree.ownership(storesPath);
    const leads = leader === place.node && vouches && cluster === place.cluster;
    return (
      leads &&
      !stopped.signal.aborted &&
      !tree.stores.records.some((it) => it.name === name && it.state !== "removed")
    );
  };
  const createMissing = async (): Promise<void> => {
    for (const store of stores) {
      const { name } = store;
      if (!isDue(name)) continue;
      try {
        // oxlint-disable-next-line no-await-in-loop -- each one edits the same tables
        await create({ store }, caller);
        log.info({ store: name }, "created a store of the configuration");
      } catch (cause) {
        const error = String(cause);
        if (faults.get(name) !== error) log.error({ store: name, error }, "cannot create a store");
        faults.set(name, error);
      }
    }
  };
  const stop = inStep(member.clock, lookMs, () => {
    if (isBusy) return;
    isBusy = true;
    void createMissing().finally(() => (isBusy = false));
  });
  return () => (stopped.abort(), stop());
}
