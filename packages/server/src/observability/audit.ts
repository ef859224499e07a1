import { join } from "node:path";

import { AuditTrail } from "@meridian/metrics";
import { type OperatorAudit, systemClock } from "@meridian/serving";
import type { OnRefusal, Services } from "@meridian/transport";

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

/** Returns a handler that audits operator calls. */
export function operatorAudit(trail: AuditTrail, config: NodeConfig): OperatorAudit {
  const position = { cluster: clusterOf(config), index: 0 };
  return (act, { identities: who = [], address: from }) => {
    trail.record({ who, from, ...act, ...position });
  };
}

/** Extends a node's services to serve its audit records. */
export function withAudit(services: Services, trail: AuditTrail): Services {
  const { admin } = services;
  if (admin === undefined) return services;
  return { ...services, admin: { ...admin, audit: (request) => trail.list(request) } };
}
