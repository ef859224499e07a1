import { parseCounter, utf8Bytes, utf8Text } from "@meridian/merge";
import { layoutOf, nameOf, parentOf, quote } from "@meridian/zones";
import { refuseByRules } from "../access/access-check.ts";
import type { NodeOperation } from "../command.ts";
import type { Failure } from "../failure.ts";
import type { State } from "../state.ts";
import type { Znode } from "./znode.ts";

/** The new value of a counter, and the new content of the node that was added to. */
export interface Sum {
  readonly value: number;
  readonly data: Uint8Array;
}

/** Maximum number of shares that one addition reads. A counter has one for each region. */
const sharesMax = 1_000;

/**
 * Adds the number in a create to a counter's node. The value includes the `others`, which are the
 * shares of other regions. The marks of the SDK's clients stay as they are.
 */
export function sumOf(
  { path, data }: Extract<NodeOperation, { kind: "create" }>,
  node: Znode | undefined,
  others: readonly Znode[],
): Sum | Failure {
  const before = parseCounter(node === undefined ? "" : utf8Text(node.data));
  if (before === undefined) return noCounter(path);
  const own = before.value + Number(utf8Text(data));
  let value = own;
  for (const other of others) {
    const share = parseCounter(utf8Text(other.data));
    if (share === undefined) return noCounter(other.path);
    if (Number.isSafeInteger(value)) value += share.value;
  }
  if (!Number.isSafeInteger(value)) {
    return { code: "TOO_LARGE", message: "the counter would exceed 2^53 - 1 in magnitude" };
  }
  return { value, data: utf8Bytes([own, ...before.marks].join("\n")) };
}

/** The other shares of the counter in which a path is this region's share; otherwise none. */
export function otherShares(
  { cluster, nodes, rules, zones }: State,
  path: string,
  identities: readonly string[],
): readonly Znode[] | Failure {
  if (nameOf(path) !== cluster) return [];
  const counter = parentOf(path);
  const { zone } = zones.ownership(counter);
  if (layoutOf(zone) === "whole") return [];
  const isOutside = (each: string): boolean => zones.ownership(each).zone !== zone;
  if (isOutside(path)) return [];
  const refusal = rules && refuseByRules(rules, identities, "list", counter);
  if (refusal !== undefined) return refusal;
  const children = nodes.get(counter)?.children;
  if ((children?.size ?? 0) > sharesMax) return noCounter(counter);
  const others = (children?.copy() ?? []).flat().filter((child) => child.path !== path);
  const foreign = others.find((child) => isOutside(child.path));
  return foreign === undefined ? others : noCounter(foreign.path);
}

function noCounter(path: string): Failure {
  return { code: "BAD_ARGUMENTS", message: `${quote(path)} does not contain a counter` };
}
