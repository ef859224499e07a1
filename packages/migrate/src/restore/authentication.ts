import type { NodeRecord } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { hasCode } from "@meridian/input";
import {
  accountsName,
  type Authentication,
  authenticationIn,
  closingRoot,
  isAccountsPath,
  joinPath,
  parentOf,
} from "@meridian/tree";

/** What etcd's authentication guards at a root: "absent" without users, "hidden" if denied. */
export async function authenticationAt(
  meridian: Pick<Meridian, "get">,
  root: string,
): Promise<Authentication | "absent" | "hidden"> {
  try {
    const { data } = await meridian.get(joinPath(root, accountsName), { consistency: "strict" });
    return authenticationIn(data);
  } catch (error) {
    // An eventual zone has neither strict reads nor an etcd door.
    if (hasCode(error, "NO_NODE") || hasCode(error, "UNSUPPORTED")) return "absent";
    if (hasCode(error, "PERMISSION_DENIED")) return "hidden";
    throw error;
  }
}

/**
 * Makes the authentication of an earlier release close its root, as `store restore` does. Only a
 * root whose authentication guards just its doors stays so, because programs may rely on that.
 */
export async function closingRoots(
  meridian: Pick<Meridian, "get">,
  nodes: readonly NodeRecord[],
): Promise<readonly NodeRecord[]> {
  const closed = new Map<NodeRecord, NodeRecord>();
  for (const node of nodes.filter(({ path }) => isAccountsPath(path))) {
    const data = Buffer.from(node.data ?? "", "base64");
    if (authenticationIn(data) !== "doors") continue;
    if ((await authenticationAt(meridian, parentOf(node.path))) === "doors") continue;
    closed.set(node, { ...node, data: Buffer.from(closingRoot(data)).toString("base64") });
  }
  return nodes.map((node) => closed.get(node) ?? node);
}
