import { type Pipeline, zoneBackupForTenants } from "@meridian/serving";
import type { Caller, StoreHandlers } from "@meridian/transport";
import { type Encodable, type IStore, MeridianError } from "@meridian/wire";
import { isTenant, storesPath, type Tree, type ZoneBackup } from "@meridian/tree";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import { StoreCall } from "./store-call.ts";
import { storeFacts } from "./store-facts.ts";
import { StoreHome } from "./store-home.ts";
import type { StoreReconciler } from "./store-reconciler.ts";
import { DesiredStates } from "./desired-states.ts";

/** The Admin service's methods for stores. */
export function storeHandlers(
  context: PlatformContext,
  pipeline: Pipeline,
  reconciler: StoreReconciler,
): StoreHandlers {
  const states = new DesiredStates(context, { isDryRun: false });
  const dryStates = new DesiredStates(context, { isDryRun: true });
  const home = new StoreHome(context, pipeline);
  const call = (caller: Caller): StoreCall => new StoreCall(context, caller);
  return {
    async list(request, caller) {
      const stores = await call(caller).list(request);
      return { stores: shownTo(context.member.tree, caller, stores, request.name !== "") };
    },
    create: ({ store }, caller) => call(caller).create(required(store)),
    set: ({ store, fields }, caller) => call(caller).set(required(store), fields),
    remove: (request, caller) => call(caller).remove(request),
    planRemoval: (request, caller) => call(caller).planRemoval(request),
    restore: (request, caller) => call(caller).restore(request),
    measure(request) {
      const { tree, place, vouches } = context.member;
      if (vouches && tree.ownership(request.root).cluster === place.cluster)
        return { ...storeFacts(tree, request), backup: backupOf(context, request.root) };
      throw new MeridianError("NOT_LEADER", `${place.node} does not serve ${request.root} now`);
    },
    async work({ wish: desired, step, checkWish, checkStep }) {
      if (checkStep?.check !== undefined)
        return { progress: await home.check(checkStep, checkStep.check) };
      if (checkWish !== undefined) return await dryStates.record(checkWish).then(() => ({}));
      if (step !== undefined) return await home.take(step);
      if (desired === undefined) throw refused("`wish` or `step` is required");
      await states.record(desired);
      reconciler.look();
      return {};
    },
  };
}

/**
 * The stores that a caller may read. A tenant gets no secrets.
 * @throws {MeridianError} PERMISSION_DENIED if it has asked for another store by name.
 */
function shownTo(
  { stores: { guard } }: Tree,
  { identities = [] }: Caller,
  stores: readonly Encodable<IStore>[],
  isNamed: boolean,
): readonly Encodable<IStore>[] {
  if (!isTenant(identities)) return stores;
  const isOperator = guard?.refuse(identities, "admin", storesPath) === undefined;
  return stores.flatMap((store) => {
    const refusal = isOperator
      ? undefined
      : guard?.refusePrivate(identities, "read", store.root ?? "");
    if (refusal !== undefined && isNamed) throw new MeridianError(refusal.code, refusal.message);
    const backup = store.facts?.backup && zoneBackupForTenants(store.facts.backup);
    const facts = store.facts && { ...store.facts, backup };
    return refusal === undefined ? { ...store, superDigest: "", facts } : [];
  });
}

function backupOf({ member, clock }: PlatformContext, root: string): ZoneBackup | undefined {
  if (member.tree.backups.length === 0) return undefined;
  const zones = member.tree.backupCoverage(Math.floor(clock.wallMs()), root);
  return zones.find(({ prefix }) => prefix === root);
}

function required(store: IStore | undefined): IStore {
  if (store === undefined) throw refused("store is required");
  return store;
}
