import { durationText } from "@meridian/input";
import { ownStore, type RegionBackend, visibleBackends } from "@meridian/migrate/backends";
import { type MoveState, readRecord, stateOf } from "@meridian/migrate/record";
import { isWithin } from "@meridian/tree";

import { accessTo } from "../connection/fleet-access.ts";
import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError, usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** `meridian migrate status`: shows the migrations into a region or path. */
export async function status(path: string | undefined, options: DataOptions): Promise<ExitCode> {
  const { places, moves } = await withMeridian(options, async (meridian) => {
    if (path === undefined && meridian.regions.names.length === 0) {
      throw usageError("specify the target path of the migration, such as /stores/NAME");
    }
    const region = `/regions/${meridian.region}`;
    const targets = path === undefined ? [region, `${region}/etcd`] : [path];
    const all = await visibleBackends(accessTo(options));
    const backends = all.filter(({ region: home, root }) => {
      return path === undefined ? home === meridian.region : root === path;
    });
    // A strict read below a root would block while its authoritative store is down.
    const away = all.filter(({ name, authority, state }) => name === authority && state === "away");
    const found = await Promise.all(
      targets.map(async (to) => {
        if (away.some(({ root }) => isWithin(to, root))) return [];
        const stored = await readRecord(meridian, to);
        return stored === undefined ? [] : [{ to, ...stateOf(stored.record) }];
      }),
    );
    return { places: targets, moves: [...found.flat(), ...backends.map(moveOfBackend)] };
  });
  if (moves.length === 0) {
    const message =
      `no migration to ${places.join(" or ")} found; ` + "specify the target path of the migration";
    throw new CommandError(exitCodes.noNode, "NO_NODE", message);
  }
  if (options.output === "json") await printJson({ moves });
  else {
    const rows = moves.map((move) => {
      const age = move.currentMs === 0 ? "" : durationText(Date.now() - move.currentMs);
      return [move.to, move.from, move.state, age, move.changedByOthers.length];
    });
    await print(table(["TO", "FROM", "STATE", "AGE", "CHANGED BY OTHERS"], rows));
  }
  return exitCodes.ok;
}

/**
 * Converts a backend's status to a migration status. The region does not report how long the
 * backend has been lagging.
 */
function moveOfBackend(backend: RegionBackend): MoveState & { readonly to: string } {
  const { name: from, root: to, authority } = backend;
  const isCurrent = backend.state === "connected";
  const state = authority === ownStore ? "cut over" : isCurrent ? "followed" : "stopped";
  return { to, from, state, currentMs: isCurrent ? Date.now() : 0, changedByOthers: [] };
}
