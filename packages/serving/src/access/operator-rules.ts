import type { AdminHandlers, Caller, ZoneHandlers } from "@meridian/transport";
import { type AccessRules, isSuper, refuseByRules, systemPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/** A node's access rules: undefined if the platform has none, "unknown" until they are loaded. */
export type KnownRules = AccessRules | "unknown" | undefined;

/** Wraps a handler whose last parameter is the caller. */
type Guard = <Parameters extends [...unknown[], Caller], Answer>(
  action: string,
  handler: (...parameters: Parameters) => Answer,
) => (...parameters: Parameters) => Answer;

/**
 * Applies the access rules to operator calls. Changing the fleet, or viewing its clients, events or
 * audit records, requires the `admin` verb on `/meridian`. Zone calls are exempt, since they access
 * the tree with the caller's permissions. A node that has yet to load its rules and its deny list
 * refuses both kinds. `onRefused` is called for each caller that the rules refuse.
 */
export function withOperatorRules(
  admin: AdminHandlers,
  rules: () => KnownRules,
  onRefused: (action: string, caller: Caller) => void = () => undefined,
): AdminHandlers {
  const guard = (exempts: "none" | "anonymous" | "all"): Guard => {
    return (action, handler) => {
      return (...parameters) => {
        const caller = parameters.at(-1) as Caller;
        const { identities = [] } = caller;
        const known = rules();
        if (known === "unknown" && awaitsRules(identities)) throw notLoaded();
        const isExempt = exempts === "all" || (exempts === "anonymous" && identities.length === 0);
        const inForce = isExempt || known === "unknown" ? undefined : known;
        const refusal = inForce && refuseByRules(inForce, identities, "admin", systemPath);
        if (refusal === undefined) return handler(...parameters);
        onRefused(action, caller);
        const remedy = "an admin can allow it with `meridian access grant`";
        throw new MeridianError("PERMISSION_DENIED", `${refusal.message}; ${remedy}`);
      };
    };
  };
  // If certificates have no roles, calls between nodes have no identity either.
  const amongNodes = guard("anonymous");
  return {
    ...admin,
    ...changes(admin, amongNodes),
    ...views(admin, guard("none"), amongNodes),
    ...(admin.zones && { zones: zoneCalls(admin.zones, guard("all")) }),
  };
}

/** Whether a caller may list a node's clients through a door's monitoring port. */
export function mayInspect(rules: KnownRules, identities: readonly string[]): boolean {
  if (rules === "unknown") return !awaitsRules(identities);
  return rules?.permits(identities, "admin", systemPath) !== false;
}

/** No rule binds a node, and a caller without any identity could pose as one. */
function awaitsRules(identities: readonly string[]): boolean {
  return identities.length > 0 && !isSuper(identities);
}

function notLoaded(): MeridianError {
  const cause = "this node has not loaded the access rules and revocations yet";
  const remedy = "try again, ask another node, or call with the certificate of a node";
  return new MeridianError("REGION_UNAVAILABLE", `${cause}: ${remedy}`);
}

/** These calls go on under the node's certificate, so only this node can see a revoked one. */
function zoneCalls(zones: ZoneHandlers, guard: Guard): ZoneHandlers {
  return {
    list: guard("zones", zones.list.bind(zones)),
    plan: guard("planZone", zones.plan.bind(zones)),
    put: guard("putZone", zones.put.bind(zones)),
    remove: guard("removeZone", zones.remove.bind(zones)),
    move: guard("moveZone", zones.move.bind(zones)),
    addGroup: guard("addGroup", zones.addGroup.bind(zones)),
    removeGroup: guard("removeGroup", zones.removeGroup.bind(zones)),
    addRegion: guard("addRegion", zones.addRegion.bind(zones)),
    removeRegion: guard("removeRegion", zones.removeRegion.bind(zones)),
  };
}

function changes(admin: AdminHandlers, guard: Guard): Partial<AdminHandlers> {
  const { membership, changeAuthority, raiseRevisions, retireKey } = admin;
  return {
    transferLeadership: guard("transferLeadership", admin.transferLeadership.bind(admin)),
    ...(admin.standForElection && {
      standForElection: guard("standForElection", admin.standForElection.bind(admin)),
    }),
    ...(admin.forcePromote && {
      forcePromote: guard("forcePromote", admin.forcePromote.bind(admin)),
    }),
    ...(changeAuthority && { changeAuthority: guard("changeAuthority", changeAuthority) }),
    ...(raiseRevisions && { raiseRevisions: guard("raiseRevisions", raiseRevisions) }),
    ...(retireKey && { retireKey: guard("retireKey", retireKey) }),
    ...(membership && {
      membership: {
        members: membership.members.bind(membership),
        changeMembers: guard("changeMembers", membership.changeMembers.bind(membership)),
        holdLeadership: guard("holdLeadership", membership.holdLeadership.bind(membership)),
        finalizeUpgrade: guard("finalizeUpgrade", membership.finalizeUpgrade.bind(membership)),
      },
    }),
  };
}

/** Guards the calls that list clients and records. */
function views(admin: AdminHandlers, guard: Guard, amongNodes: Guard): Partial<AdminHandlers> {
  const { roster, events, stores } = admin;
  return {
    ...(stores && {
      stores: {
        list: guard("stores", stores.list.bind(stores)),
        measure: amongNodes("measureStore", stores.measure.bind(stores)),
        create: guard("createStore", stores.create.bind(stores)),
        remove: guard("removeStore", stores.remove.bind(stores)),
      },
    }),
    ...(admin.doors && { doors: guard("doors", admin.doors.bind(admin)) }),
    ...(admin.audit && { audit: guard("audit", admin.audit.bind(admin)) }),
    ...(roster && {
      roster: {
        list: guard("sessions", roster.list.bind(roster)),
        end: guard("endSession", roster.end.bind(roster)),
      },
    }),
    ...(events && {
      events: {
        list: guard("events", events.list.bind(events)),
        note: guard("noteEvent", events.note.bind(events)),
      },
    }),
  };
}
