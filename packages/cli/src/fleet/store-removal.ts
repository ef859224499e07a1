import { setTimeout as pause } from "node:timers/promises";

import { counted, hasCode } from "@meridian/input";
import type { IStore } from "@meridian/wire";

import type { DataOptions } from "../data/options.ts";
import { exitCodes, type ExitCode } from "../failure/exit-code.ts";
import { confirmLoss } from "../output/confirmation.ts";
import { note, print, printJson } from "../output/print.ts";
import { callStores, find, jsonOf, tellFaults } from "./stores.ts";

/** Options for `store rm`. */
export interface RemoveOptions extends DataOptions {
  readonly deleteData?: true;
  readonly dryRun?: true;
  readonly yes?: true;
}

const progressMs = 2_000;
/** Default timeout with `--delete-data`. Deleting the data of a large store takes minutes. */
const deletionMs = 600_000;
/** After these errors, no deletion goes on. */
const refusalCodes = ["NO_NODE", "BAD_ARGUMENTS", "BAD_VERSION"];

/** Implements `meridian store rm`. */
export async function remove(name: string, options: RemoveOptions): Promise<ExitCode> {
  const { deleteData = false } = options;
  if (options.dryRun) return await tellPlan(name, options);
  const storeId = deleteData && !options.yes ? await confirmedId(name, options) : undefined;
  const limit = deleteData ? { timeout: options.timeout ?? deletionMs } : {};
  if (deleteData) note(`closing the doors of ${name}, and deleting its data`);
  const ended = new AbortController();
  const progress = deleteData ? tellDeletion(name, options, ended.signal) : undefined;
  const removal = callStores(
    "removeStore",
    { name, deleteData, storeId },
    { ...options, ...limit },
  );
  await Promise.allSettled([removal.finally(() => ended.abort()), progress]);
  const store = (await removal.catch((error: unknown) => {
    if (deleteData && !refusalCodes.some((code) => hasCode(error, code)))
      note("the servers finish a deletion that has begun; see `meridian store ls`");
    throw error;
  })) as IStore;
  if (options.output === "json") await printJson(jsonOf(store));
  else await print(`store ${name} is removed, ${fateOfData(store, options)}\n`);
  return tellFaults([store]);
}

/** Describes the store to the operator, and returns its id once the deletion is confirmed. */
async function confirmedId(name: string, options: RemoveOptions): Promise<string> {
  const store = await plan(name, options);
  await confirmLoss(name, `this deletes store ${name} and its data: ${holdingsOf(store)}`);
  return store.id;
}

async function tellPlan(name: string, options: RemoveOptions): Promise<ExitCode> {
  const store = await plan(name, options);
  const { deleteData = false } = options;
  if (options.output === "json")
    await printJson({ ...jsonOf(store), dryRun: true, isChecked: true, deleteData });
  else {
    await print(
      `dry run: store ${name} would be removed, ${fateOfData(store, options)}\n` +
        `it has ${counted(store.endpoints.length, "door")}; ${holdingsOf(store)}\n`,
    );
  }
  return exitCodes.ok;
}

/** Has the servers check a removal, and describe the store. */
async function plan(name: string, options: RemoveOptions): Promise<IStore> {
  const { deleteData = false } = options;
  return (await callStores("planStoreRemoval", { name, deleteData }, options)) as IStore;
}

function fateOfData({ root }: IStore, { deleteData }: RemoveOptions): string {
  return deleteData ? "with its data" : `but its data stays at ${root}`;
}

function holdingsOf({ protocol, home, facts }: IStore): string {
  if (facts === undefined) return `its size is unknown, because ${home} does not respond`;
  const owners = counted(facts.sessions, protocol === "etcd" ? "lease" : "session");
  return `${counted(facts.bytes, "byte")} and ${owners} in ${home}`;
}

/** Reports a deletion until `signal` aborts or the store is gone. Its own call reports errors. */
async function tellDeletion(
  name: string,
  options: DataOptions,
  signal: AbortSignal,
): Promise<void> {
  await pause(progressMs, undefined, { signal });
  const { facts, home } = await find(name, options);
  signal.throwIfAborted();
  note(facts ? `${counted(facts.bytes, "byte")} left` : `waiting for ${home}, which has the data`);
  await tellDeletion(name, options, signal);
}
