import type { ServingNode } from "@meridian/serving";
import {
  type Caller,
  type ManagementHandlers,
  managementMethods,
  type OverviewHandlers,
  type Services,
  type StoreHandlers,
  type ZoneHandlers,
} from "@meridian/transport";
import { restrictsMore, zonesPath } from "@meridian/zones";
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
  const withTree = coordination && { ...standing, coordination };
  const ofTables = withTree && {
    management: lazyManagement(withTree),
    ...(zones && { zones: confirmingZones(zones.zones, withTree) }),
    ...(admin.stores && { stores: confirmingStores(admin.stores, withTree) }),
  };
  const overview = lazyOverview(standing);
  return { ...services, admin: { ...admin, ...zones, ...ofTables, overview, referral } };
}

/** A narrower residency or edge policy withdraws access, as a revoked rule does. */
function confirmingZones(zones: ZoneHandlers, context: TreeContext): ZoneHandlers {
  return {
    ...zones,
    async put(request, caller) {
      const plan = await zones.put(request, caller);
      if (!restrictsMore(plan.before, plan.after)) return plan;
      const { awaitWithdrawal } = await import("./withdrawals.ts");
      return { ...plan, unconfirmed: await awaitWithdrawal(context, caller, zonesPath) };
    },
  };
}

/** A store's `allow` and its own TLS also bind at nodes without a door for it, such as edges. */
function confirmingStores(stores: StoreHandlers, context: TreeContext): StoreHandlers {
  return {
    ...stores,
    async set(request, caller) {
      const store = await stores.set(request, caller);
      if (!request.fields.some((field) => /^(?:allow|own_?tls)/i.test(field))) return store;
      return await (await import("./withdrawals.ts")).withUnconfirmed(context, caller, store);
    },
  };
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
