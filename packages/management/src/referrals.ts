import { addressFor } from "@meridian/serving";
import { firstAnswer, type Referral } from "@meridian/transport";
import { type AdminService, MeridianError } from "@meridian/wire";
import type { AdminContext } from "./admin-context.ts";

type Method = keyof typeof AdminService;

/** The nodes that serve a method. */
interface Servers {
  readonly name: string;
  readonly roles: readonly string[];
}

const regional = ["regional-voter", "regional-observer"];
const holders: Servers = { name: "a member with data", roles: [...regional, "global-voter"] };
const members: Servers = { name: "a member of a cluster", roles: [...holders.roles, "witness"] };
const voters: Servers = { name: "a voter of a group", roles: ["global-voter"] };
const trees: Servers = { name: "a node with data", roles: [...holders.roles, "edge"] };

/** Maximum number of nodes that one referral asks. */
const askedMax = 8;

/** Methods without an entry need only a tree, if anything. */
const serversOf: Partial<Record<Method, Servers>> = {
  members,
  changeMembers: members,
  holdLeadership: members,
  finalizeUpgrade: members,
  transferLeadership: members,
  retireKey: members,
  quotas: holders,
  sessions: holders,
  endSession: holders,
  raiseRevisions: holders,
  reportBackup: holders,
  forgetBackup: holders,
  stores: holders,
  measureStore: holders,
  createStore: holders,
  removeStore: holders,
  planStoreRemoval: holders,
  setStore: holders,
  restoreStore: holders,
  workOnStore: holders,
  standForElection: voters,
  forcePromote: voters,
  changeAuthority: { name: "a member of a region", roles: regional },
};

/**
 * Names a node that serves a method, if this node's role does not. It prefers the node's own
 * cluster, and then its region, among the nodes that have just answered it, if any has.
 */
export async function referralFor(
  method: Method,
  {
    self,
    topology,
    clock,
    channelTo,
  }: Pick<AdminContext, "self" | "topology" | "clock" | "channelTo">,
): Promise<Referral | undefined> {
  const { name, roles } = serversOf[method] ?? trees;
  if (roles.includes(self.role)) return undefined;
  const able = topology().filter(({ role }) => roles.includes(role));
  if (able.length === 0)
    return { text: `it needs ${name}, and the platform has none`, address: "" };
  const nearestFirst = new Set([
    ...able.filter(({ cluster }) => cluster === self.cluster),
    ...able.filter(({ region }) => region === self.region),
    ...able,
  ]);
  const asked = [...nearestFirst].slice(0, askedMax);
  const nodeAt = new Map(asked.map((it) => [addressFor(it, self.region), it.node]));
  try {
    const address = await firstAnswer(clock, [...nodeAt.keys()], async (at, deadlineMs) => {
      await channelTo(at).status({ deadlineMs });
      return at;
    });
    return { text: `call ${name}, such as ${nodeAt.get(address)} at ${address}`, address };
  } catch (error) {
    if (!(error instanceof MeridianError)) throw error;
    // This node may be the one that is cut off, so its caller may still reach them.
    const [address = ""] = nodeAt.keys();
    const names = [...nodeAt.values()].join(", ");
    const doubt = `none of ${names} responds to this node: ${error.description}`;
    return {
      text: `call ${name}, such as ${nodeAt.get(address)} at ${address}; ${doubt}`,
      address,
    };
  }
}
