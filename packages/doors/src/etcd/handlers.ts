import { AccountBook } from "./auth/accounts.ts";
import { AuthService, mayBeEnabled } from "./auth/auth.ts";
import { CurrentAccounts } from "./auth/current-accounts.ts";
import { Guard } from "./auth/guard.ts";
import { RuleGuard } from "./auth/rule-guard.ts";
import { EtcdCalls } from "./calls/calls.ts";
import { caughtUpStream } from "./calls/caught-up-stream.ts";
import type { LeaderStreams } from "./calls/leader-streams.ts";
import type { EtcdCall } from "./calls/meaning.ts";
import { ClusterService } from "./cluster/cluster.ts";
import { checkHealth, listHealth, watchHealth } from "./cluster/health.ts";
import { MaintenanceService } from "./cluster/maintenance.ts";
import type { Members } from "./cluster/members.ts";
import { KeyValueService } from "./kv/kv.ts";
import { streamRange } from "./kv/range-stream.ts";
import { LeaseService } from "./lease/lease.ts";
import { LeaseAccess } from "./lease/lease-access.ts";
import { ElectionService } from "./recipes/election.ts";
import { LockService } from "./recipes/lock.ts";
import { type Contender, type TurnHandlers, wholeOf, withTurns } from "./recipes/turns.ts";
import { WithheldKeys } from "./moved/withheld-keys.ts";
import type { RangeRequest } from "./protocol/messages.ts";
import {
  type CallName,
  methodPathOf,
  rules,
  type StreamName,
  type UnaryName,
} from "./protocol/rules.ts";
import { moved, refusal } from "./protocol/status.ts";
import type { Caller, StreamCall, StreamHandler, UnaryHandler } from "./server/call.ts";
import { Snapshots } from "./snapshot/snapshot.ts";
import type { Store } from "./store/store.ts";
import type { WatchHub } from "./watch/watch-hub.ts";
import { settledStream } from "./calls/settled-answers.ts";

/** The dependencies of the services. */
export interface ServiceParts {
  readonly store: Store;
  readonly hub: WatchHub;
  readonly members: Members;
  readonly leaderStreams: LeaderStreams;
  /** Aborted when the store has moved away. */
  readonly left: AbortSignal;
  /** Aborted when the service ends, for whatever reason. */
  readonly ended: AbortSignal;
  readonly random: () => number;
  readonly wallMs: () => number;
  /** Called with the client's address at the start of each call. */
  readonly onCall: (address: string) => void;
}

/** Handlers for all supported etcd methods. Each call passes through the node's pipeline. */
export function handlersOf(parts: ServiceParts): TurnHandlers {
  const { store, hub, members, random, wallMs, onCall } = parts;
  const book = new AccountBook(store);
  const withheld = new WithheldKeys(store, store.node.place.region);
  const guard = new Guard(book, new RuleGuard(store), withheld, wallMs);
  const calls = new EtcdCalls(store, guard);
  parts.left.addEventListener("abort", () => (calls.turnedBack = moved()));
  parts.ended.addEventListener("abort", () => guard.close());
  // Waiters and observers confirm their permission whenever they wake.
  store.waits.dependOn(() => calls.authority);
  const current = new CurrentAccounts(store, guard);
  const access = new LeaseAccess(store, guard);
  const kv = new KeyValueService(store, access);
  const lease = new LeaseService(store, guard, access, random);
  const cluster = new ClusterService(store, members);
  const maintenance = new MaintenanceService(store, members);
  const lock = new LockService(store, kv, guard);
  const election = new ElectionService(store, kv, calls);
  const auth = new AuthService(store, book, guard, wallMs);
  const unary: UnaryHandlers = {
    ...authHandlers(auth),
    ...recipeHandlers(lock, election),
    ...keyHandlers(kv, lease),
    ...clusterHandlers(cluster, maintenance),
  };
  const serve = <Request extends object, T>(
    name: CallName,
    handler: (request: Request, call: EtcdCall) => T,
  ) => {
    return (message: Request, caller: Caller): T | Promise<Awaited<T>> => {
      const run = (call: EtcdCall): T => handler(message, call);
      const login = guard.authenticate(caller);
      if (!mayBeEnabled(login.accounts)) return calls.serve(name, message, caller, run, login);
      return current.judge({ name, message, caller }, login, (known, failure) =>
        calls.serve(name, message, caller, failure ? () => fail(failure) : run, known),
      );
    };
  };
  const page = serve("KV/Range", (request: RangeRequest, call) => kv.range(request, call));
  const snapshots = new Snapshots(store, book, page);
  const streams: Record<StreamName, StreamHandler> = {
    "KV/RangeStream": (call) => streamRange(call, page),
    "v3electionpb.Election/Observe": election.observe.bind(election),
    "Watch/Watch": (call) => hub.accept(call, calls),
    "Lease/LeaseKeepAlive": lease.keepAlive.bind(lease),
    "Maintenance/Snapshot": (call) => snapshots.serve(call),
    "grpc.health.v1.Health/Watch": watchHealth,
  };
  const handlers = {
    unary: byPath(unary, (name, handler) => {
      const served = name === enqueue ? asWhole((it) => serve(it, handler)) : serve(name, handler);
      return (request: never, caller: Caller) => {
        onCall(caller.address);
        return served(request, caller);
      };
    }),
    streams: byPath(streams, (name, handler) => (stream: StreamCall<never, unknown>) => {
      onCall(stream.caller.address);
      openStream(parts, calls, name, stream, handler);
    }),
  };
  return withTurns(handlers, store.clock, parts.ended);
}

