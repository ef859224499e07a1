import { gapOf } from "@meridian/tree";
import type { BackendChange } from "../backend.ts";
import type { ConnectedBackend } from "./connected-backend.ts";
import type { MergeBase } from "./merge-base.ts";

/**
 * Imports the authority's writes since the shared state one by one, so that watchers see each of
 * them. `finishLast` logs the last transaction of a leader, in its place among the others. Returns
 * false if the backend does not have that history.
 */
export async function replayMissed(
  connected: ConnectedBackend,
  { revision, written, isRecorded }: MergeBase,
  finishLast: () => Promise<void>,
): Promise<boolean> {
  const { own, fenced, importer } = connected;
  // Unless the log records each import, a replay could take nodes back to earlier values.
  const next = async (after: number) => (isRecorded ? await fenced.replay(after) : undefined);
  const newsOf = ({ gone, nodes, ...change }: BackendChange): BackendChange => ({
    ...change,
    gone: gone.filter((path) => !own.isSame(path, undefined)),
    nodes: nodes.filter((node) => !own.isSame(node.path, node)),
  });
  let isFinished = false;
  let changes = await next(revision);
  for (; changes?.length; changes = await next(changes.at(-1)?.revision ?? 0)) {
    await importer.follow(changes.filter((change) => change.revision < written));
    const later = changes.filter((change) => change.revision >= written);
    if (later.length > 0 && !isFinished) await finishLast();
    isFinished ||= later.length > 0;
    await importer.follow(later.map((it) => (it.revision === written ? newsOf(it) : it)));
  }
  if (!isFinished) await finishLast();
  return changes !== undefined;
}

/**
 * Ends the watches below the backend's top with `COMPACTED`, unless its own clients have provably
 * written nothing since the shared state. The caller has just imported the backend's latest state.
 */
export async function reportGap(
  { context: { regionLog, backend }, fenced }: ConnectedBackend,
  { revision, written, isRecorded }: MergeBase,
): Promise<void> {
  const known = written === revision + 1 ? written : revision;
  if (!isRecorded || fenced.changedAt <= known) return;
  const operation = gapOf({ path: backend.top, index: regionLog.member.lastIndex() });
  await regionLog.append([regionLog.commandOf(operation)]);
}
