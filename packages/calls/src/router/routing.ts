import type { SessionService } from "@meridian/serving";
import type { CoordinationHandlers, Services } from "@meridian/transport";
import { Forwarder, type RouterLinks } from "./forwarder.ts";
import { NodeView } from "./node-view.ts";
import { forwardedWatches, routedWatch } from "./routed-watch.ts";
import { CallRouter } from "./router.ts";

/** Makes a node's unary calls and `Watch` work for every path and level. */
export function withRouting(
  services: Services,
  sessions: SessionService | undefined,
  links: RouterLinks,
): Services {
  if (services.coordination === undefined || sessions === undefined) return services;
  const { calls } = sessions;
  const view = new NodeView(sessions.member, links.topology);
  const forwarder = new Forwarder(calls, view, links);
  const { route } = new CallRouter(view, forwarder, links);
  const coordination: CoordinationHandlers = {
    ...services.coordination,
    execute(request, caller, options) {
      // Nodes and doors address the cluster that they mean, and act on its MOVED themselves.
      const isAddressed = request.ownWork || caller.door !== undefined;
      return calls.answer(request, caller, options, isAddressed ? undefined : route);
    },
    watch: routedWatch(sessions, view, links),
    forwardedCount: () => forwarder.openCount,
    forwarded: {
      execute: (call, sender) => calls.answerForwarded(call, sender),
      watch: forwardedWatches(sessions),
    },
  };
  return { ...services, coordination };
}
