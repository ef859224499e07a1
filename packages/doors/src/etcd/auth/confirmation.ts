import { addressFor, sleep, type TopologyNode } from "@meridian/serving";
import { crash } from "@meridian/transport";
import { accountsName, joinPath, mayHold, withoutTokenKey } from "@meridian/tree";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { Store } from "../store/store.ts";

/** Fraction of a caller's deadline that the wait may use. The rest is for the response. */
const waitShare = 0.5;

/**
 * Waits until the regions that mirror a root have its present accounts, and so close it too.
 *
 * A majority of a region's voters confirms for it. A member that then lacks the accounts has no
 * quorum, so it takes no write and learns no new value.
 * @throws {EtcdError} FAILED_PRECONDITION, which clients do not retry, with the missing regions.
 */
export async function confirmClosed(store: Store, caller: Caller): Promise<void> {
  const nodes = mirrorsOf(store);
  if (nodes.length === 0) return;
  const late = await unconfirmedAmong(nodes, store, caller);
  const voters = nodes.filter(({ role }) => role === "regional-voter");
  const regions = [...Map.groupBy(voters, ({ cluster }) => cluster)]
    .filter(([, all]) => 2 * all.filter(({ node }) => late.includes(node)).length >= all.length)
    .map(([region]) => region);
  if (regions.length === 0) return;
  const message =
    `meridian: authentication is on, but not confirmed by ${regions.join(", ")}, which may still ` +
    "serve the keys without it: repeat `etcdctl auth enable` as root until it succeeds";
  const options = { meridianCode: "REGION_UNAVAILABLE" } as const;
  throw new EtcdError(StatusCode.FAILED_PRECONDITION, message, options);
}

/** The members of the other regional clusters that hold the root. */
function mirrorsOf({ node: { topology, place }, tree, root }: Store): readonly TopologyNode[] {
  const ownership = tree.ownership(root);
  const { replicate } = ownership;
  return topology.filter(({ role, cluster }) => {
    if (!role.startsWith("regional") || cluster === place.cluster) return false;
    return (replicate === "all" || replicate.includes(cluster)) && mayHold(ownership, cluster);
  });
}

/** The names of the nodes that do not show the accounts in time. */
async function unconfirmedAmong(
  nodes: readonly TopologyNode[],
  { node: { others, place }, clock, tree, root }: Store,
  caller: Caller,
): Promise<readonly string[]> {
  const path = joinPath(root, accountsName);
  const accounts = tree.get(path);
  if (accounts === undefined) throw refusal("authNotEnabled");
  // Most nodes never enable authentication, so the first call loads this code.
  const { confirmationMs, unconfirmedRegions } = await import("@meridian/admin");
  const shown = { data: withoutTokenKey(accounts.data), text: "", stat: accounts.stat };
  const late = await unconfirmedRegions({ get: () => Promise.resolve(shown) }, path, {
    nodes,
    region: place.region,
    openChannel: (address) => {
      const node = nodes.find((it) => addressFor(it, place.region) === address);
      const channel = (node && others.channelOf(node)) ?? crash("a node can call its topology");
      return { execute: channel.execute.bind(channel), close: () => undefined };
    },
    waitMs: Math.min(confirmationMs, waitShare * (caller.deadlineAtMs - clock.nowMs())),
    nowMs: () => clock.nowMs(),
    sleep: (ms) => sleep(clock, ms),
  });
  return late.flatMap((it) => it.nodes);
}
