import { MeridianError } from "@meridian/wire";
import type { RecipeContext } from "../recipe-context.ts";
import { needsAcks } from "../waiting/acknowledged.ts";
import { Backoff } from "../waiting/backoff.ts";
import { readOwnNode } from "../waiting/own-node.ts";
import { hasCode, mayPass } from "../waiting/retry.ts";
import { WaitLimit, type WaitOptions } from "../waiting/wait-limit.ts";

/** An edit may need retries, so its deadline is this multiple of the operation deadline. */
const deadlineFactor = 3;
/** Approximate backoff after a conflicting write. */
const conflictMs = 4;

/** Computes a node's new text from its current text, or returns undefined to leave it unchanged. */
export type Edit = (text: string) => string | undefined;

/**
 * Edits a node, creating it if necessary. The edit must be safe to repeat, because it is reapplied
 * to the latest text after a conflicting write, and after a write whose outcome is unknown.
 * @throws {MeridianError} UNKNOWN if the edit may have been applied; DEADLINE on timeout; otherwise
 * the write's error.
 */
export async function editValue(
  context: RecipeContext,
  path: string,
  edit: Edit,
  options: WaitOptions = {},
): Promise<void> {
  const { runtime, deadlineMs: usualMs } = context;
  const { signal: given, deadlineMs = deadlineFactor * usualMs } = options;
  using limit = new WaitLimit(runtime, path, { signal: given, deadlineMs });
  const { signal } = limit;
  const conflicts = new Backoff(runtime, conflictMs);
  const failures = new Backoff(runtime);
  // The last write whose outcome is unknown. It may have been applied even if later ones fail.
  let doubt: unknown;
  for (;;) {
    try {
      signal.throwIfAborted();
      await editOnce(context, path, edit, signal);
      return;
    } catch (error) {
      if (hasCode(error, "UNKNOWN")) doubt = error;
      if (signal.aborted) throw doubt ?? signal.reason;
      const isConflict = hasCode(error, "BAD_VERSION", "NODE_EXISTS", "NO_NODE");
      if (!isConflict && !mayPass(error)) throw doubt ?? error;
      await (isConflict ? conflicts : failures).wait(error, signal).catch(() => undefined);
    }
  }
}

/**
 * Rejects a recipe in a zone whose policy would lose concurrent writes.
 * @throws {MeridianError} UNSUPPORTED, naming the required policy.
 */
export function requirePolicy(context: RecipeContext, path: string, wanted: string): void {
  const { consistency, conflict, prefix } = context.router.policyOf(path);
  if (consistency !== "eventual" || conflict === wanted) return;
  const message =
    `${path} is in ${prefix}, whose policy is ${conflict}: ` +
    `a ${wanted} requires a zone with the policy ${wanted} or lww`;
  throw new MeridianError("UNSUPPORTED", message);
}

/** Reads, edits and writes a node. With `acks`, an unchanged text is written too. */
async function editOnce(
  context: RecipeContext,
  path: string,
  edit: Edit,
  signal: AbortSignal,
): Promise<void> {
  const { client, router } = context;
  const pinned = router.pinOf(path);
  const { text, version } = await ownNode(context, path, pinned);
  const isRewritten = version !== undefined && needsAcks(context, path);
  const next = edit(text) ?? (isRewritten ? text : undefined);
  if (next === undefined) {
    // The edit may undo an earlier one of this client that only a lost region has.
    if (pinned === undefined || !router.hasLostRegion) return;
    if ((await ownNode(context, path, undefined)).text === text) return;
    throw new MeridianError("BAD_VERSION", `${path} has changed`);
  }
  if (version === undefined) await client.create(path, next, { parents: true, signal, pinned });
  else await client.set(path, next, { version, signal, pinned });
}

async function ownNode(
  context: RecipeContext,
  path: string,
  pinned: string | undefined,
): Promise<{ readonly text: string; readonly version: number | undefined }> {
  try {
    const { text, stat } = await readOwnNode(context, path, { pinned });
    return { text, version: stat.version };
  } catch (error) {
    if (!hasCode(error, "NO_NODE")) throw error;
    return { text: "", version: undefined };
  }
}
