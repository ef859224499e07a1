import { expect, test } from "vitest";

import { Random } from "../linearizability/support/random.ts";
import { Findings } from "./findings.ts";
import { contenderTasks, type LockCalls } from "./workloads/contenders.ts";
import { type LeaseCalls, renewLate, renewRevoked } from "./workloads/renewals.ts";

/** A server that grants every lock at once, and confirms every renewal for a second. */
function server(changes: Partial<LockCalls & LeaseCalls> = {}): LockCalls & LeaseCalls {
  let leases = 0;
  return {
    call: async () => ({ result: { TTL: "1" } }),
    insist: async (method) => (method === "lock/lock" ? { key: "a" } : { leader: { key: "a" } }),
    grant: async () => (leases += 1),
    revoke: async () => undefined,
    has: async () => true,
    ...changes,
  };
}

/** Has some contenders take one turn each at the same time, and returns the findings. */
async function turns(gateway: LockCalls, check: string, count: number): Promise<string[]> {
  const findings = new Findings();
  const tasks = contenderTasks(gateway, findings).filter((task) => task.check === check);
  await Promise.all(tasks.slice(0, count).map((task) => task.step(new Random(1))));
  return findings.all.map(({ text }) => text);
}

test.each(["lock-service", "election"])("the check %s sees wrong holders", async (check) => {
  expect(await turns(server(), check, 1)).toEqual([]);
  expect(await turns(server(), check, 2)).toEqual(["the leases 1 and 2 hold at once"]);
  expect(await turns(server({ has: async () => false }), check, 1)).toEqual([
    "the holder with lease 1 has lost its key",
  ]);
});

test("a lease may end after a late renewal only if that was not confirmed", async () => {
  const findings = new Findings();
  const has = async (): Promise<boolean> => false;
  await renewLate(server({ has, call: async () => ({ result: {} }) }), findings, 1, 0);
  expect(findings.all).toEqual([]);
  await renewLate(server({ has, call: async () => ({ result: { TTL: "600" } }) }), findings, 2, 0);
  expect(findings.all).toEqual([
    { check: "renewal", text: expect.stringMatching(/^lease 2 was gone \d+ ms after a renewal/) },
  ]);
});

test("a renewal of a revoked lease must not be confirmed", async () => {
  const findings = new Findings();
  await renewRevoked(server({ call: async () => ({ result: {} }) }), findings);
  expect(findings.all).toEqual([]);
  await renewRevoked(server(), findings);
  expect(findings.all).toEqual([
    { check: "revocation", text: "lease 1 was renewed after its end" },
  ]);
});
