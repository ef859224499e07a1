import type { GroupMember } from "@meridian/replica";
import type { Group } from "@meridian/replica/harness";
import { secretOf } from "@meridian/serving";
import { AccountBook } from "../../../src/etcd/auth/accounts.ts";
import { Guard } from "../../../src/etcd/auth/guard.ts";
import { RuleGuard } from "../../../src/etcd/auth/rule-guard.ts";
import type { EtcdCall } from "../../../src/etcd/calls/meaning.ts";
import { KeyValueService } from "../../../src/etcd/kv/kv.ts";
import { LeaseAccess } from "../../../src/etcd/lease/lease-access.ts";
import { LeaseService } from "../../../src/etcd/lease/lease.ts";
import { WithheldKeys } from "../../../src/etcd/moved/withheld-keys.ts";
import { Store } from "../../../src/etcd/store/store.ts";
import { callerAt, nodeOf } from "./door-node.ts";

/** Creates a member's etcd services on virtual time, and a call context for invoking them. */
export function servicesAt(group: Group, member: GroupMember, root = "/regions/us-west/etcd") {
  const { clock } = group.life(member.place.node);
  const store = new Store({ ...nodeOf(member), root, clock });
  const withheld = new WithheldKeys(store, store.node.place.region);
  const guard = new Guard(new AccountBook(store), new RuleGuard(store), withheld, Date.now);
  const access = new LeaseAccess(store, guard);
  const kv = new KeyValueService(store, access);
  const leases = new LeaseService(store, guard, access, Math.random);
  /** Grants a lease as earlier releases did: its session has its id, and names no store. */
  const grantUnbound = (id: number, ttlSeconds: number) => {
    const terms = {
      secret: secretOf({ id: BigInt(id), ttlSeconds }),
      timeoutMs: ttlSeconds * 1_000,
    };
    return store.submit({ kind: "open-session", session: id, ...terms });
  };
  return { store, kv, leases, guard, grantUnbound, call: callAs([]) };
}

/** Creates a call context for a client authenticated as the given identities. */
export function callAs(identities: readonly string[]): EtcdCall {
  const caller = { ...callerAt("10.0.0.1:1"), identities };
  return { caller, request: { caller } } as unknown as EtcdCall;
}
