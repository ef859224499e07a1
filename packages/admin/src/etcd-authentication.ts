import { accountsName, type Authentication, authenticationIn, joinPath } from "@meridian/tree";
import { hasCode } from "@meridian/wire";

import type { TableClient } from "./table-node.ts";

/** What etcd's authentication guards at a root: "absent" without users, "hidden" if denied. */
export async function authenticationAt(
  client: Pick<TableClient, "get">,
  root: string,
): Promise<Authentication | "absent" | "hidden"> {
  try {
    const { data } = await client.get(joinPath(root, accountsName), { consistency: "strict" });
    return authenticationIn(data);
  } catch (error) {
    // An eventual zone has neither strict reads nor an etcd door.
    if (hasCode(error, "NO_NODE") || hasCode(error, "UNSUPPORTED")) return "absent";
    if (hasCode(error, "PERMISSION_DENIED")) return "hidden";
    throw error;
  }
}
