import type { HomeMovePlan, LostHome, Meridian, MoveStep } from "@meridian/client";
import { counted, line } from "@meridian/input";
import { effectOnZxids } from "@meridian/tree";
import { isKnownAge } from "@meridian/wire";

import type { DataOptions } from "../data/options.ts";
import { withMeridian } from "../data/session.ts";
import { usageError } from "../failure/command-error.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { note, print, printJson } from "../output/print.ts";

/** Options for `zone move`. */
export interface MoveFlags {
  readonly to?: string;
  readonly dryRun?: boolean;
  readonly lost?: boolean;
  readonly yes?: boolean;
  /** Whether the zone is known to be a store, which keeps its zxids. */
  readonly isStore?: boolean;
  /** Called with the new home, before anything changes. */
  readonly onHome?: (home: string) => void;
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
  if (to === undefined) throw usageError("specify the destination with --to REGION or --to GROUP");
  flags.onHome?.(to);
  if (flags.dryRun === true) return await preview(prefix, to, options);
  const done: MoveStep[] = [];
  const onStep = (step: MoveStep): void => {
    done.push(step);
    note(steps[step]);
  };
  const onCopying = (nodes: number): void => note(`${to} has copied ${counted(nodes, "znode")}`);
  const moved = await withMeridian(options, ({ zones }) =>
    zones.move(prefix, to, { onStep, onCopying }),
  );
  for (const text of storesInWords(moved)) note(text);
  if (moved.from !== to && !flags.isStore) note(effectOnZxids);
  if (done.at(-1) === "switched") {
    note(`${to} has not confirmed that it accepts writes: see \`meridian status\``);
  }
  if (options.output === "json") await printJson({ ...moved, pauseMs: moved.pauseMs ?? null });
  else {
    const { from, nodes, pauseMs } = moved;
    const pause = pauseMs === undefined ? "" : `; writes paused for at most ${pauseMs} ms`;
    // A zone has at least its root, so 0 means that the home has not told.
    const size = nodes === 0 ? "" : `: ${counted(nodes, "znode")}`;
    const result = from === to ? `remains in ${to}` : `moved from ${from} to ${to}`;
    await print(line`${prefix} ${result}${size}${pause}\n`);
  }
  return exitCodes.ok;
}

/** Describes the etcd stores in a zone that its home does not serve. */
export function storesInWords({ stores = {} }: Pick<HomeMovePlan, "stores">): readonly string[] {
  return Object.entries(stores).map(([root, cluster]) => {
    return (
      `the etcd store ${root} stays in ${cluster}: its clients stop if ${cluster} is lost, ` +
      "and new etcd locks and elections in this zone are refused"
    );
  });
}

async function preview(prefix: string, to: string, options: DataOptions): Promise<ExitCode> {
  const plan = await withMeridian(options, ({ zones }) => zones.planMove(prefix, to));
  for (const text of storesInWords(plan)) note(text);
  const size = counted(plan.nodes, "znode");
  if (options.output === "json") await printJson(plan);
  else {
    const lines = [`${prefix} would move from ${plan.from} to ${to}: ${size}`, ...plan.effects];
    await print(lines.map((text) => line`${text}\n`).join(""));
  }
  return exitCodes.ok;
}

/** Reports the data that would be lost, and abandons the old home region if `--yes` is set. */
async function giveUp(
  { zones }: Meridian,
  prefix: string,
  { to, yes = false, isStore = false, onHome }: MoveFlags,
  { output }: DataOptions,
): Promise<ExitCode> {
  const plan = await zones.planLost(prefix, to);
  const told = lossOf(plan);
  onHome?.(plan.to);
  if (!isStore) note(effectOnZxids);
  if (!yes) throw usageError(`${told}; confirm with --yes`);
  note(told);
  const moved = await zones.moveLost(prefix, plan.to);
  if (output === "json") await printJson(moved);
  else
    await print(
      line`the home of ${prefix} is now ${moved.to} (${counted(moved.nodes, "znode")})\n`,
    );
  return exitCodes.ok;
}

/** Says what a takeover loses. */
export function lossOf({ prefix, from, to, ephemerals, kept, isTorn }: LostHome): string {
  const seconds = (kept.ageMs / 1_000).toFixed(1);
  const age = isKnownAge(kept.ageMs) ? `${seconds} s old` : "of unknown age";
  const position = `position ${kept.index} of ${from}, which is ${age}`;
  const ends = ephemerals === 0 ? "" : `, along with ${counted(ephemerals, "ephemeral znode")}`;
  const torn = isTorn ? `; ${to} was resyncing ${from}, and may keep half of a multi` : "";
  return `${to} has ${prefix} up to ${position}: later writes will be lost${ends}${torn}`;
}
