import { metricsPage, single } from "../../metrics-page.ts";
import { loadMethods } from "../protocol/protocol.ts";
import type { Handlers, StreamHandler, UnaryHandler } from "../server/call.ts";
import type { PortBounds } from "../server/client-connection.ts";
import type { Pages } from "../server/gateway.ts";
import { versionPage } from "../server/pages.ts";
import { probePagesOf } from "../server/probes.ts";
import { Protocols } from "../server/protocols.ts";

/**
 * Fails every call with an error, and responds to probes as a member without a leader would.
 * `isPatient` marks a stream that does not require a leader.
 */
export function refusing(reason: (isPatient?: boolean) => Error, bounds: PortBounds): Protocols {
  const unary = new Map<string, UnaryHandler>();
  const streams = new Map<string, StreamHandler>();
  for (const { path, isResponseStream } of loadMethods().values()) {
    if (isResponseStream)
      streams.set(path, (call) => call.end(reason(!call.caller.requiresLeader)));
    else unary.set(path, () => Promise.reject(reason()));
  }
  const handlers: Handlers = { unary, streams };
  return new Protocols(handlers, refusedPages(reason), bounds);
}

/** The pages of a door that reaches no member. */
export function refusedPages(reason: () => Error): Pages {
  const probes = probePagesOf({
    hasLeader: () => false,
    hasData: () => false,
    isLearner: () => false,
    alarms: () => [],
    catchUp: () => Promise.reject(reason()),
  });
  const metrics = () =>
    metricsPage([single("etcd_server_has_leader", "Whether a leader exists.", 0)]);
  return { "/version": versionPage, "/metrics": metrics, ...probes };
}
