import { confirmationMs, unconfirmedRegions } from "@meridian/admin";
import { sleep } from "@meridian/serving";
import type { Caller } from "@meridian/transport";
import { storesPath } from "@meridian/tree";
import type { Encodable, IStore, IUnconfirmedRegion } from "@meridian/wire";
import type { TreeContext } from "./admin-context.ts";
import { CallerTree } from "./caller-tree.ts";

/** Fraction of a caller's deadline that the wait may use. The rest is for the response. */
const waitShare = 0.5;

/** Waits for all nodes to have the table from which a caller has withdrawn access. */
export function awaitWithdrawal(
  context: TreeContext,
  caller: Caller,
  path: string,
): Promise<readonly IUnconfirmedRegion[]> {
  const { clock, topology, channelTo, self } = context;
  const waitMs = Math.min(confirmationMs, waitShare * (caller.deadlineMs ?? Infinity));
  // The caller may have withdrawn its own access to the table.
  const tree = new CallerTree(context, caller, { ...noOptions, stepTimeoutMs: waitMs }, [
    "super:node",
  ]);
  return unconfirmedRegions(tree, path, {
    nodes: topology(),
    region: self.region,
    openChannel: (address) => ({
      execute: (request, options) => channelTo(address).execute(request, options),
      close: () => undefined,
    }),
    waitMs,
    nowMs: () => clock.nowMs(),
    sleep: (ms) => sleep(clock, ms).then(() => caller.signal.throwIfAborted()),
  });
}

const noOptions = { region: "", token: "" };

/** Adds a fault for each region that may still admit a store's former clients, at any port. */
export async function withUnconfirmed(
  context: TreeContext,
  caller: Caller,
  store: Encodable<IStore>,
): Promise<Encodable<IStore>> {
  const late = await awaitWithdrawal(context, caller, storesPath);
  const faults = late.map(({ region, nodes }) => {
    return `${region}: may still admit former clients; not confirmed by ${nodes.join(", ")}`;
  });
  return { ...store, faults: [...(store.faults ?? []), ...faults] };
}
