import { votersOf } from "@meridian/consensus";
import { measureStore, storeFacts } from "@meridian/control";
import type { ZookeeperDoorOptions } from "@meridian/doors";
import type { GroupMember } from "@meridian/replica";
import type { AdminHandlers } from "@meridian/transport";
import type { IStoreFactsRequest } from "@meridian/wire";

/**
 * The status that ZooKeeper's monitoring tools read. A door whose store is in another cluster is an
 * observer while that cluster has a leader and responds, and is `looking` otherwise.
 */
export async function zookeeperState(
  admin: AdminHandlers | undefined,
  member: GroupMember,
  request: IStoreFactsRequest,
): ReturnType<ZookeeperDoorOptions["status"]> {
  const caller = { address: "", signal: new AbortController().signal, deadlineMs: undefined };
  const { version = "", state = "", uptimeMs = 0, leader } = (await admin?.status(caller)) ?? {};
  const { cluster = member.place.cluster } = member.tree.ownership(request.root);
  if (member.replica.isDiskFailing)
    return { version, uptimeMs, state: "looking", followers: undefined, store: undefined };
  if (cluster === member.place.cluster || member.tree.cluster === "") {
    const followers = state === "leader" ? followersOf(member) : undefined;
    const isLed = state === "leader" || (Boolean(leader) && member.serving);
    const store = storeFacts(member.tree, request);
    return { version, uptimeMs, state: isLed ? state : "read-only", followers, store };
  }
  const store = await measureStore(member, cluster, request);
  return { version, uptimeMs, state: store ? "learner" : "looking", followers: undefined, store };
}

function followersOf({ replica }: GroupMember) {
  const { id, progress, configuration } = replica.status();
  const voters = votersOf(configuration);
  return [...progress]
    .filter(([node, { active }]) => node !== id && active)
    .map(([node, { state, recovering }]) => ({
      votes: voters.includes(node),
      isSynced: state === "replicate" && !recovering,
    }));
}
