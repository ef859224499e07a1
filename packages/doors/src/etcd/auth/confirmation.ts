import { edgesHold } from "@meridian/routing";
import { addressFor, isGroupMember, sleep, type TopologyNode } from "@meridian/serving";
import { crash } from "@meridian/transport";
import { accountsName, joinPath, mayHold, withoutTokenKey } from "@meridian/tree";
import { EtcdError, refusal, StatusCode } from "../protocol/status.ts";
import type { Caller } from "../server/call.ts";
import type { Store } from "../store/store.ts";

/** Fraction of a caller's deadline that the wait may use. The rest is for the response. */
const waitShare = 0.5;

/**
 * Waits until every node that holds a root has its present accounts, and so closes it too.
 * @throws {EtcdError} FAILED_PRECONDITION, which clients do not retry, with the missing nodes.
 */
export async function confirmClosed(store: Store, caller: Caller): Promise<void> {
  const nodes = otherHoldersOf(store);
  const late = nodes.length === 0 ? [] : await unconfirmedAmong(nodes, store, caller);
  if (late.length === 0) return;
  const message =
    `meridian: authentication is on, but not confirmed by ${late.toSorted().join(", ")}, which ` +
    "may still serve the keys without it: repeat `etcdctl auth enable` as root until it succeeds";
  const options = { meridianCode: "REGION_UNAVAILABLE" } as const;
  throw new EtcdError(StatusCode.FAILED_PRECONDITION, message, options);
}

/** The other members and edges that serve the root from their own data. */
function otherHoldersOf({ node: { topology, place }, tree, root }: Store): readonly TopologyNode[] {
  const ownership = tree.ownership(root);
  const { replicate, cluster: home } = ownership;
  return topology.filter((other) => {
    const { node, role, cluster } = other;
    if (node === place.node) return false;
    if (role === "edge") return edgesHold(ownership, cluster) && mayHold(ownership, other.region);
    if (cluster === home) return true;
    const isMirror = replicate === "all" || replicate.includes(cluster);
    return !isGroupMember(other) && isMirror && mayHold(ownership, cluster);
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
