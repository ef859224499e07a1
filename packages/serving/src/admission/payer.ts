import type { FlowOwner, Payer } from "@meridian/transport";
import { callerName } from "../callers/caller-accounts.ts";

/** The store and caller that a flow's work is charged to. */
export function payerOf({ store = "", identities, address }: FlowOwner): Payer {
  return { store, caller: callerName(identities, address) };
}

/** Whether a flow carries a node's own work, and not a store's. */
export function isOfNode({ store, identities }: FlowOwner): boolean {
  return store === undefined && identities.includes("super:node");
}
