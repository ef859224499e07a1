import { AccountBook } from "./auth/accounts.ts";
import { AuthService } from "./auth/auth.ts";
import { Guard } from "./auth/guard.ts";
import { Ration } from "./auth/ration.ts";
import { RuleGuard } from "./auth/rule-guard.ts";
import { ClusterService } from "./cluster/cluster.ts";
import { MaintenanceService } from "./cluster/maintenance.ts";
import type { Members } from "./cluster/members.ts";
import { KeyValueService } from "./kv/kv.ts";
import { LeaseService } from "./lease/lease.ts";
import { ElectionService } from "./recipes/election.ts";
import { LockService } from "./recipes/lock.ts";
import type { Handlers, StreamHandler, UnaryHandler } from "./server/call.ts";
import type { Store } from "./store/store.ts";
import type { WatchHub } from "./watch/watch-hub.ts";

/** What the services work on. */
export interface ServiceParts {
  readonly store: Store;
  readonly hub: WatchHub;
  readonly members: Members;
  readonly random: () => number;
  readonly wallMs: () => number;
}

/** All methods of etcd that the door offers, each behind the guard. */
export function handlersOf(parts: ServiceParts): Handlers {
  const { store, hub, members, random, wallMs } = parts;
  const book = new AccountBook(store);
  const guard = new Guard(book, new RuleGuard(store), wallMs);
  const kv = new KeyValueService(store);
  const lease = new LeaseService(store, guard, random);
  const cluster = new ClusterService(store, members);
  const maintenance = new MaintenanceService(store, members);
  const lock = new LockService(store, kv, lease);
  const election = new ElectionService(store, kv, lease, guard);
  const auth = new AuthService(store, book, wallMs);
  const { accounts } = store.member.sessions;
  const ration = new Ration(accounts, (caller) => guard.identitiesOf(caller));
  const unary: UnaryHandlers = {
    ...authHandlers(auth),
    ...recipeHandlers(lock, election),
    ...keyHandlers(kv, lease),
    ...clusterHandlers(cluster, maintenance),
  };
  const streams: Record<string, StreamHandler> = {
    "v3electionpb.Election/Observe": ration.stream(election.observe.bind(election)),
    "Watch/Watch": (call) => hub.accept(call, guard, ration.accountOf(call.caller)),
    "Lease/LeaseKeepAlive": ration.stream(lease.keepAlive.bind(lease)),
    "Maintenance/Snapshot": ration.stream(maintenance.snapshot.bind(maintenance)),
  };
  const guarded = Object.entries(unary).map(([name, handler]): [string, UnaryHandler] => {
    return [
      name,
      ration.unary((request, caller) => {
        guard.check(name, request, caller);
        return handler(request, caller);
      }),
    ];
  });
  const guardedStreams = Object.entries(streams).map(([name, handler]): [string, StreamHandler] => {
    return [
      name,
      (call) => {
        const refused = refusedBy(() => guard.check(name, undefined, call.caller));
        if (refused === undefined) handler(call);
        else call.end(refused);
      },
    ];
  });
  return {
    unary: pathsOf(Object.fromEntries(guarded)),
    streams: pathsOf(Object.fromEntries(guardedStreams)),
  };
}

/** By name, as in `KV/Range`. */
type UnaryHandlers = Readonly<Record<string, UnaryHandler>>;

function authHandlers(auth: AuthService): UnaryHandlers {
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

function recipeHandlers(lock: LockService, election: ElectionService): UnaryHandlers {
  return {
    "v3lockpb.Lock/Lock": lock.lock.bind(lock),
    "v3lockpb.Lock/Unlock": lock.unlock.bind(lock),
    "v3electionpb.Election/Campaign": election.campaign.bind(election),
    "v3electionpb.Election/Proclaim": election.proclaim.bind(election),
    "v3electionpb.Election/Leader": election.leader.bind(election),
    "v3electionpb.Election/Resign": election.resign.bind(election),
  };
}

function keyHandlers(kv: KeyValueService, lease: LeaseService): UnaryHandlers {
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

function clusterHandlers(cluster: ClusterService, maintenance: MaintenanceService): UnaryHandlers {
  return {
    "Cluster/MemberList": cluster.list.bind(cluster),
    "Cluster/MemberAdd": cluster.refuse.bind(cluster),
    "Cluster/MemberRemove": cluster.refuse.bind(cluster),
    "Cluster/MemberUpdate": cluster.refuse.bind(cluster),
    "Cluster/MemberPromote": cluster.refuse.bind(cluster),
    "Maintenance/Status": maintenance.status.bind(maintenance),
    "Maintenance/Alarm": maintenance.alarm.bind(maintenance),
    "Maintenance/Defragment": maintenance.defragment.bind(maintenance),
    "Maintenance/Hash": maintenance.hash.bind(maintenance),
    "Maintenance/HashKV": maintenance.hashKeys.bind(maintenance),
    "Maintenance/MoveLeader": maintenance.moveLeader.bind(maintenance),
  };
}

function refusedBy(check: () => void): Error | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    return error as Error;
  }
}

/** Methods of etcd's main package are named without it. */
function pathsOf<T>(handlers: Readonly<Record<string, T>>): ReadonlyMap<string, T> {
  return new Map(
    Object.entries(handlers).map(([name, handler]) => {
      return [name.startsWith("v3") ? `/${name}` : `/etcdserverpb.${name}`, handler];
    }),
  );
}
