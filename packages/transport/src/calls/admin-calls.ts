import { AdminService, LocalPlatformService, MeridianError } from "@meridian/wire";
import type {
  AdminHandlers,
  EventHandlers,
  MembershipHandlers,
  PlatformHandlers,
  RosterHandlers,
  StoreHandlers,
  ZoneHandlers,
} from "../service.ts";
import { unaryCall, type UnaryCall } from "./unary-call.ts";

/** The methods of the Admin service. */
export function adminCalls(handlers: AdminHandlers): readonly UnaryCall[] {
  const { status, topology, transferLeadership } = AdminService;
  const { membership, roster, events, usage, zones } = handlers;
  return [
    unaryCall(status, (_, caller) => handlers.status(caller)),
    unaryCall(topology, ({ withGroups }, caller) => handlers.topology(caller, withGroups)),
    unaryCall(transferLeadership, (request, caller) =>
      handlers.transferLeadership(request, caller),
    ),
    ...(membership === undefined ? [] : membershipCalls(membership)),
    ...(roster === undefined ? [] : rosterCalls(roster)),
    ...(zones === undefined ? [] : zoneCalls(zones)),
    ...(handlers.stores === undefined ? [] : storeCalls(handlers.stores)),
    unaryCall(AdminService.quotas, (_, caller) => {
      if (handlers.quotas !== undefined) return handlers.quotas(caller);
      throw new MeridianError("UNSUPPORTED", "this node is not a member of a group");
    }),
    unaryCall(AdminService.doors, (_, caller) => handlers.doors?.(caller) ?? { doors: [] }),
    unaryCall(AdminService.audit, (request, caller) => {
      if (handlers.audit !== undefined) return handlers.audit(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node keeps no audit records");
    }),
    ...(usage === undefined
      ? []
      : [unaryCall(AdminService.usage, (request, caller) => usage(caller, request))]),
    ...(events === undefined ? [] : eventCalls(events)),
    unaryCall(AdminService.standForElection, (request, caller) => {
      if (handlers.standForElection !== undefined) {
        return handlers.standForElection(request, caller);
      }
      throw new MeridianError("UNSUPPORTED", "this node is not a member of a group");
    }),
    unaryCall(AdminService.changeAuthority, (request, caller) => {
      if (handlers.changeAuthority !== undefined) return handlers.changeAuthority(request, caller);
      throw new MeridianError("UNSUPPORTED", "only regional nodes have backends");
    }),
    unaryCall(AdminService.raiseRevisions, (request, caller) => {
      if (handlers.raiseRevisions !== undefined) return handlers.raiseRevisions(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node has no cluster log");
    }),
    unaryCall(AdminService.retireKey, (request, caller) => {
      if (handlers.retireKey !== undefined) return handlers.retireKey(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node stores no data");
    }),
    unaryCall(AdminService.forcePromote, (request, caller) => {
      if (handlers.forcePromote !== undefined) return handlers.forcePromote(request, caller);
      throw new MeridianError("UNSUPPORTED", "this node is not a voter of any group");
    }),
  ];
}

function membershipCalls(handlers: MembershipHandlers): readonly UnaryCall[] {
  const { members, changeMembers, holdLeadership } = AdminService;
  return [
    unaryCall(members, (_, caller) => handlers.members(caller)),
    unaryCall(changeMembers, (request, caller) => handlers.changeMembers(request, caller)),
    unaryCall(AdminService.finalizeUpgrade, (_, caller) => handlers.finalizeUpgrade(caller)),
    unaryCall(holdLeadership, (request, caller) => handlers.holdLeadership(request, caller)),
  ];
}

function zoneCalls(handlers: ZoneHandlers): readonly UnaryCall[] {
  const { zones, planZone, putZone, removeZone, moveZone, addRegion, removeRegion } = AdminService;
  return [
    unaryCall(zones, (request, caller) => handlers.list(request, caller)),
    unaryCall(planZone, (request, caller) => handlers.plan(request, caller)),
    unaryCall(putZone, (request, caller) => handlers.put(request, caller)),
    unaryCall(removeZone, (request, caller) => handlers.remove(request, caller)),
    unaryCall(moveZone, (request, caller) => handlers.move(request, caller)),
    unaryCall(addRegion, (request, caller) => handlers.addRegion(request, caller)),
    unaryCall(removeRegion, (request, caller) => handlers.removeRegion(request, caller)),
    unaryCall(AdminService.addGroup, (request, caller) => handlers.addGroup(request, caller)),
    unaryCall(AdminService.removeGroup, (request, caller) => handlers.removeGroup(request, caller)),
  ];
}

function storeCalls(handlers: StoreHandlers): readonly UnaryCall[] {
  const { stores, measureStore, createStore, removeStore } = AdminService;
  return [
    unaryCall(stores, (request, caller) => handlers.list(request, caller)),
    unaryCall(measureStore, (request, caller) => handlers.measure(request, caller)),
    unaryCall(createStore, (request, caller) => handlers.create(request, caller)),
    unaryCall(removeStore, (request, caller) => handlers.remove(request, caller)),
  ];
}

function rosterCalls(handlers: RosterHandlers): readonly UnaryCall[] {
  const { sessions, endSession } = AdminService;
  return [
    unaryCall(sessions, (request, caller) => handlers.list(request, caller)),
    unaryCall(endSession, (request, caller) => handlers.end(request, caller)),
  ];
}

function eventCalls(handlers: EventHandlers): readonly UnaryCall[] {
  return [
    unaryCall(AdminService.events, (request, caller) => handlers.list(request, caller)),
    unaryCall(AdminService.noteEvent, (request, caller) => handlers.note(request, caller)),
  ];
}

/** The methods of the LocalPlatform service. */
export function platformCalls(handlers: PlatformHandlers): readonly UnaryCall[] {
  const { inspect, kill, restart, partition, heal, delay } = LocalPlatformService;
  return [
    unaryCall(inspect, (_, caller) => handlers.inspect(caller)),
    unaryCall(kill, (request, caller) => handlers.kill(request, caller)),
    unaryCall(restart, (request, caller) => handlers.restart(request, caller)),
    unaryCall(partition, (request, caller) => handlers.partition(request, caller)),
    unaryCall(heal, (request, caller) => handlers.heal(request, caller)),
    unaryCall(delay, (request, caller) => handlers.delay(request, caller)),
  ];
}
