import { hasCode, type MeridianErrorCode, tokenOf } from "@meridian/wire";
import { LockQueue } from "@meridian/zones";
import { type InQueue, listed } from "../../operations/child-list.ts";
import type { Child, ChildList, Listed } from "../../operations/result.ts";
import { withText } from "../../operations/text.ts";
import type { ChildrenOptions } from "../../options.ts";
import type { OperationOptions } from "../../routing/router.ts";
import type { RecipeClient } from "../recipe-context.ts";

/** A holder or waiter in a queue, as other clients see it. */
export interface Contestant {
  readonly path: string;
  /** The contender's data, such as a name or an address. */
  readonly data: Uint8Array;
  readonly text: string;
  /** Why `data` is empty, if the caller may not read it. */
  readonly withheld?: MeridianErrorCode;
  /** The fencing token that the contender has, or will have, as the holder. */
  readonly fencingToken: number;
  /** Id of the session that owns the znode. */
  readonly session: number;
  /** When the contender joined, according to the leader's clock. For display only. */
  readonly sinceMs: number;
}

/**
 * Asks the owner of a queue for its holder, the places whose names have a prefix, and their
 * blockers. With `withData`, the list has every contender. `LockQueue` reads the answer.
 */
export function readQueue(
  client: RecipeClient,
  path: string,
  namePrefix: string,
  how: OperationOptions & Pick<ChildrenOptions, "withData">,
): Promise<ChildList> {
  const asked: ChildrenOptions & InQueue = { withStats: true, queue: { namePrefix } };
  return client.children(path, { ...how, ...asked, consistency: "strict" });
}

/** Lists the contenders in a queue in order of arrival, with their queue entries. */
export async function contestants(
  client: RecipeClient,
  path: string,
  how: OperationOptions,
): Promise<Listed<Contestant & { readonly place: Pick<Child, "name" | "stat"> }>> {
  try {
    const options = { ...how, withData: true };
    const { children, receipt, isMixed } = await readQueue(client, path, "", options);
    const line = new LockQueue(children).turns().flatMap(({ name, stat, data, withheld }) => {
      if (stat === undefined || data === undefined) return [];
      return [
        withText(`${path}/${name}`, {
          place: { name, stat },
          path: `${path}/${name}`,
          data,
          ...(withheld && { withheld }),
          fencingToken: tokenOf(stat, receipt),
          session: stat.ephemeralOwner,
          sinceMs: stat.ctimeMs,
        }),
      ];
    });
    return listed({ isMixed }, line);
  } catch (error) {
    if (hasCode(error, "NO_NODE")) return [];
    throw error;
  }
}
