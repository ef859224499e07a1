import { authenticationAt } from "@meridian/admin";
import type { NodeRecord } from "@meridian/backup";
import type { Meridian } from "@meridian/client";
import { authenticationIn, closingRoot, isAccountsPath, parentOf } from "@meridian/tree";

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
