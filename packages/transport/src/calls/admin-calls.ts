import { AdminService, LocalPlatformService, MeridianError, type Method } from "@meridian/wire";
import {
  type AdminHandlers,
  type BackupHandlers,
  type DebugHandlers,
  type EventHandlers,
  type MembershipHandlers,
  type PlatformHandlers,
  type RosterHandlers,
  type StoreHandlers,
  type ZoneHandlers,
  type ManagementHandlers,
  managementMethods,
} from "../service.ts";
import type { Caller } from "../streams/stream.ts";
import { operatorCall } from "./operator-call.ts";
import type { UnaryCall } from "./unary-call.ts";

/** The unary methods of the Admin service. One that the node does not serve names another node. */
export function adminCalls(handlers: AdminHandlers): readonly UnaryCall[] {
  const served = new Map(servedCalls(handlers).map((call) => [call.path, call]));
  const names = Object.keys(AdminService) as (keyof typeof AdminService)[];
  return names.flatMap((name): readonly UnaryCall[] => {
    const { path, responseStream } = AdminService[name];
    if (responseStream) return [];
    const call = served.get(path) ?? unserved(path);
    const refer = async (error: unknown): Promise<never> => {
      const isUnsupported = error instanceof MeridianError && error.code === "UNSUPPORTED";
      const referral = isUnsupported ? await handlers.referral?.(name) : undefined;
      if (!isUnsupported || referral === undefined) throw error;
      const description = `${error.description}: ${referral.text}`;
      throw new MeridianError("UNSUPPORTED", description, { hint: referral.address });
    };
    return [{ path, answer: (...asked) => call.answer(...asked).catch(refer) }];
  });
}

function unserved(path: string): UnaryCall {
  const description = `this node does not serve ${path}`;
  return { path, answer: () => Promise.reject(new MeridianError("UNSUPPORTED", description)) };
}

