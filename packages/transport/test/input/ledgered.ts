import { type AdmissionControl, admitAll, Ledger } from "../../src/index.ts";
import type { PoolName } from "../../src/ledger/resources.ts";

/** Runs all work at once, with a ledger whose pools have these sizes. Each address is a caller. */
export function ledgered(
  capacities: Partial<Record<PoolName, number>>,
): AdmissionControl & { readonly ledger: Ledger } {
  const ledger = new Ledger({ nowMs: () => 0, defer: (callback) => void setImmediate(callback) });
  for (const [name, size] of Object.entries(capacities))
    ledger.provide(name as PoolName, () => size);
  return {
    ledger,
    flow: (owner) => ({
      ...admitAll.flow(owner),
      hold: (resource, onRevoked) =>
        ledger.hold(() => ({ store: "", caller: owner.address }), resource, onRevoked),
    }),
  };
}
