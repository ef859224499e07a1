import { constants } from "node:os";

import { shell } from "@meridian/zones";
import type { Command } from "commander";

import { endSignals } from "../data/interruption.ts";
import { exitCodes } from "./exit-code.ts";
import { reportFailure } from "./report.ts";

/** Says what a command leaves if it ends halfway, given its first argument. */
type StateLeft = (argument: string) => string;

const begun = "the servers go on with a change that has begun";
const again = "run the command again";

const ofZone: StateLeft = (prefix) => `${begun}: ` + shell`see \`meridian zone show ${prefix}\``;
const ofStore: StateLeft = () => `${begun}: see \`meridian store ls\``;
const ofPlatform: StateLeft = () => `${begun}: see \`meridian status\``;
const ofMembers: StateLeft = () => "members may have changed: see `meridian member list`";
const ofBackends: StateLeft = () => `${begun}: see \`meridian backends check\``;
const ofAccess: StateLeft = () =>
  "the change may be stored, and then takes effect at each node once that is connected";

/** What an interrupted `backup restore` leaves. */
export const partlyRestored: string = `a part may be restored, and stays so: ${again} to finish`;

/** The commands that change something in several steps, or wait for the servers to do so. */
export const statesLeft: Readonly<Record<string, StateLeft>> = {
  "access grant": ofAccess,
  "access revoke": ofAccess,
  "backends switch": ofBackends,
  "backup prune": () => `some of the old backups may be deleted: ${again} to finish`,
  "backup restore": () => partlyRestored,
  "certs revoke": ofAccess,
  delete: () => `a part or all of it may be deleted: ${again} to finish`,
  "fleet finalize": () => `some clusters may be finalized: ${again} to finish`,
  "fleet upgrade": () => `a node may be down: see \`meridian status\`, and ${again} to resume`,
  "global force-promote": ofPlatform,
  "global transfer": ofPlatform,
  "group add": ofPlatform,
  "group remove": ofPlatform,
  "homes create": (path) => shell`the home may exist: see \`meridian homes show ${path}\``,
  "homes move": () => `the move may be half done: ${again} to finish`,
  import: () => `a part may be copied, and stays so: ${again} to finish`,
  "member add": ofMembers,
  "member demote": ofMembers,
  "member promote": ofMembers,
  "member recover": ofMembers,
  "member remove": ofMembers,
  "region add": ofPlatform,
  "region remove": ofPlatform,
  "store create": ofStore,
  "store move": ofStore,
  "store restore": ofStore,
  "store rm": ofStore,
  "store set": ofStore,
  "token revoke": ofAccess,
  "zone move": ofZone,
  "zone put": ofZone,
  "zone rm": ofZone,
};

/**
 * Has a command say what state it leaves if a signal ends it. Call it before the command runs.
 * While the command handles a signal itself, to cancel its work, only a second one ends it.
 * Returns a function that stops listening.
 */
export function tellStateOnSignal(command: Command): () => void {
  const stateLeft = statesLeft[nameOf(command)];
  if (stateLeft === undefined) return () => {};
  const { dryRun, output } = command.optsWithGlobals<{ dryRun?: true; output?: string }>();
  const end = (signal: NodeJS.Signals): void => {
    if (process.listenerCount(signal) > 1) return;
    const state = dryRun ? "nothing was changed" : stateLeft(command.args[0] ?? "");
    const failure = { exitCode: exitCodes.failure, code: "INTERRUPTED", retryable: false };
    const message = `interrupted: ${state}`;
    reportFailure({ ...failure, message }, output === "json" ? "json" : "text");
    stopListening();
    // A shell leaves a loop or a script only if the signal itself has ended the command.
    process.kill(process.pid, signal);
    // The first process of a container survives that.
    process.exit(128 + constants.signals[signal]);
  };
  const stopListening = (): void => endSignals.forEach((signal) => process.off(signal, end));
  for (const signal of endSignals) process.on(signal, end);
  return stopListening;
}

/** Returns a command's words after `meridian`, such as `zone move`. */
export function nameOf(command: Command): string {
  return command.parent?.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name();
}
