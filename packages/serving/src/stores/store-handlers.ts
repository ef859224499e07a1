import type { Caller, StoreHandlers } from "@meridian/transport";
import { type IStore, MeridianError } from "@meridian/wire";
import { refused } from "../platform/move-refusal.ts";
import type { PlatformContext } from "../platform/platform-context.ts";
import type { Writes } from "../writes/writes.ts";
import { StoreCall } from "./store-call.ts";
import { storeFacts } from "./store-facts.ts";
import { StoreHome } from "./store-home.ts";
import type { StoreReconciler } from "./store-reconciler.ts";
import { StoreWishes } from "./store-wishes.ts";

/** The Admin service's methods for stores. */
export function storeHandlers(
  context: PlatformContext,
  writes: Writes,
  reconciler: StoreReconciler,
): StoreHandlers {
  const [wishes, home] = [new StoreWishes(context), new StoreHome(context, writes)];
  const call = (caller: Caller): StoreCall => new StoreCall(context, caller);
  return {
    list: async (request, caller) => ({ stores: await call(caller).list(request) }),
    create: ({ store }, caller) => call(caller).create(required(store)),
    set: ({ store, fields }, caller) => call(caller).set(required(store), fields),
    remove: (request, caller) => call(caller).remove(request),
    restore: (request, caller) => call(caller).restore(request),
    measure(request) {
      const { tree, place, vouches } = context.member;
      if (vouches && tree.ownership(request.root).cluster === place.cluster)
        return storeFacts(tree, request);
      throw new MeridianError("NOT_LEADER", `${place.node} does not serve ${request.root} now`);
    },
    async work({ wish, step }) {
      if (step !== undefined) return await home.take(step);
      if (wish === undefined) throw refused("a wish or a step is required");
      await wishes.record(wish);
      reconciler.look();
      return {};
    },
  };
}

function required(store: IStore | undefined): IStore {
  if (store === undefined) throw refused("store is required");
  return store;
}
