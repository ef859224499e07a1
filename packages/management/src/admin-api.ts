import type { ServingNode } from "@meridian/serving";
import {
  type Caller,
  type ManagementHandlers,
  managementMethods,
  type OverviewHandlers,
  type Services,
} from "@meridian/transport";
import type { AdminContext, TreeContext } from "./admin-context.ts";
import { guardedZones } from "./cut-off.ts";
import { referralFor } from "./referrals.ts";

/**
 * Completes a node's Admin service with the methods that manage the platform's tables and that ask
 * all nodes. `services` must have its router and its zone methods already.
 */
export function withAdminApi(
  services: Services,
  node: ServingNode,
  context: AdminContext,
): Services {
  const { admin, coordination } = services;
  if (admin === undefined) return services;
  const referral: typeof admin.referral = (method) => referralFor(method, context);
  const standing = { ...context, node, startedAtMs: context.clock.nowMs() };
  const zones = admin.zones && { zones: guardedZones(admin.zones, standing) };
  const management = coordination && { management: lazyManagement({ ...standing, coordination }) };
  const overview = lazyOverview(standing);
  return { ...services, admin: { ...admin, ...zones, ...management, overview, referral } };
}

// Most nodes never receive these calls, so their code is loaded on the first one.

function lazyManagement(context: TreeContext): ManagementHandlers {
  const entries = managementMethods.map((name) => {
    const handle = async (request: never, caller: Caller): Promise<object> => {
      const { managementHandlers } = await import("./management.ts");
      return await managementHandlers(context)[name](request, caller);
    };
    return [name, handle];
  });
  return Object.fromEntries(entries) as ManagementHandlers;
}

function lazyOverview(context: AdminContext & Pick<TreeContext, "node">): OverviewHandlers {
  let status: Promise<OverviewHandlers["status"]> | undefined;
  return {
    async status(request, caller) {
      status ??= import("./platform-status.ts").then((it) => it.platformStatus(context));
      return await (
        await status
      )(request, caller);
    },
    async *events(request, caller) {
      const { followEvents } = await import("./platform-events.ts");
      yield* followEvents(context, request, caller);
    },
  };
}
