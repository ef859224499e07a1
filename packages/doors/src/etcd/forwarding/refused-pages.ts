import { metricsPage, single } from "../../metrics-page.ts";
import type { Pages } from "../server/gateway.ts";
import { versionPage } from "../server/pages.ts";
import { probePagesOf } from "../server/probes.ts";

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
