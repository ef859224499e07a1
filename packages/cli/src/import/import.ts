import type { ChildList, Meridian } from "@meridian/client";
import { type CopiedNode, readSource, startOf } from "@meridian/connectors";
import { parseSource, type SourceOptions, usualTarget } from "@meridian/connectors/address";
import { OperatorError } from "@meridian/input";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, hasCode, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";
import { restoreGuarded } from "./access-lists.ts";

/** Options of `meridian import`. */
export interface ImportOptions extends DataOptions, SourceOptions {
  /** Also deletes target nodes that are not in the source. */
  readonly delete?: boolean;
}

const progressEvery = 5_000;

/** `meridian import`: copies the data of another system. */
export async function importData(
  address: string,
  target: string | undefined,
  options: ImportOptions,
): Promise<ExitCode> {
  const source = parseSource(address);
  if (options.delete === true && target === undefined) {
    throw usageError("--delete needs the path: everything else below it goes");
  }
  const result = await withMeridian(options, async (meridian) => {
    const to = target ?? usualTarget(source, meridian.region ?? "");
    if (!to.startsWith("/")) throw usageError(`the path begins with a slash; found "${to}"`);
    const nodes = await readSource(source, to, options, tellNowAndThen("read")).catch(
      (error: unknown) => {
        if (error instanceof OperatorError) throw error;
        const { message } = error as Error;
        throw new CommandError(exitCodes.unavailable, "IO", `${address}: ${message}`);
      },
    );
    const records = nodes.map(({ data, ...node }) => {
      return { ...node, data: Buffer.from(data).toString("base64") };
    });
    let deleted = 0;
    const copied = await restoreGuarded(meridian, records, tellNowAndThen("written"), async () => {
      if (source.kind !== "zookeeper") await keepEmptyKeys(meridian, nodes);
      const start = startOf(source, to);
      if (options.delete === true) deleted = await deleteOthers(meridian, to, start, nodes);
    });
    return { from: address, to, ...copied, deleted };
  });
  if (options.output === "json") await printJson(result);
  else {
    const { to, created, changed, unchanged, skipped, deleted } = result;
    await print(
      `${to}: ${created} created, ${changed} changed, ${unchanged} unchanged, ` +
        `${deleted} deleted, ${skipped} of sessions left out\n`,
    );
    for (const { path, reason } of result.refused) note(`${path}: ${reason}`);
  }
  return result.refused.length === 0 ? exitCodes.ok : exitCodes.partial;
}

function tellNowAndThen(what: string): (count: number) => void {
  let told = 0;
  return (count) => {
    if (count < told + progressEvery) return;
    told = count;
    note(`${count} nodes ${what}`);
  };
}

/** Sets empty values explicitly. A node that was never set counts as a parent, not as a key. */
async function keepEmptyKeys(meridian: Meridian, nodes: readonly CopiedNode[]): Promise<void> {
  for (const { path, data, ephemeral } of nodes) {
    if (data.byteLength > 0 || ephemeral === true) continue;
    const { stat } = await meridian.exists(path, { consistency: "strict" });
    if (stat?.version === 0) await meridian.set(path, data);
  }
}

/** Deletes the non-ephemeral nodes under the prefix `start` that were not copied. */
async function deleteOthers(
  meridian: Meridian,
  root: string,
  start: string,
  nodes: readonly CopiedNode[],
): Promise<number> {
  const kept = new Set<string>();
  for (const { path, ephemeral } of nodes) {
    if (ephemeral === true) continue;
    for (let at = path; at.length > 0 && !kept.has(at); at = at.slice(0, at.lastIndexOf("/"))) {
      kept.add(at);
    }
  }
  let deleted = 0;
  const waiting = [root];
  for (let path = waiting.pop(); path !== undefined; path = waiting.pop()) {
    for (const { name, stat } of await childrenOf(meridian, path)) {
      const child = `${path === "/" ? "" : path}/${name}`;
      const isMeant = child.startsWith(start);
      if (kept.has(child) || (!isMeant && start.startsWith(`${child}/`))) waiting.push(child);
      else if (isMeant && (stat?.ephemeralOwner ?? 0) === 0) {
        await meridian.delete(child, { recursive: true });
        deleted += 1;
      }
    }
  }
  return deleted;
}

/** Lists a node's children, or none if permission is denied, so that they are left alone. */
async function childrenOf(meridian: Meridian, path: string): Promise<ChildList["children"]> {
  try {
    return (await meridian.children(path, { withStats: true })).children;
  } catch (error) {
    if (hasCode(error, "PERMISSION_DENIED")) return [];
    throw error;
  }
}
