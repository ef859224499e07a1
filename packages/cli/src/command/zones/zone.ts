import { conflictPolicies } from "@meridian/merge";
import { InvalidArgumentError, Option, type Command } from "commander";

import type { DataOptions } from "../../data/options.ts";
import type { ZoneFlags } from "../../fleet/zone.ts";
import type { MoveFlags } from "../../fleet/zone-move.ts";
import { dataCommand } from "../data-command.ts";

const load = () => import("../../fleet/zone.ts");

/** Adds `zone …`, which shows and changes the consistency policy of path prefixes. */
export function addZoneCommands(program: Command): void {
  const zone = program
    .command("zone")
    .description("zones: which paths are strict, regional or eventual, and what conflicts become")
    .addHelpText(
      "after",
      `
A change is in force everywhere within moments, without a restart. It is refused when data in the
zone does not fit.

Examples:
  $ meridian zone ls
  $ meridian zone put /carts --consistency eventual --conflict map
  $ meridian zone plan /shared/likes --conflict counter
  $ meridian zone move /carts --to eu-west
  $ meridian zone rm /carts`,
    );
  dataCommand(zone, "ls", "all zones", ["zone ls", "zone ls -o json"]).action(
    async (options: DataOptions) => {
      process.exitCode = await (await load()).list(options);
    },
  );
  dataCommand(zone, "show <path>", "the zone that rules a path", [
    "zone show /shared/likes/42",
  ]).action(async (path: string, options: DataOptions) => {
    process.exitCode = await (await load()).show(path, options);
  });
  settings(
    dataCommand(zone, "put <prefix>", "make a zone, or change what is given of one", [
      "zone put /carts --consistency eventual --conflict map",
      "zone put /shared/likes --conflict counter",
      "zone put /global/settings --degraded provisional",
      "zone put /patients --consistency regional --home eu-west --residency eu-west,eu-central",
      "zone put /regions/{region}/orders --acks 1",
      "zone put /global/keys --edge none",
    ]),
  ).action(async (prefix: string, options: DataOptions & ZoneFlags) => {
    process.exitCode = await (await load()).put(prefix, options, options);
  });
  settings(
    dataCommand(zone, "plan <prefix>", "tell what a change would do, without doing it", [
      "zone plan /shared --conflict siblings",
    ]),
  ).action(async (prefix: string, options: DataOptions & ZoneFlags) => {
    process.exitCode = await (await load()).plan(prefix, options, options);
  });
  dataCommand(zone, "move <prefix>", "move a regional zone to another home, with its data", [
    "zone move /carts --to eu-west",
    "zone move /carts --lost --yes",
  ])
    .option("--to <region>", "the new home; the old one takes back a move that is under way")
    .option("--lost", "the home is gone: the best copy takes over, and tells what is lost")
    .option("--yes", "with --lost: agree to the loss")
    .action(async (prefix: string, options: DataOptions & MoveFlags) => {
      const { move } = await import("../../fleet/zone-move.ts");
      process.exitCode = await move(prefix, options, options);
    });
  dataCommand(zone, "rm <prefix>", "end a zone: the one above it rules its paths", [
    "zone rm /carts",
  ]).action(async (prefix: string, options: DataOptions) => {
    process.exitCode = await (await load()).remove(prefix, options);
  });
}

function settings(command: Command): Command {
  return command
    .addOption(
      new Option("--consistency <level>", "what writes and reads promise").choices([
        "strict",
        "regional",
        "eventual",
      ]),
    )
    .option("--home <region>", "regional zones: the region that owns it, or {region}")
    .addOption(
      new Option(
        "--conflict <policy>",
        "eventual zones: what becomes of values that regions write at the same time",
      ).choices(conflictPolicies),
    )
    .option("--priority <region,...>", "region-priority: the most important region first")
    .addOption(
      new Option(
        "--degraded <mode>",
        "strict zones: what a region that is cut off does with writes",
      ).choices(["refuse", "provisional"]),
    )
    .option("--residency <region,...>", "regions that may hold the data, or all")
    .addOption(
      new Option(
        "--outside <treatment>",
        "with --residency: callers in other regions are routed to a permitted one, or refused",
      ).choices(["routed", "refused"]),
    )
    .addOption(
      new Option(
        "--acks <regions>",
        "regional and eventual zones: how many other regions have a write on disk before it is " +
          "acknowledged; a number, all or async",
      ).argParser(acksFrom),
    )
    .addOption(
      new Option(
        "--acks-short <mode>",
        "while too few regions can be reached: wait until the deadline, or fail at once",
      ).choices(["wait", "fail"]),
    )
    .addOption(
      new Option(
        "--edge <copies>",
        "what edges copy: everything (mirror), what is read there (on-demand) or none",
      ).choices(["mirror", "on-demand", "none"]),
    );
}

function acksFrom(text: string): "async" | "all" | number {
  if (text === "async" || text === "all") return text;
  if (/^[1-9]\d{0,2}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("expected async, all or a number of other regions from 1");
}