/** Hands a stream to its handler, unless the pipeline refuses it. */
function openStream(
  { store, leaderStreams }: ServiceParts,
  calls: EtcdCalls,
  name: StreamName,
  stream: StreamCall<never, unknown>,
  handler: StreamHandler,
): void {
  try {
    calls.serve(name, undefined, stream.caller, (call) => {
      // A watch stream records its own metrics, including those of its watches.
      if (name !== "Watch/Watch") countStream(call);
      leaderStreams.add(stream);
      const settled = settledStream(store, stream);
      handler(rules[name].proof === "leader" ? settled : caughtUpStream(store, settled));
    });
  } catch (error) {
    stream.end(error as Error);
  }
}

const enqueue = "meridian.door.Turns/Enqueue";

/** A contender's first step is judged, charged and audited as the call that its client has made. */
function asWhole(serve: (name: CallName) => UnaryHandler): UnaryHandler {
  const lock = serve(wholeOf(false));
  const campaign = serve(wholeOf(true));
  return (contender: Contender, caller) =>
    (contender.is_candidate ? campaign : lock)(contender as never, caller);
}

function fail(error: Error): never {
  throw error;
}

/**
 * Counts a stream against its caller's limits while it is open.
 * @throws {EtcdError}
 */
function countStream({ caller: { account }, request }: EtcdCall): void {
  if (account === undefined) return;
  const isWatch = request.name === "v3electionpb.Election/Observe";
  const use = { watchCount: Number(isWatch) };
  const refused = (isWatch ? account.refuseWatch() : undefined) ?? account.enter(use);
  if (refused !== undefined) throw refusal("tooManyRequests");
  request.caller.signal.addEventListener("abort", () => account.leave(use), { once: true });
}

/** The names of the methods that a member serves in one piece. `withTurns` adds the others. */
type ServedName = Exclude<UnaryName, "v3lockpb.Lock/Lock" | "v3electionpb.Election/Campaign">;

/** A handler for each method whose name begins with a prefix, and for no other. */
type UnaryHandlers<Prefix extends string = ""> = Readonly<
  Record<Extract<ServedName, `${Prefix}${string}`>, (request: never, call: EtcdCall) => unknown>
>;

