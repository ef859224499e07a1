import { unlessMissing } from "@meridian/wire";
import { kindOf } from "@meridian/zones";
import type { Stat } from "../../operations/receipt.ts";
import type { NodeValue } from "../../operations/result.ts";
import type { NodeCondition } from "../../options.ts";
import type { OperationOptions, Pinned } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";

/** Reads a node at the newest level of its zone, so that a write can be conditional on it. */
export function readOwnNode(
  { client, router }: Pick<RecipeContext, "client" | "router">,
  path: string,
  options: OperationOptions & Pinned = {},
): Promise<NodeValue> {
  const isEventual = router.policyOf(path).consistency === "eventual";
  return client.get(path, { ...options, consistency: isEventual ? "regional" : "strict" });
}

/** Like `readOwnNode`, but undefined if the node does not exist. */
export function findOwnNode(
  context: Pick<RecipeContext, "client" | "router">,
  path: string,
  options: OperationOptions & Pinned,
): Promise<NodeValue | undefined> {
  return readOwnNode(context, path, options).catch(unlessMissing);
}

/**
 * The condition of a write that is based on a node. A version alone may be that of a later node at
 * the path. In a zone that merges writes, the regions do not agree on a creation.
 */
export function conditionOn(
  { router }: Pick<RecipeContext, "router">,
  path: string,
  stat: Stat,
): NodeCondition {
  const merges = ["eventual", "provisional"].includes(kindOf(router.policyOf(path)));
  return { version: stat.version, created: merges ? undefined : stat };
}

/** Options for a read that waits only for what the client has seen of the pinned region itself. */
export function ownHistoryOf(pinned: string | undefined): Pinned {
  return pinned === undefined ? {} : { pinned, origins: [pinned] };
}

/** What a recipe knows when it reads the base of a write that may be provisional. */
export interface BaseOptions extends Pick<OperationOptions, "signal">, Pick<Pinned, "part"> {
  /** Whether a write has just been refused because the node had changed. */
  readonly isContended: boolean;
  /** Whether the base may lack writes that this client has made or seen at the home. */
  readonly mayBeOlder: boolean;
}

/**
 * Reads the base of a conditional write that the caller's region may take. The region's mirror
 * answers, also when it is cut off, and the write's condition proves that the base was the latest.
 * Only after the home has refused a write is the home asked.
 */
export async function findBase(
  context: Pick<RecipeContext, "client" | "router">,
  path: string,
  { isContended, mayBeOlder, signal, part }: BaseOptions,
): Promise<NodeValue | undefined> {
  const { client, router } = context;
  const origins = mayBeOlder ? [] : undefined;
  const near = await client
    .get(path, { consistency: "regional", origins, signal, part })
    .catch(unlessMissing);
  // After a partition, the home lacks the region's writes until they have settled.
  if (!isContended || router.isStandingIn(path) || near?.receipt.provisional === true) return near;
  return await findOwnNode(context, path, { signal, part });
}
