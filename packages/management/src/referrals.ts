import { addressFor } from "@meridian/serving";
import type { Referral } from "@meridian/transport";
import type { AdminService } from "@meridian/wire";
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
 * cluster, and then its region.
 */
export function referralFor(
  method: Method,
  { self, topology }: Pick<AdminContext, "self" | "topology">,
): Referral | undefined {
  const { name, roles } = serversOf[method] ?? trees;
  if (roles.includes(self.role)) return undefined;
  const able = topology().filter(({ role }) => roles.includes(role));
  const best =
    able.find(({ cluster }) => cluster === self.cluster) ??
    able.find(({ region }) => region === self.region) ??
    able[0];
  if (best === undefined)
    return { text: `it needs ${name}, and the platform has none`, address: "" };
  const address = addressFor(best, self.region);
  return { text: `call ${name}, such as ${best.node} at ${address}`, address };
}