function servedCalls(handlers: AdminHandlers): readonly UnaryCall[] {
  const { status, topology, transferLeadership } = AdminService;
  const { membership, roster, events, usage, zones, management, overview } = handlers;
  return [
    operatorCall(status, async ({ withStores }, caller) => {
      const own = await handlers.status(caller);
      return withStores ? { ...own, stores: handlers.storeReports?.(caller) } : own;
    }),
    operatorCall(topology, (_, caller) => handlers.topology(caller)),
    operatorCall(transferLeadership, (request, caller) =>
      handlers.transferLeadership(request, caller),
    ),
    ...(membership === undefined ? [] : membershipCalls(membership)),
    ...(roster === undefined ? [] : rosterCalls(roster)),
    ...(handlers.backups === undefined ? [] : backupCalls(handlers.backups)),
    ...(zones === undefined ? [] : zoneCalls(zones)),
    ...(handlers.stores === undefined ? [] : storeCalls(handlers.stores)),
    operatorCall(AdminService.quotas, (_, caller) => {
      if (handlers.quotas !== undefined) return handlers.quotas(caller);
      throw new MeridianError("UNSUPPORTED", "this node is not a member of a cluster");
    }),
    operatorCall(AdminService.doors, async ({ withStores }, caller) => {
      const own = (await handlers.doors?.(caller)) ?? { doors: [] };
      return withStores ? { ...own, stores: handlers.storeReports?.(caller) } : own;
    }),
    operatorCall(AdminService.audit, (request, caller) => {
      if (handlers.audit !== undefined) return handlers.audit(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node keeps no audit records");
    }),
    ...(usage === undefined
      ? []
      : [operatorCall(AdminService.usage, (request, caller) => usage(caller, request))]),
    ...(events === undefined ? [] : eventCalls(events)),
    ...(handlers.debug === undefined ? [] : debugCalls(handlers.debug)),
    ...(management === undefined ? [] : managementCalls(management)),
    ...(overview === undefined ? [] : [operatorCall(AdminService.platformStatus, overview.status)]),
    operatorCall(AdminService.standForElection, (request, caller) => {
      if (handlers.standForElection !== undefined) {
        return handlers.standForElection(request, caller);
      }
      throw new MeridianError("UNSUPPORTED", "this node is not a member of a cluster");
    }),
    operatorCall(AdminService.changeAuthority, (request, caller) => {
      if (handlers.changeAuthority !== undefined) return handlers.changeAuthority(request, caller);
      throw new MeridianError("UNSUPPORTED", "only regional nodes have backends");
    }),
    operatorCall(AdminService.raiseRevisions, (request, caller) => {
      if (handlers.raiseRevisions !== undefined) return handlers.raiseRevisions(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node has no cluster log");
    }),
    operatorCall(AdminService.retireKey, (request, caller) => {
      if (handlers.retireKey !== undefined) return handlers.retireKey(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node stores no data");
    }),
    operatorCall(AdminService.forcePromote, (request, caller) => {
      if (handlers.forcePromote !== undefined) return handlers.forcePromote(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node is not a voter of any cluster");
    }),
  ];
}

function membershipCalls(handlers: MembershipHandlers): readonly UnaryCall[] {
  const { members, changeMembers, holdLeadership } = AdminService;
  return [
    operatorCall(members, (known, caller) => handlers.members(caller, known)),
    operatorCall(changeMembers, (request, caller) => handlers.changeMembers(request, caller)),
    operatorCall(AdminService.finalizeUpgrade, (_, caller) => handlers.finalizeUpgrade(caller)),
    operatorCall(holdLeadership, (request, caller) => handlers.holdLeadership(request, caller)),
  ];
}

function zoneCalls(handlers: ZoneHandlers): readonly UnaryCall[] {
  const { zones, planZone, putZone, removeZone, moveZone, addRegion, removeRegion } = AdminService;
  return [
    operatorCall(zones, (request, caller) => handlers.list(request, caller)),
    operatorCall(planZone, (request, caller) => handlers.plan(request, caller)),
    operatorCall(putZone, (request, caller) => handlers.put(request, caller)),
    operatorCall(removeZone, (request, caller) => handlers.remove(request, caller)),
    operatorCall(moveZone, (request, caller) => handlers.move(request, caller)),
    operatorCall(addRegion, (request, caller) => handlers.addRegion(request, caller)),
    operatorCall(removeRegion, (request, caller) => handlers.removeRegion(request, caller)),
    operatorCall(AdminService.addGroup, (request, caller) => handlers.addGroup(request, caller)),
    operatorCall(AdminService.removeGroup, (request, caller) =>
      handlers.removeGroup(request, caller),
    ),
  ];
}

function storeCalls(handlers: StoreHandlers): readonly UnaryCall[] {
  const { stores, measureStore, createStore, removeStore } = AdminService;
  return [
    operatorCall(stores, (request, caller) => handlers.list(request, caller)),
    operatorCall(measureStore, (request, caller) => handlers.measure(request, caller)),
    operatorCall(createStore, (request, caller) => handlers.create(request, caller)),
    operatorCall(removeStore, (request, caller) => handlers.remove(request, caller)),
    operatorCall(AdminService.planStoreRemoval, (request, caller) =>
      handlers.planRemoval(request, caller),
    ),
    operatorCall(AdminService.setStore, (request, caller) => handlers.set(request, caller)),
    operatorCall(AdminService.restoreStore, (request, caller) => handlers.restore(request, caller)),
    operatorCall(AdminService.workOnStore, (request, caller) => handlers.work(request, caller)),
  ];
}

function managementCalls(handlers: ManagementHandlers): readonly UnaryCall[] {
  return managementMethods.map((name) => {
    const handle = handlers[name] as (request: object, caller: Caller) => Promise<object>;
    return operatorCall(AdminService[name] as Method<object, object>, handle);
  });
}

function rosterCalls(handlers: RosterHandlers): readonly UnaryCall[] {
  const { sessions, endSession } = AdminService;
  return [
    operatorCall(sessions, (request, caller) => handlers.list(request, caller)),
    operatorCall(endSession, (request, caller) => handlers.end(request, caller)),
  ];
}

function backupCalls({ report, forget }: BackupHandlers): readonly UnaryCall[] {
  return [
    operatorCall(AdminService.reportBackup, report),
    operatorCall(AdminService.forgetBackup, forget),
  ];
}

function debugCalls(handlers: DebugHandlers): readonly UnaryCall[] {
  const { diagnostics, setLogLevel } = AdminService;
  return [
    operatorCall(diagnostics, (_, caller) => handlers.diagnostics(caller)),
    operatorCall(setLogLevel, (request, caller) => handlers.setLogLevel(request, caller)),
  ];
}

function eventCalls(handlers: EventHandlers): readonly UnaryCall[] {
  return [
    operatorCall(AdminService.events, (request, caller) => handlers.list(request, caller)),
    operatorCall(AdminService.noteEvent, (request, caller) => handlers.note(request, caller)),
  ];
}

/** The methods of the LocalPlatform service. */
export function platformCalls(handlers: PlatformHandlers): readonly UnaryCall[] {
  const { inspect, kill, restart, partition, heal, delay } = LocalPlatformService;
  return [
    operatorCall(inspect, (_, caller) => handlers.inspect(caller)),
    operatorCall(kill, (request, caller) => handlers.kill(request, caller)),
    operatorCall(restart, (request, caller) => handlers.restart(request, caller)),
    operatorCall(partition, (request, caller) => handlers.partition(request, caller)),
    operatorCall(heal, (request, caller) => handlers.heal(request, caller)),
    operatorCall(delay, (request, caller) => handlers.delay(request, caller)),
  ];
}
