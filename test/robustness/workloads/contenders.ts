import { setTimeout as sleep } from "node:timers/promises";

import type { Random } from "../../linearizability/support/random.ts";
import { base64Of, type Gateway } from "../clients/gateway.ts";
import type { Task } from "../crew.ts";
import type { Findings } from "../findings.ts";
import { lastingSeconds } from "./crowd.ts";
import { fixed } from "./scene.ts";

/** What the contenders need of a gateway. */
export type LockCalls = Pick<Gateway, "call" | "insist" | "grant" | "revoke" | "has">;

const methods = { "lock-service": "lock/lock", election: "election/campaign" } as const;
const contenders = 3;
const holdMsMax = 150;
const patienceMsMax = 200;

/**
 * Tasks that contend in etcd's `Lock` and `Election` services. Half of them give up their first
 * call, and repeat it with the same lease at another door. Their leases never expire.
 */
export function contenderTasks(gateway: LockCalls, findings: Findings): readonly Task[] {
  return (["lock-service", "election"] as const).flatMap((check) => {
    const [method, name] = [methods[check], base64Of(`${fixed}/locks/${check}`)];
    const holders = new Set<number>();
    const step = async (random: Random): Promise<void> => {
      const lease = await gateway.grant(lastingSeconds);
      if (random.chance(0.5))
        await gateway.call(method, { name, lease }, random.below(patienceMsMax));
      const reply = await gateway.insist(method, { name, lease });
      const key = reply?.key ?? reply?.leader?.key;
      if (key === undefined) return;
      holders.add(lease);
      const leases = [...holders].join(" and ");
      findings.note(check, holders.size > 1 ? `the leases ${leases} hold at once` : undefined);
      await sleep(random.below(holdMsMax));
      const isGone = (await gateway.has(key)) === false;
      findings.note(check, isGone ? `the holder with lease ${lease} has lost its key` : undefined);
      holders.delete(lease);
      await gateway.revoke(lease);
    };
    return Array.from({ length: contenders }, (_, number) => {
      return { name: `contender ${number + 1} in ${method}`, check, restMsMax: 100, step };
    });
  });
}
