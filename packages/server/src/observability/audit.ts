import { join } from "node:path";

import { AuditTrail } from "@meridian/metrics";
import { systemClock } from "@meridian/serving";
import type {
  AdminHandlers,
  ZoneHandlers,
  Caller,
  Eventually,
  OnRefusal,
  Services,
} from "@meridian/transport";

import { MeridianError } from "@meridian/wire";
import type { NodeConfig } from "../config/node-config.ts";
import { clusterOf } from "../config/role.ts";
import type { Log } from "./log.ts";
import { callerLog } from "./caller-log.ts";

/** Opens a node's audit log, which is stored in its data directory. */
export function openAudit({ node, data }: NodeConfig, log: Log): AuditTrail {
  return new AuditTrail({
    node,
    file: data === undefined ? undefined : join(data, "audit.jsonl"),
    wallMs: () => systemClock.wallMs(),
    onFailure: (error) => log.error({ error: error.message }, "failed to write audit records"),
  });
}

/** Returns a handler that logs and audits rejected connections. */
export function turnedAway(trail: AuditTrail, config: NodeConfig, log: Log): OnRefusal {
  const tell = callerLog(log, () => systemClock.nowMs(), "refused a caller");
  const position = { cluster: clusterOf(config), index: 0 };
  return (refusal) => {
    tell(refusal);
    const act = { action: "connect", path: "", isRefused: true, ...position };
    trail.record({ who: [], ...refusal, ...act });
  };
}

/** Returns a handler that audits operator calls that the access rules refuse. */
export function refusedOperator(
  trail: AuditTrail,
  config: NodeConfig,
): (action: string, caller: Caller) => void {
  const position = { cluster: clusterOf(config), index: 0 };
  return (action, { identities: who = [], address: from }) => {
    trail.record({ who, from, action, path: "", isRefused: true, ...position });
  };
}

/** Wraps an operator call so that it is audited once it succeeds. */
type Recorded = <Request, Answer>(
  action: string,
  call: (request: Request, caller: Caller) => Eventually<Answer>,
  pathOf?: (request: Request) => string,
) => (request: Request, caller: Caller) => Promise<Answer>;

function auditedZones(zones: ZoneHandlers, recorded: Recorded): ZoneHandlers {
  const prefixOf = ({ prefix }: { readonly prefix: string }): string => prefix;
  const regionOf = ({ region }: { readonly region: string }): string => region;
  return {
    ...zones,
    put: recorded("putZone", zones.put.bind(zones), ({ zone }) => zone?.prefix ?? ""),
    remove: recorded("removeZone", zones.remove.bind(zones), prefixOf),
    move: recorded("moveZone", zones.move.bind(zones), prefixOf),
    addGroup: recorded("addGroup", zones.addGroup.bind(zones), ({ group }) => group),
    removeGroup: recorded("removeGroup", zones.removeGroup.bind(zones), ({ group }) => group),
    addRegion: recorded("addRegion", zones.addRegion.bind(zones), regionOf),
    removeRegion: recorded("removeRegion", zones.removeRegion.bind(zones), regionOf),
  };
}

/** Extends a node's services to serve its audit records and to audit operator actions. */
export function withAudit(services: Services, trail: AuditTrail, config: NodeConfig): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  const cluster = clusterOf(config);
  const recorded: Recorded = (action, call, pathOf = () => "") => {
    return async (request, caller) => {
      const answer = await call(request, caller);
      const { identities: who = [], address: from } = caller;
      const path = pathOf(request);
      trail.record({ who, from, action, path, isRefused: false, cluster, index: 0 });
      return answer;
    };
  };
  const { membership, roster, zones, stores, changeAuthority, raiseRevisions } = admin;
  const audited: AdminHandlers = {
    ...admin,
    audit: (request) => trail.list(request),
    transferLeadership: recorded("transferLeadership", (request, caller) =>
      admin.transferLeadership(request, caller),
    ),
    ...(admin.forcePromote && {
      forcePromote: recorded("forcePromote", (request, caller) => {
        if (admin.forcePromote !== undefined) return admin.forcePromote(request, caller);
        throw new MeridianError("UNSUPPORTED", "this node does not support forced promotion");
      }),
    }),
    ...(changeAuthority && {
      changeAuthority: recorded("changeAuthority", changeAuthority, ({ root }) => root),
    }),
    ...(raiseRevisions && { raiseRevisions: recorded("raiseRevisions", raiseRevisions) }),
    ...(admin.retireKey && { retireKey: recorded("retireKey", admin.retireKey, ({ key }) => key) }),
    ...(stores && {
      stores: {
        ...stores,
        create: recorded(
          "createStore",
          stores.create.bind(stores),
          ({ store }) => store?.name ?? "",
        ),
        remove: recorded("removeStore", stores.remove.bind(stores), ({ name }) => name),
      },
    }),
    ...(zones && { zones: auditedZones(zones, recorded) }),
    ...(roster && {
      roster: {
        list: (request, caller) => roster.list(request, caller),
        end: recorded("endSession", (request, caller) => roster.end(request, caller)),
      },
    }),
    ...(membership && {
      membership: {
        members: (caller) => membership.members(caller),
        changeMembers: recorded("changeMembers", (request, caller) =>
          membership.changeMembers(request, caller),
        ),
        finalizeUpgrade: (caller) =>
          recorded("finalizeUpgrade", () => membership.finalizeUpgrade(caller))({}, caller),
        holdLeadership: recorded("holdLeadership", (request, caller) =>
          membership.holdLeadership(request, caller),
        ),
      },
    }),
  };
  return { ...services, admin: audited };
}
