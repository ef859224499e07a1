import { setTimeout as sleep } from "node:timers/promises";

import type { Random } from "../../linearizability/support/random.ts";
import { base64Of, type Gateway } from "../clients/gateway.ts";
import type { Task } from "../crew.ts";
import type { Findings } from "../findings.ts";
import { fixed } from "./scene.ts";

/** What the renewals need of a gateway. */
export type LeaseCalls = Pick<Gateway, "call" | "grant" | "revoke" | "has">;

const ttlSeconds = 2;
/** The first renewal comes from a little before the lease's TTL to well after its deletion. */
const lateness = { fromMs: -300, spanMs: 1_000 };
const pollMs = 200;

/** Tasks that renew etcd leases at about their end, and after their revocation. */
export function renewalTasks(gateway: LeaseCalls, findings: Findings): readonly Task[] {
  const late = async (random: Random): Promise<void> => {
    const lease = await gateway.grant(ttlSeconds);
    const delayMs = ttlSeconds * 1_000 + lateness.fromMs + random.below(lateness.spanMs);
    // The step does not wait, so that many leases meet each fault.
    void renewLate(gateway, findings, lease, delayMs);
  };
  const revoked = () => renewRevoked(gateway, findings);
  return [
    { name: "late renewals", check: "renewal", restMsMax: 200, step: late },
    { name: "renewals of revoked leases", check: "revocation", restMsMax: 200, step: revoked },
  ];
}

/** Renews a lease after a delay. If that is confirmed, its key must last for the TTL. */
export async function renewLate(
  gateway: LeaseCalls,
  findings: Findings,
  lease: number,
  delayMs: number,
): Promise<void> {
  const key = base64Of(`${fixed}/renewed/${lease}`);
  const [put] = await Promise.all([gateway.call("kv/put", { key, lease }), sleep(delayMs)]);
  if (put === undefined || put.code !== undefined) return;
  const sentAtMs = performance.now();
  const ttlMs = 1_000 * (await renew(gateway, lease));
  for (let ageMs = 0; ageMs < ttlMs; await sleep(pollMs)) {
    const isThere = await gateway.has(key);
    if (isThere === undefined) return;
    // The key was gone before the read's answer, so a slow read proves nothing.
    ageMs = Math.ceil(performance.now() - sentAtMs);
    const text = `lease ${lease} was gone ${ageMs} ms after a renewal for ${ttlMs} ms was sent`;
    findings.note("renewal", !isThere && ageMs < ttlMs ? text : undefined);
    if (!isThere) return;
  }
}

/** Revokes a lease, and renews it at once at another door. That must not be confirmed. */
export async function renewRevoked(gateway: LeaseCalls, findings: Findings): Promise<void> {
  const lease = await gateway.grant(60);
  await gateway.revoke(lease);
  const isRenewed = (await renew(gateway, lease)) > 0;
  findings.note("revocation", isRenewed ? `lease ${lease} was renewed after its end` : undefined);
}

/** Returns the TTL that a renewal confirms, or 0. */
async function renew(gateway: LeaseCalls, ID: number): Promise<number> {
  return Number((await gateway.call("lease/keepalive", { ID }))?.result?.TTL ?? 0);
}
