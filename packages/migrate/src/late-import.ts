import type { Meridian } from "@meridian/client";
import { startOf } from "@meridian/connectors";
import { type ImportSource, parseRecordedSource } from "@meridian/connectors/address";
import { hasCode, InputError } from "@meridian/input";
import { formerBackendsPath, migrationRecordPath, shell } from "@meridian/tree";

import { MigrationError } from "./migration-error.ts";
import { readRecord } from "./record.ts";

/** A cutover, or the removal of a backend. */
interface FinishedMove {
  readonly address: string;
  readonly atMs: number;
  /** The node that records it, as a shell takes it. */
  readonly node: string;
}

/** Maximum number of reads in flight. */
const readsMax = 256;

/**
 * Guards data that was cut over. The source is stale from then on, so importing it again would
 * overwrite newer values and bring back deleted nodes.
 * @returns Ancestors of `to` whose record the caller may not read, as a tenant's access usually
 * ends at its own prefix. See `refuseUsedTarget`.
 * @throws {MigrationError} CONFLICT if a finished migration covers a part of the import.
 */
export async function refuseLateImport(
  meridian: Pick<Meridian, "get">,
  source: ImportSource,
  to: string,
  nodes: readonly { readonly path: string }[],
): Promise<readonly string[]> {
  // A ZooKeeper's subtree has a target of its own, so its record may be above or below `to`.
  const isTree = source.kind === "zookeeper";
  const around = isTree
    ? parentsOf([migrationRecordPath(to), ...nodes.map(({ path }) => path)])
    : [];
  const targets = around.filter((at) => at !== to);
  const unchecked: string[] = [];
  const isMoved = (address: string, at: string): boolean => {
    const moved = parseRecordedSource(address);
    if (moved.kind !== source.kind || (at !== to && !sharesServer(moved, source))) return false;
    const theirs = startOf(moved, at);
    const ours = startOf(source, to);
    return theirs.startsWith(ours) || ours.startsWith(theirs);
  };
  const check = async (at: string): Promise<void> => {
    const isAbove = at.length < to.length;
    const moves = await movesAt(meridian, at, isAbove).catch((error: unknown) => {
      const isDenied = hasCode(error, "PERMISSION_DENIED") || hasCode(error, "RESIDENCY_DENIED");
      if (!isDenied || !isAbove) throw error;
      unchecked.push(at);
      return [];
    });
    const move = moves.find(({ address }) => isMoved(address, at));
    if (move === undefined) return;
    const when = new Date(move.atMs).toISOString();
    throw new MigrationError(
      "CONFLICT",
      "nothing was copied: " +
        `${at} was cut over from ${move.address} at ${when} and may contain newer values. ` +
        "Import to another path, " +
        shell`or run \`meridian delete ${move.node}\` first to overwrite them`,
    );
  };
  // After this strict read, the region's copy shows at least as much of the same cluster.
  await check(to);
  for (let from = 0; from < targets.length; from += readsMax) {
    await Promise.all(targets.slice(from, from + readsMax).map(check));
  }
  return unchecked.toSorted();
}

/**
 * Guards a target that a migration to one of the `unchecked` ancestors may have filled.
 * @throws {MigrationError} CONFLICT if it has children.
 */
export async function refuseUsedTarget(
  meridian: Pick<Meridian, "exists">,
  to: string,
  unchecked: readonly string[],
): Promise<void> {
  const { stat } = await meridian.exists(to, { consistency: "strict" });
  if (!stat?.numChildren) return;
  throw new MigrationError(
    "CONFLICT",
    `nothing was copied: ${to} has data, and you may not read whether ${unchecked.at(-1)} was ` +
      "cut over. An import would bring back what was deleted since: add --overwrite to accept that",
  );
}

/**
 * Reads records at their owner, which the import writes to anyway. Above the target it reads the
 * region's own copy, so that an import does not depend on the global tier.
 */
async function movesAt(
  meridian: Pick<Meridian, "get">,
  at: string,
  isAbove: boolean,
): Promise<readonly FinishedMove[]> {
  // The children of `/regions` are regions, so a record there would name an unknown region.
  if (at === "/regions") return [];
  const consistency = isAbove ? "regional" : "strict";
  const moves: FinishedMove[] = [];
  try {
    const stored = await readRecord(meridian, at, consistency).catch((error: unknown) => {
      // An application's znode with the record's name tells of no cutover.
      if (error instanceof MigrationError) return undefined;
      throw error;
    });
    const record = stored?.record;
    if (record?.cutOverMs !== undefined) {
      moves.push({ address: record.source, atMs: record.cutOverMs, node: migrationRecordPath(at) });
    }
    const path = formerBackendsPath(at);
    const { text, stat } = await meridian.get(path, { consistency });
    for (const address of text.split("\n")) moves.push({ address, atMs: stat.mtimeMs, node: path });
  } catch (error) {
    // No migration can target an eventual zone or an invalid path.
    if (error instanceof InputError || hasCode(error, "BAD_PATH")) return moves;
    if (!hasCode(error, "NO_NODE")) throw error;
  }
  return moves;
}

/** Returns all ancestors of the paths, each once. */
function parentsOf(paths: readonly string[]): readonly string[] {
  const found = new Set<string>();
  for (const path of paths) {
    for (let end = path.lastIndexOf("/"); end > 0; end = path.lastIndexOf("/", end - 1)) {
      found.add(path.slice(0, end));
    }
  }
  return ["/", ...found];
}

function sharesServer(one: ImportSource, other: ImportSource): boolean {
  return one.servers.some(({ host, port }) => {
    return other.servers.some((server) => server.host === host && server.port === port);
  });
}
