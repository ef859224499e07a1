import type { AdminHandlers, Caller } from "@meridian/transport";
import { type AccessRules, refuseByRules, systemPath } from "@meridian/tree";
import { MeridianError } from "@meridian/wire";

/** Wraps a handler whose last parameter is the caller. */
type Guard = <Parameters extends [...unknown[], Caller], Answer>(
  action: string,
  handler: (...parameters: Parameters) => Answer,
) => (...parameters: Parameters) => Answer;

/**
 * Applies the access rules to operator calls. Changing the fleet, or viewing its clients, events or
 * audit records, requires the `admin` verb on `/meridian`. Zone calls are exempt, since they access
 * the tree with the caller's permissions. `rules` returns the current rules, if any. `onRefused` is
 * called for each refused caller.
 */
export function withOperatorRules(
  admin: AdminHandlers,
  rules: () => AccessRules | undefined,
  onRefused: (action: string, caller: Caller) => void = () => undefined,
): AdminHandlers {
  const guard = (exemptsAnonymous: boolean): Guard => {
    return (action, handler) => {
      return (...parameters) => {
        const caller = parameters.at(-1) as Caller;
        const { identities = [] } = caller;
        const inForce = exemptsAnonymous && identities.length === 0 ? undefined : rules();
        const refusal = inForce && refuseByRules(inForce, identities, "admin", systemPath);
        if (refusal === undefined) return handler(...parameters);
        onRefused(action, caller);
        const remedy = "an admin can allow it with `meridian access grant`";
        throw new MeridianError("PERMISSION_DENIED", `${refusal.message}; ${remedy}`);
      };
    };
  };
  // If certificates have no roles, calls between nodes have no identity either.
  return { ...admin, ...changes(admin, guard(true)), ...views(admin, guard(false), guard(true)) };
}

/** Whether a caller may list a node's clients through a door's monitoring port. */
export function mayInspect(rules: AccessRules | undefined, identities: readonly string[]): boolean {
  return rules?.permits(identities, "admin", systemPath) !== false;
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
