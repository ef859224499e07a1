import type { LostHome, Meridian, MoveStep } from "@meridian/client";
import { counted, line } from "@meridian/input";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `zone move`. */
export interface MoveFlags {
  readonly to?: string;
  readonly lost?: boolean;
  readonly yes?: boolean;
}

const steps: Readonly<Record<MoveStep, string>> = {
  sealed: "writes to the old home are paused",
  drained: "the new home has caught up",
  switched: "the zone table points to the new home",
  started: "the new home accepts writes",
  "taken back": "the old home accepts writes again",
};

/** `meridian zone move`: moves a zone's home, reporting each completed step on stderr. */
export async function move(
  prefix: string,
  flags: MoveFlags,
  options: DataOptions,
): Promise<ExitCode> {
  const { to, lost = false } = flags;
  if (lost) {
    return await withMeridian(options, (meridian) => giveUp(meridian, prefix, flags, options));
  }
  if (to === undefined) throw usageError("specify the destination with --to REGION");
  const done: MoveStep[] = [];
  const onStep = (step: MoveStep): void => {
    done.push(step);
    note(steps[step]);
  };
  const moved = await withMeridian(options, ({ zones }) => zones.move(prefix, to, { onStep }));
  if (done.at(-1) === "switched") {
    note(`${to} has not confirmed that it accepts writes: see \`meridian status\``);
  }
  if (options.output === "json") await printJson({ ...moved, pauseMs: moved.pauseMs ?? null });
  else {
    const { from, nodes, pauseMs } = moved;
    const pause = pauseMs === undefined ? "" : `; writes paused for at most ${pauseMs} ms`;
    const result = from === to ? `remains in ${to}` : `moved from ${from} to ${to}`;
    await print(line`${prefix} ${result}: ${counted(nodes, "node")}${pause}\n`);
  }
  return exitCodes.ok;
}

/** Reports the data that would be lost, and abandons the old home region if `--yes` is set. */
async function giveUp(
  { zones }: Meridian,
  prefix: string,
  { to, yes = false }: MoveFlags,
  { output }: DataOptions,
): Promise<ExitCode> {
  const plan = await zones.planLost(prefix, to);
  const told = lossOf(plan);
  if (!yes) throw usageError(`${told}; confirm with --yes`);
  note(told);
  const moved = await zones.moveLost(prefix, plan.to);
  if (output === "json") await printJson(moved);
  else
    await print(line`the home of ${prefix} is now ${moved.to} (${counted(moved.nodes, "node")})\n`);
  return exitCodes.ok;
}

function lossOf({ prefix, from, to, ephemerals, kept }: LostHome): string {
  const seconds = (kept.ageMs / 1_000).toFixed(1);
  const position = `position ${kept.index} of ${from}, which is ${seconds} s old`;
  const ends = ephemerals === 0 ? "" : `, along with ${counted(ephemerals, "ephemeral node")}`;
  return `${to} has ${prefix} up to ${position}: later writes will be lost${ends}`;
}
