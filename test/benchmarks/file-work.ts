import { setImmediate as nextTurn } from "node:timers/promises";

/**
 * Resolves once this process has no file operation under way. After a miss, tsx walks its whole
 * cache in the background, with promises and memory that would fall into a count.
 */
export async function untilFileWorkEnds(): Promise<void> {
  do await nextTurn();
  while (process.getActiveResourcesInfo().some((kind) => /^(FSReq|CloseReq)/.test(kind)));
}
