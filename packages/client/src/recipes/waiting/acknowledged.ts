import { hasCode, unlessExists, unlessMissing } from "@meridian/wire";
import type { Done } from "../../operations/result.ts";
import type { OperationOptions, Pinned } from "../../routing/router.ts";
import type { RecipeContext } from "../recipe-context.ts";

/**
 * Whether a path's zone waits for other regions to keep each write. There, only a write that
 * succeeds proves that a change is kept: a read also shows what a takeover would lose.
 */
export function needsAcks(
  { router }: { readonly router: Pick<RecipeContext["router"], "policyOf"> },
  path: string,
): boolean {
  return router.policyOf(path).needsAcks === true;
}

/** How the writes of this file are made. */
type How = Pick<Pinned, "layout"> & Pick<OperationOptions, "deadlineMs" | "signal">;

/**
 * Deletes a node if it exists, and returns that write. In a zone with `acks`, its absence is
 * confirmed by a write.
 */
export async function ensureAbsent(
  context: RecipeContext,
  path: string,
  how: How,
): Promise<Done | undefined> {
  for (;;) {
    const deletion = await context.client.delete(path, how).catch(unlessMissing);
    if (deletion !== undefined || !needsAcks(context, path)) return deletion;
    if (await isAbsent(context, path, how)) return undefined;
  }
}

/** Creates an empty node unless it exists. In a zone with `acks`, a write confirms that it does. */
export async function ensurePresent(context: RecipeContext, path: string, how: How): Promise<void> {
  for (;;) {
    if (await context.client.create(path, "", { ...how, parents: true }).catch(unlessExists))
      return;
    if (!needsAcks(context, path) || (await isPresent(context, path, how))) return;
  }
}

/** Whether a node exists. It asks by a write, after which no earlier one can still be applied. */
export async function isPresent(context: RecipeContext, path: string, how: How): Promise<boolean> {
  const { client } = context;
  const proof = needsAcks(context, path)
    ? client.set(path, "", how)
    : client.multi([{ kind: "check", path }], how);
  return (await proof.catch(unlessMissing)) !== undefined;
}

/** The opposite of `isPresent`. In a zone with `acks`, the write that proves it succeeds too. */
export async function isAbsent(context: RecipeContext, path: string, how: How): Promise<boolean> {
  if (!needsAcks(context, path)) return !(await isPresent(context, path, how));
  const parts = (["create", "delete"] as const).map((kind) => ({ kind, path }));
  try {
    await context.client.multi(parts, how);
    return true;
  } catch (error) {
    if (hasCode(error, "NODE_EXISTS")) return false;
    // Without its parent, the node was not deleted by a write of this client.
    if (hasCode(error, "NO_NODE")) return true;
    throw error;
  }
}
