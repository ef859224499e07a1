import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";

import { checkContent, sendContent, type SendingOptions } from "@meridian/admin";
import type { Content, ContentOptions, Difference } from "@meridian/backup";
import { counted } from "@meridian/input";
import type { StoreRecord } from "@meridian/tree";
import type { IRestoreStoreResponse, IStore } from "@meridian/wire";

import { endSignals } from "../data/interruption.ts";
import type { DataOptions } from "../data/options.ts";
import { CommandError } from "../failure/command-error.ts";
import { exitCodes } from "../failure/exit-code.ts";
import { note } from "../output/print.ts";
import { sessionTimeouts } from "./sessions.ts";
import { callStores, nearestVoter } from "./stores.ts";

const progressMs = 2_000;

/** The store that gets content: a present one, or with `create` a new one. */
type Target = Pick<SendingOptions, "name" | "storeId" | "create" | "prepare" | "acceptOpen">;

/** Makes content that of a store, and reports progress. A signal cancels it until the switch. */
export async function send(
  target: Target,
  content: Content,
  options: DataOptions,
): Promise<IStore> {
  const { name, create } = target;
  const interrupted = new AbortController();
  let outcome = create ? `store ${name} is not created` : `store ${name} is unchanged`;
  const interrupt = (): void =>
    interrupted.abort(
      new CommandError(exitCodes.failure, "INTERRUPTED", `interrupted: ${outcome}`),
    );
  const sending = sendingOptions(target, content, options);
  const call: SendingOptions["call"] = (request) => {
    if (request.commit)
      outcome = "the servers finish a switch that has begun; see `meridian store ls`";
    return sending.call(request);
  };
  for (const signal of endSignals) process.once(signal, interrupt);
  try {
    return await sendContent(content, { ...sending, call, signal: interrupted.signal });
  } finally {
    for (const signal of endSignals) process.off(signal, interrupt);
  }
}

/** Has the servers check what `send` would send. */
export function check(target: Target, content: Content, options: DataOptions): Promise<void> {
  return checkContent(content, sendingOptions(target, content, options));
}

/** Keeps the servers from choosing the port of a store that they never had. */
export function retire(store: StoreRecord, options: DataOptions): Promise<unknown> {
  const { name, protocol, root, port } = store;
  const request = { name, id: randomUUID(), retire: { protocol, root, port } };
  return callStores("restoreStore", request, options);
}

function sendingOptions(target: Target, content: Content, options: DataOptions): SendingOptions {
  let address: string | undefined;
  const call: SendingOptions["call"] = async (request) => {
    const asked = address ?? (await nearestVoter(options));
    address = undefined;
    const response = await callStores("restoreStore", request, options, asked);
    address = asked;
    return response as IRestoreStoreResponse;
  };
  let toldMs = -Infinity;
  const onProgress: SendingOptions["onProgress"] = (phase, done) => {
    if (performance.now() - toldMs < progressMs) return;
    toldMs = performance.now();
    note(`store ${target.name}: ${phase}, ${done} of ${content.nodes.length}`);
  };
  return { ...target, id: randomUUID(), call, pause, onProgress };
}

/** What the readers of a store's content need of the command. */
export function readingOptions(
  options: DataOptions,
): ContentOptions & { readonly silenceMsMax: number | undefined } {
  return { findTimeouts: () => sessionTimeouts(options), silenceMsMax: options.timeout };
}

/** Counts what a restore does. */
export function differenceInWords(difference: Difference): string {
  const { created, changed, deleted, unchanged, leasesGranted, leasesRevoked } = difference;
  const parts = [
    `${created.length} created, ${changed.length} changed, ` +
      `${deleted.length} deleted, ${unchanged} unchanged`,
    leasesGranted > 0 && `${counted(leasesGranted, "lease")} granted`,
    leasesRevoked > 0 && `${counted(leasesRevoked, "lease")} revoked`,
    difference.changesUsers && "users and roles replaced",
  ];
  return parts.filter(Boolean).join("; ");
}
