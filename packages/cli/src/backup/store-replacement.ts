import type { KnownStore } from "@meridian/backup";
import { hasCode, InputError } from "@meridian/input";
import { mayReplace, type StoreRestores } from "@meridian/migrate/restore";
import { shell } from "@meridian/zones";

import type { DataOptions } from "../data/options.ts";
import { CommandError } from "../failure/command-error.ts";
import { partlyRestored } from "../failure/state-left.ts";
import { check, send } from "../fleet/store-sending.ts";
import { compactionOf } from "../fleet/store-settings.ts";
import { tellFaults } from "../fleet/stores.ts";
import { confirmLoss } from "../output/confirmation.ts";
import { note } from "../output/print.ts";

/**
 * Has the operator confirm each of the stores that `backup restore` may replace.
 * Returns the function that sends a store its content.
 * @throws {CommandError} if a store is not confirmed.
 */
export async function confirmedSender(
  replaceable: readonly KnownStore[],
  options: DataOptions & { readonly yes?: true },
): Promise<Parameters<StoreRestores["run"]>[1]["send"]> {
  const isAsking = !options.yes;
  const confirmed = new Map(isAsking ? replaceable.map(({ name, id }) => [name, id]) : []);
  for (const name of confirmed.keys())
    // oxlint-disable-next-line no-await-in-loop -- a terminal takes one answer at a time
    await confirmLoss(name, `this replaces all that store ${name} holds with the backup's state`);
  return async (name, content, creation) => {
    const create = creation && { ...creation.create, ...compactionOf(creation.create) };
    const target = { ...creation, name, create, storeId: create ? undefined : confirmed.get(name) };
    if (isAsking && !create && !confirmed.has(name)) {
      // The servers name the usual cause, which is the store's protection.
      await check(target, { ...content, nodes: [], leases: [] }, options);
      throw new InputError(`store ${name} has changed meanwhile: run the command again`);
    }
    note(
      `${create ? "creating" : "replacing all of"} store ${name}, ` +
        shell`as \`meridian store ${create ? ["create", "--from"] : "restore"}\` does`,
    );
    for (const it of content.warnings) note(`store ${name}: ${it}`);
    tellFaults([await send(target, content, options).catch(withRestoreState)]);
  };
}

/** Rethrows an error. An interruption ends the whole restore, and not only that of one store. */
function withRestoreState(error: unknown): never {
  if (!(error instanceof CommandError && hasCode(error, "INTERRUPTED"))) throw error;
  const message = `${error.message}; of the backup, ${partlyRestored}`;
  throw new CommandError(error.exitCode, error.code, message, { cause: error });
}

/** The `present` stores that may get the content of `saved` ones. Others need no question. */
export function replaceableStores(
  saved: readonly KnownStore[],
  present: readonly KnownStore[],
): readonly KnownStore[] {
  return present.filter((store) => {
    if (store.state === "removed" || store.deletionProtection === true) return false;
    return saved.some((it) => it.name === store.name && mayReplace(it, store));
  });
}
