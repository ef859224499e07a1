import type { OperationName } from "@meridian/serving";
import type { CallRule } from "@meridian/transport";
import type { RangeRequest, TxnRequest } from "./messages.ts";

/** The name of a unary method. Those of etcd's main package omit the package. */
export type UnaryName =
  | `KV/${"Range" | "Put" | "DeleteRange" | "Txn" | "Compact"}`
  | `Lease/Lease${"Grant" | "Revoke" | "TimeToLive" | "Leases"}`
  | `v3lockpb.Lock/${"Lock" | "Unlock"}`
  | `v3electionpb.Election/${"Campaign" | "Proclaim" | "Leader" | "Resign"}`
  | `meridian.door.Turns/${"Enqueue" | "Await" | "Withdraw"}`
  | `Auth/${"AuthEnable" | "AuthDisable" | "AuthStatus" | "Authenticate"}`
  | `Auth/User${"Add" | "Get" | "List" | "Delete" | "ChangePassword" | "GrantRole" | "RevokeRole"}`
  | `Auth/Role${"Add" | "Get" | "List" | "Delete" | "GrantPermission" | "RevokePermission"}`
  | `Cluster/Member${"List" | "Add" | "Remove" | "Update" | "Promote"}`
  | `Maintenance/${"Alarm" | "Downgrade" | "Defragment" | "Status" | "Hash" | "HashKV"}`
  | "Maintenance/MoveLeader"
  | `grpc.health.v1.Health/${"Check" | "List"}`;

/** The name of a method with a stream of responses. */
export type StreamName =
  | "KV/RangeStream"
  | "Watch/Watch"
  | "Lease/LeaseKeepAlive"
  | "v3electionpb.Election/Observe"
  | "Maintenance/Snapshot"
  | "grpc.health.v1.Health/Watch";

/** The name of a method, or of a request on a stream that is judged by itself. */
export type CallName = UnaryName | StreamName | "Watch/Create";

/** What the door must know about a method of etcd, apart from how to serve it. */
export interface EtcdRule extends CallRule {
  /** What metrics, limits and the audit log call it. Defaults to "other". */
  readonly operation?: OperationName;
  /** Whether the call is exempt from its caller's limits, as heartbeats and health checks are. */
  readonly isFree?: true;
  /** Whether the call changes etcd's own access rules, which is always audited. */
  readonly isAudited?: true;
  /** Whether a unary call may block until another client acts. */
  readonly isLasting?: true;
  /** Whether a client needs the call to keep what it has, or to give it up. */
  readonly isVital?: true;
  /** Whether the door awaits the outcome although the client has left, so that it can clean up. */
  readonly outlivesCaller?: true;
}

/** The member says what it knows, even without a leader. */
const report = { effect: "none", proof: "none", resend: "freely" } as const;
const read = { ...report, proof: "read-index" } as const;
const write = { effect: "entry", proof: "leader", resend: "once-proved" } as const;
const ruleChange = { ...write, isAudited: true } as const;
/** The door sends their steps, each by its own rule; see `withTurns`. */
const turn = { effect: "steps", proof: "leader", resend: "freely", isLasting: true } as const;

const unary: Readonly<Record<UnaryName, EtcdRule>> = {
  "KV/Range": { ...read, operation: "get" },
  "KV/Put": { ...write, operation: "set" },
  "KV/DeleteRange": { ...write, operation: "delete" },
  "KV/Txn": { ...write, operation: "multi" },
  "KV/Compact": write,
  // Under access rules, a second entry records the lease's owner.
  "Lease/LeaseGrant": { ...write, effect: "steps" },
  "Lease/LeaseRevoke": { ...write, isVital: true },
  "Lease/LeaseTimeToLive": { ...read, proof: "leader" },
  "Lease/LeaseLeases": read,
  "v3lockpb.Lock/Lock": turn,
  "v3lockpb.Lock/Unlock": { ...write, isVital: true },
  "v3electionpb.Election/Campaign": turn,
  "v3electionpb.Election/Proclaim": write,
  "v3electionpb.Election/Leader": read,
  "v3electionpb.Election/Resign": { ...write, isVital: true },
  "meridian.door.Turns/Enqueue": { ...write, outlivesCaller: true },
  "meridian.door.Turns/Await": { ...read, isFree: true, isLasting: true },
  "meridian.door.Turns/Withdraw": { ...write, resend: "freely", isFree: true, isVital: true },
  "Auth/AuthEnable": ruleChange,
  "Auth/AuthDisable": ruleChange,
  "Auth/AuthStatus": read,
  "Auth/Authenticate": read,
  "Auth/UserAdd": ruleChange,
  "Auth/UserGet": read,
  "Auth/UserList": read,
  "Auth/UserDelete": ruleChange,
  "Auth/UserChangePassword": ruleChange,
  "Auth/UserGrantRole": ruleChange,
  "Auth/UserRevokeRole": ruleChange,
  "Auth/RoleAdd": ruleChange,
  "Auth/RoleGet": read,
  "Auth/RoleList": read,
  "Auth/RoleDelete": ruleChange,
  "Auth/RoleGrantPermission": ruleChange,
  "Auth/RoleRevokePermission": ruleChange,
  "Cluster/MemberList": report,
  // The door refuses changes of members, alarms and versions, and has nothing to defragment.
  "Cluster/MemberAdd": report,
  "Cluster/MemberRemove": report,
  "Cluster/MemberUpdate": report,
  "Cluster/MemberPromote": report,
  "Maintenance/Alarm": report,
  "Maintenance/Downgrade": report,
  "Maintenance/Defragment": report,
  "Maintenance/Status": { ...report, isFree: true },
  "Maintenance/Hash": { ...report, proof: "position" },
  "Maintenance/HashKV": read,
  "Maintenance/MoveLeader": { effect: "steps", proof: "leader", resend: "never" },
  "grpc.health.v1.Health/Check": { ...report, isFree: true },
  "grpc.health.v1.Health/List": { ...report, isFree: true },
};

const streams: Readonly<Record<StreamName, EtcdRule>> = {
  "KV/RangeStream": read,
  "Watch/Watch": { ...report, proof: "position" },
  "Lease/LeaseKeepAlive": { ...write, resend: "freely", isFree: true, isVital: true },
  "v3electionpb.Election/Observe": read,
  "Maintenance/Snapshot": read,
  "grpc.health.v1.Health/Watch": report,
};

/** One row for each method. A handler does not compile without its row, nor a row without one. */
export const rules: Readonly<Record<CallName, EtcdRule>> = {
  ...unary,
  ...streams,
  "Watch/Create": { ...streams["Watch/Watch"], operation: "watch" },
};

const readingTxn: EtcdRule = { ...read, operation: "multi" };
const serializable: EtcdRule = { ...rules["KV/Range"], proof: "position" };

/** The rule for one request. A read may ask for less proof, and a transaction may only read. */
export function ruleOf(name: CallName, message: object | undefined): EtcdRule {
  if (name === "KV/Range" && (message as RangeRequest).serializable === true) return serializable;
  return name === "KV/Txn" && onlyReads(message as TxnRequest) ? readingTxn : rules[name];
}

/** The gRPC path of a method. */
export function methodPathOf(name: UnaryName | StreamName): string {
  return name.includes(".") ? `/${name}` : `/etcdserverpb.${name}`;
}

function onlyReads({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(({ request_range: range, request_txn: txn }) =>
    txn ? onlyReads(txn) : range,
  );
}
