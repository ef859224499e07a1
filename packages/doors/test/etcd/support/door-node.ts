import { type GroupMember, viewOf } from "@meridian/replica";
import { admitAll } from "@meridian/transport";
import { AccountBook } from "../../../src/etcd/auth/accounts.ts";
import { Guard } from "../../../src/etcd/auth/guard.ts";
import { RuleGuard } from "../../../src/etcd/auth/rule-guard.ts";
import { EtcdCalls } from "../../../src/etcd/calls/calls.ts";
import type { Caller } from "../../../src/etcd/server/call.ts";
import type { Store } from "../../../src/etcd/store/store.ts";

/** Returns the parts of a member that a door uses. */
export function nodeOf(member: GroupMember) {
  return { node: viewOf(member), pipeline: member.sessions.pipeline };
}

/** Creates the object that routes a store's requests through the pipeline. */
export function callsOf(store: Store): EtcdCalls {
  const guard = new Guard(new AccountBook(store), new RuleGuard(store), Date.now);
  return new EtcdCalls(store, guard);
}

/** Creates a caller without credentials. Aborting `gone` cancels its calls. */
export function callerAt(address: string): Caller & { readonly gone: AbortController } {
  const gone = new AbortController();
  const nothing = {
    token: "",
    certified: "",
    identities: [],
    traceparent: "",
    requiresLeader: false,
  };
  return {
    way: "etcd-grpc",
    flow: admitAll.flow({ address, identities: [] }),
    address,
    ...nothing,
    gone,
    signal: gone.signal,
    deadlineAtMs: Infinity,
    isGone: () => gone.signal.aborted,
    cut: () => gone.abort(),
  };
}
