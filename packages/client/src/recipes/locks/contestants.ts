import type { MeridianErrorCode } from "@meridian/wire";
import { listed } from "../../operations/child-list.ts";
import type { Listed } from "../../operations/result.ts";
import type { Stat } from "../../operations/receipt.ts";
import { withText } from "../../operations/text.ts";
import type { OperationOptions } from "../../routing/router.ts";
import { tokenOf } from "../fencing/fencing-token.ts";
import type { RecipeClient } from "../recipe-context.ts";
import { hasCode } from "../waiting/retry.ts";

/**
 * An entry in a queue, parsed from its node name: a prefix, a random part, and ten or more digits.
 */
export interface Place {
  readonly name: string;
  /** The sequence number, which increases in order of arrival. */
  readonly number: number;
  /** The node's Stat, if stats were requested. */
  readonly stat: Stat | undefined;
}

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
  /** Id of the session that owns the node. */
  readonly session: number;
  /** When the contender joined, according to the leader's clock. For display only. */
  readonly sinceMs: number;
}

/** The marker that precedes the number in the name of a kazoo contender. */
export const kazooMark = "__lock__";

/** What precedes the number of a reader and of a writer in Curator's read/write lock. */
export const curatorMarks = { read: "__READ__", write: "__WRIT__" } as const;

/**
 * What must follow `kazooMark` in a contender's name, so that those ahead of it sort it by number.
 *
 * Under the usual dash, a contender sorts before all of kazoo's, which take the dash for a minus
 * sign, and before all of Curator's, which compare its leading zeros with their numbers. So later
 * arrivals wait for it. Earlier ones would too, and so it takes their ending instead.
 */
export function endingBehind(before: readonly Place[], isReader: boolean = false): string {
  if (before.some(({ name }) => /__r?lock__\d{10}$/.test(name))) return "";
  for (const { name } of before) {
    if (/^_c_.*__(?:READ|WRIT)__\d{10}$/.test(name))
      return curatorMarks[isReader ? "read" : "write"];
    const ending = /^_c_.*(-lock-|-latch-)\d{10}$/.exec(name)?.[1];
    if (ending !== undefined) return ending;
  }
  return "-";
}

/** Whether a name belongs to a contender of etcd's lock recipe, or is the key of a Consul lock. */
export function isUnnumbered({ name }: Pick<Place, "name">): boolean {
  return /^(?:[\da-f]{1,16}|\.lock)$/.test(name);
}

/** Sorts children in order of arrival, omitting nodes that are not queue entries. */
export function inOrder(
  children: readonly { readonly name: string; readonly stat?: Stat | undefined }[],
): readonly Place[] {
  return children
    .filter(({ name }) => /(?:-\d{10,}|__(?:r?lock|READ|WRIT)__\d{10})$/.test(name))
    .map(({ name, stat }) => ({ name, stat, number: Number(/\d+$/.exec(name)?.[0]) }))
    .sort((a, b) => a.number - b.number);
}

/** The live contenders of other recipes that arrived before a node, in order of arrival. */
export function unnumberedBefore(
  children: readonly { readonly name: string; readonly stat?: Stat | undefined }[],
  own: Stat | undefined,
): readonly Place[] {
  return children
    .filter((it) => isUnnumbered(it) && it.stat !== undefined && it.stat.ephemeralOwner !== 0)
    .map(({ name, stat }) => ({ name, stat, number: arrivalOf(stat) }))
    .filter(({ number }) => number < arrivalOf(own))
    .sort((a, b) => a.number - b.number);
}

/** The contenders of all recipes, in the order of their turns. Unnumbered ones need stats. */
export function inTurns(
  children: readonly { readonly name: string; readonly stat?: Stat | undefined }[],
): readonly Place[] {
  const others = unnumberedBefore(children, undefined);
  let next = 0;
  const merged = inOrder(children).flatMap((place) => {
    const first = next;
    while ((others[next]?.number ?? Infinity) < arrivalOf(place.stat)) next += 1;
    return [...others.slice(first, next), place];
  });
  return [...merged, ...others.slice(next)];
}

/**
 * A number that grows with the arrival of a node. One that has come with its zone is older than all
 * others, although its `czxid` is from another log: it has kept its token.
 */
function arrivalOf(stat: Stat | undefined): number {
  if (stat === undefined) return Infinity;
  return stat.fencingToken > 0 ? stat.fencingToken - Number.MAX_SAFE_INTEGER : stat.czxid;
}

/** Whether contenders of other recipes ahead of a node would wait for it. See `endingBehind`. */
export function isMisnamed(own: Pick<Place, "name">, before: readonly Place[]): boolean {
  return /__-\d+$/.test(own.name) && endingBehind(before) !== "-";
}

/** Lists the contenders in a queue in order of arrival, with their queue entries. */
export async function contestants(
  client: RecipeClient,
  path: string,
  how: OperationOptions,
): Promise<Listed<Contestant & { readonly place: Place }>> {
  const options = { consistency: "strict", withStats: true, withData: true } as const;
  try {
    const { children, receipt, isMixed } = await client.children(path, { ...how, ...options });
    const found = new Map(children.map((child) => [child.name, child]));
    const line = inTurns(children).flatMap((place) => {
      const { stat, data, withheld } = found.get(place.name) ?? {};
      if (stat === undefined || data === undefined) return [];
      return [
        withText(`${path}/${place.name}`, {
          place,
          path: `${path}/${place.name}`,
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
