import { durationText } from "@meridian/input";
import { readRecord, stateOf } from "@meridian/migrate/record";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { print, printJson } from "../output/print.ts";
import { table } from "../output/table.ts";

/** `meridian migrate status`: shows the migrations into a region or path. */
export async function status(path: string | undefined, options: DataOptions): Promise<ExitCode> {
  const { places, moves } = await withMeridian(options, async (meridian) => {
    const region = `/regions/${meridian.region}`;
    const targets = path === undefined ? [region, `${region}/etcd`] : [path];
    const found = await Promise.all(
      targets.map(async (to) => {
        const stored = await readRecord(meridian, to);
        return stored === undefined ? [] : [{ to, ...stateOf(stored.record) }];
      }),
    );
    return { places: targets, moves: found.flat() };
  });
  if (moves.length === 0) {
    const message = `nothing moves to ${places.join(" or ")}; name the path of the move`;
    throw new CommandError(exitCodes.noNode, "NO_NODE", message);
  }
  if (options.output === "json") await printJson({ moves });
  else {
    const rows = moves.map((move) => {
      const age = durationText(Date.now() - move.currentMs);
      return [move.to, move.from, move.state, age, move.changedByOthers.length];
    });
    await print(table(["TO", "FROM", "STATE", "AGE", "CHANGED BY OTHERS"], rows));
  }
  return exitCodes.ok;
}
