import { Scene } from "@meridian/replica/harness";
import { expect, test, vi } from "vitest";
import type { EtcdCall } from "../../src/etcd/calls/meaning.ts";
import { RuleGuard } from "../../src/etcd/auth/rule-guard.ts";
import { callAs, servicesAt } from "./support/services.ts";

const plan = { cluster: "us-west", voters: 3 };
const denied = "etcdserver: permission denied";
const put = { key: Buffer.from("/k"), value: Buffer.from("v") };

async function started() {
  const scene = new Scene(1, [plan]);
  const group = await scene.group(plan);
  const leader = servicesAt(group, await group.led());
  const follower = servicesAt(group, group.followers[0]!);
  const textOf = (work: Promise<unknown>): Promise<string> =>
    scene.clock.settled(
      work.then(
        () => "",
        (error: Error) => error.message,
      ),
    );
  return { scene, leader, follower, textOf };
}

test("under access rules only its owner or an admin renews a lease or attaches keys", async () => {
  const { scene, leader, follower, textOf } = await started();
  const permits = (who: string[], verb: string) => verb !== "admin" || who.includes("user:admin");
  using _rules = vi
    .spyOn(RuleGuard.prototype, "rules", "get")
    .mockReturnValue({ permits } as never);
  const { ID } = await scene.clock.settled(leader.leases.grant({ TTL: 60 }, callAs(["user:ann"])));
  const renew = ({ request: { caller } }: EtcdCall) =>
    new Promise((send, end) => {
      const listen = (listener: { onMessage(message: object): void }) => listener.onMessage({ ID });
      follower.leases.keepAlive({ caller, send, end, listen } as never);
    });
  const nested = { compare: [], success: [{ request_put: { ...put, lease: ID } }], failure: [] };
  await scene.run(500);
  for (const [name, text] of [
    ["ann", ""],
    ["admin", ""],
    ["eve", denied],
  ] as const) {
    const call = callAs([`user:${name}`]);
    const txn = { compare: [], success: [{ request_txn: nested }], failure: [] };
    expect([
      await textOf(renew(call)),
      await textOf(follower.kv.put({ ...put, lease: ID }, call)),
      await textOf(follower.kv.txn(txn, call)),
    ]).toEqual([text, text, text]);
  }
});

test("the session of another kind of client is no lease", async () => {
  const { scene, leader, follower, textOf } = await started();
  const session = { session: 77, secret: new Uint8Array(16), timeoutMs: 60_000 };
  await scene.clock.settled(leader.store.submit({ kind: "open-session", ...session }));
  const attach = follower.kv.put({ ...put, lease: 77 }, follower.call);
  expect(await textOf(attach)).toBe("etcdserver: requested lease not found");
});
