import { join } from "node:path";
import type { WatchedCertificates } from "@meridian/security";
import type { StoreRecord } from "@meridian/tree";

import { storeTlsFiles } from "../config/store-tls-files.ts";
import type { DoorNode } from "./door-opener.ts";
import type { SaslUsers } from "./sasl-users.ts";

/** A store's files in `doors.certificates`. They are reloaded when they change. */
export interface StoreFiles {
  readonly tls?: (WatchedCertificates & { readonly hasAuthority: boolean }) | undefined;
  readonly users?: SaslUsers | undefined;
}

/**
 * Opens the files that a store's settings need, except those that `known` has open.
 * The caller has refused a store that needs files, if there is no `folder`.
 * @throws {Error} naming the file that cannot be used.
 */
export async function openFiles(
  store: StoreRecord,
  folder: string | undefined,
  node: Pick<DoorNode, "log" | "security">,
  known: StoreFiles = {},
): Promise<StoreFiles> {
  const { name, ownTls = false, sasl = false, noClientCerts = false } = store;
  if ((!ownTls && !sasl) || folder === undefined) return {};
  const files: { -readonly [Key in keyof StoreFiles]: StoreFiles[Key] } = {};
  try {
    const isKnown = known.tls?.hasAuthority === !noClientCerts;
    if (ownTls) files.tls = isKnown ? known.tls : await certificatesOf(store, folder, node);
    const { SaslUsers: Users } = await import("./sasl-users.ts");
    const file = join(folder, `${name}.sasl`);
    if (sasl) files.users = known.users ?? new Users(file, node.log, "the SASL users");
    return files;
  } catch (error) {
    closeFiles(files, known);
    throw error;
  }
}

/** Stops reloading files, except those that `kept` has too. */
export function closeFiles({ tls, users }: StoreFiles = {}, kept: StoreFiles = {}): void {
  if (tls !== kept.tls) tls?.close();
  if (users !== kept.users) users?.close();
}

async function certificatesOf(
  { name: store, noClientCerts }: StoreRecord,
  folder: string,
  { log, security }: Pick<DoorNode, "log" | "security">,
): Promise<StoreFiles["tls"]> {
  const { concernsOf, watchCertificates } = await import("@meridian/security");
  const all = storeTlsFiles(folder, store);
  const hasAuthority = noClientCerts !== true;
  const files = hasAuthority ? all : { ...all, authority: all.certificate };
  const watched = watchCertificates(files, ({ message: error }) => {
    log.error({ store, error }, "failed to reload the certificates of a store");
  });
  const look = (): void => {
    for (const error of concernsOf(files, watched.current, new Date(), "store"))
      log.warn({ store, error }, "the certificates of a store need attention");
  };
  look();
  watched.onRenewal(() => {
    log.info({ store, certificate: files.certificate }, "reloaded the certificates");
    look();
  });
  return Object.assign(watched, { hasAuthority, denyList: security.tls?.denyList });
}
