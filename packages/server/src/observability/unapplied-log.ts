import type { GroupMember } from "@meridian/replica";
import { inStep } from "@meridian/serving";

import type { NodeConfig } from "../config/node-config.ts";
import { unappliedStores, unappliedZones } from "../config/unapplied.ts";
import type { Log } from "./log.ts";

const lookMs = 1_000;

/**
 * Logs the zones and stores of a node's file that are not in force, once it has its tables. That is
 * no alarm, since a command may have changed them on purpose. Returns a function that cancels it.
 */
export function logUnapplied(config: NodeConfig, member: GroupMember, log: Log): () => void {
  if (config.role === "witness" || (config.zones ?? config.stores) === undefined) return () => {};
  const stop = inStep(member.clock, lookMs, () => {
    if (!member.ready) return;
    stop();
    const { tree } = member;
    const quotas = new Map(tree.quotas().map(({ path, bytesMax }) => [path, bytesMax]));
    const stores = tree.stores.records.map((it) => {
      const { cluster: home, zone } = tree.ownership(it.root);
      return { ...it, home, strictReads: zone.strictReads, quotaBytes: quotas.get(it.root) };
    });
    const found = [
      ...unappliedZones(config, tree.zones().zones),
      ...unappliedStores(config, stores),
    ];
    for (const setting of found) log.info({ setting }, "a setting of the file is not in force");
  });
  return stop;
}