function authHandlers(auth: AuthService): UnaryHandlers<"Auth/"> {
  return {
    "Auth/AuthEnable": auth.enable.bind(auth),
    "Auth/AuthDisable": auth.disable.bind(auth),
    "Auth/AuthStatus": auth.status.bind(auth),
    "Auth/Authenticate": auth.authenticate.bind(auth),
    "Auth/UserAdd": auth.addUser.bind(auth),
    "Auth/UserGet": auth.user.bind(auth),
    "Auth/UserList": auth.users.bind(auth),
    "Auth/UserDelete": auth.deleteUser.bind(auth),
    "Auth/UserChangePassword": auth.changePassword.bind(auth),
    "Auth/UserGrantRole": auth.grantRole.bind(auth),
    "Auth/UserRevokeRole": auth.revokeRole.bind(auth),
    "Auth/RoleAdd": auth.addRole.bind(auth),
    "Auth/RoleGet": auth.role.bind(auth),
    "Auth/RoleList": auth.roles.bind(auth),
    "Auth/RoleDelete": auth.deleteRole.bind(auth),
    "Auth/RoleGrantPermission": auth.grantPermission.bind(auth),
    "Auth/RoleRevokePermission": auth.revokePermission.bind(auth),
  };
}

function recipeHandlers(
  lock: LockService,
  election: ElectionService,
): UnaryHandlers<"v3" | "meridian."> {
  return {
    "meridian.door.Turns/Enqueue": lock.enqueue.bind(lock),
    "meridian.door.Turns/Await": lock.awaitTurn.bind(lock),
    "meridian.door.Turns/Withdraw": lock.withdraw.bind(lock),
    "v3lockpb.Lock/Unlock": lock.unlock.bind(lock),
    "v3electionpb.Election/Proclaim": election.proclaim.bind(election),
    "v3electionpb.Election/Leader": election.leader.bind(election),
    "v3electionpb.Election/Resign": election.resign.bind(election),
  };
}

function keyHandlers(kv: KeyValueService, lease: LeaseService): UnaryHandlers<"KV/" | "Lease/"> {
  return {
    "KV/Range": kv.range.bind(kv),
    "KV/Put": kv.put.bind(kv),
    "KV/DeleteRange": kv.deleteRange.bind(kv),
    "KV/Txn": kv.txn.bind(kv),
    "KV/Compact": kv.compact.bind(kv),
    "Lease/LeaseGrant": lease.grant.bind(lease),
    "Lease/LeaseRevoke": lease.revoke.bind(lease),
    "Lease/LeaseTimeToLive": lease.timeToLive.bind(lease),
    "Lease/LeaseLeases": lease.leases.bind(lease),
  };
}

function clusterHandlers(
  cluster: ClusterService,
  maintenance: MaintenanceService,
): UnaryHandlers<"Cluster/" | "Maintenance/" | "grpc."> {
  return {
    "Cluster/MemberList": cluster.list.bind(cluster),
    "Cluster/MemberAdd": cluster.refuse.bind(cluster),
    "Cluster/MemberRemove": cluster.refuse.bind(cluster),
    "Cluster/MemberUpdate": cluster.refuse.bind(cluster),
    "Cluster/MemberPromote": cluster.refuse.bind(cluster),
    "Maintenance/Status": maintenance.status.bind(maintenance),
    "grpc.health.v1.Health/Check": checkHealth,
    "grpc.health.v1.Health/List": listHealth,
    "Maintenance/Alarm": maintenance.alarm.bind(maintenance),
    "Maintenance/Defragment": maintenance.defragment.bind(maintenance),
    "Maintenance/Downgrade": maintenance.downgrade.bind(maintenance),
    "Maintenance/Hash": maintenance.hash.bind(maintenance),
    "Maintenance/HashKV": maintenance.hashKeys.bind(maintenance),
    "Maintenance/MoveLeader": maintenance.moveLeader.bind(maintenance),
  };
}

/** Indexes handlers by gRPC path. */
function byPath<Name extends UnaryName | StreamName, Own, Served>(
  handlers: Readonly<Record<Name, Own>>,
  served: (name: Name, handler: Own) => Served,
): ReadonlyMap<string, Served> {
  const entries = Object.entries(handlers) as [Name, Own][];
  return new Map(entries.map(([name, handler]) => [methodPathOf(name), served(name, handler)]));
}
