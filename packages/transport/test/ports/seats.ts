import { admitAll, type AdmissionControl, Ledger } from "../../src/index.ts";

/** Admits everything, except for connections beyond a count of at most 7. */
export function seats(count: number): AdmissionControl {
  const ledger = new Ledger({ nowMs: () => 0, defer: setImmediate });
  ledger.provide("connections", () => count + 1);
  const payer = () => ({ store: "", caller: "host" });
  return {
    flow: (owner) => ({
      ...admitAll.flow(owner),
      hold: (resource, onRevoked) => ledger.hold(payer, resource, onRevoked),
    }),
  };
}
