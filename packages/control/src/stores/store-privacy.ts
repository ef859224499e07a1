import {
  admitsAll,
  type ContentSource,
  isPrivate,
  nameOf,
  shell,
  type StoreRecord,
} from "@meridian/tree";
import { blocked, type IStore } from "@meridian/wire";
import type { ZoneTable } from "@meridian/zones";
import { refused } from "../platform/move-refusal.ts";
import { rootOf } from "./store-creation.ts";

/**
 * The settings of a new store that gets content. Unless they say who may connect, they take that
 * from a private source. An open source passes its choice on only if it is brought back itself.
 * @throws {MeridianError} BAD_ARGUMENTS if the source was private, but its clients are not known,
 * or the new store could not tell them.
 */
export function withPrivacyOf(
  spec: IStore,
  source: ContentSource,
  table: readonly StoreRecord[],
): IStore {
  if (isPrivate(spec) || spec.allowAll) return spec;
  const strictest = strictestOf(source, table);
  if (isPrivate(strictest)) {
    const { allow = [], ownTls = false, noClientCerts = false } = strictest;
    const isUnchecked = spec.plainText || (spec.noClientCerts && allow.length > 0);
    const flag = spec.plainText ? "--plain-text" : "--client-certs none";
    if (isUnchecked)
      throw refused(`the source is private, but ${flag} admits every client: add --allow-all`);
    return {
      ...spec,
      allow: [...allow],
      ownTls,
      noClientCerts: spec.noClientCerts || noClientCerts,
    };
  }
  if (!wasClosedSince(source, table))
    return { ...spec, allowAll: spec.name === source.name && rootOf(spec) === source.root };
  throw refused(
    `store ${source.name} was open at that moment, but private when it was deleted: give ` +
      "`meridian store create --from` its clients with --allow or --own-tls, or add --allow-all",
  );
}

/** Keeps another store's private content from further clients. @throws {MeridianError} */
export function refuseExposure(
  target: StoreRecord,
  source: ContentSource,
  table: readonly StoreRecord[],
): void {
  if (source.id === target.id) return;
  const strictest = strictestOf(source, table);
  const isClosed = isPrivate(strictest) || wasClosedSince(source, table);
  // A store that asks for no certificate is closed only at Meridian's own port.
  if (!isClosed || (isPrivate(target) && strictest.noClientCerts === true)) return;
  const { name } = target;
  const strangers = strangersIn(target, strictest);
  if (strangers === undefined) return;
  throw blocked(
    `the source is private, but store ${name} admits ${strangers}: give it the source's ` +
      shell`clients with \`meridian store set ${name}\` first, or ` +
      acceptOpen(name),
  );
}

/**
 * Refuses content of unknown origin for the store `name`, if other data needs protection.
 * @throws {MeridianError}
 */
export function refuseUnknownSource(
  name: string,
  table: readonly StoreRecord[],
  zones: ZoneTable,
): void {
  const others = table.filter((it) => it.name !== name);
  const hasPrivate = others.some((it) => isPrivate(it) || it.privateUntilMs !== undefined);
  const isConfined = zones.isRestricted || zones.zones.some(({ edge }) => edge === "none");
  if (!hasPrivate && !isConfined) return;
  throw blocked(
    "the restore does not say where its content comes from, which may be private or " +
      "restricted: upgrade the `meridian` command, or set `source` in the request; " +
      `for a snapshot of an earlier release, ${acceptOpen(name)}`,
  );
}

/** Describes the clients of a store that a source is not known to admit, or returns undefined. */
function strangersIn(target: StoreRecord, source: ContentSource): string | undefined {
  if (admitsAll(target)) return "every client";
  if (!isPrivate(source)) return "clients that the deleted source may have refused";
  // A store's own CA is in the files for its name.
  const authorityOf = ({ ownTls, name }: ContentSource): string => (ownTls === true ? name : "");
  if (authorityOf(target) !== authorityOf(source)) return "the certificates of another CA";
  const { allow: known = [] } = source;
  if (known.length === 0) return undefined;
  if (target.allow === undefined) return "every certificate of its CA";
  const isKnown = (name: string): boolean =>
    known.includes(name) || (name.startsWith("meridian://") && known.includes(nameOf(name)));
  return target.allow.filter((it) => !isKnown(it)).join(", ") || undefined;
}

/** The remedy that lets a restore open its content. */
export function acceptOpen(name: string): string {
  return shell`add --accept-open to \`meridian store restore ${name}\``;
}

/**
 * A source with the stricter of two privacies: that which it had when it was read, and that of the
 * present store with its data. A store gets another id if it is removed and brought back.
 */
function strictestOf(source: ContentSource, table: readonly StoreRecord[]): ContentSource {
  const present = table.filter(({ state }) => state !== "deleted");
  const live =
    present.find(({ id }) => id === source.id) ?? present.find(({ root }) => root === source.root);
  if (live === undefined || !isPrivate(live)) return source;
  if (!isPrivate(source)) return live;
  const allow = live.allow?.filter((it) => source.allow?.includes(it)) ?? [];
  // An empty list would admit every certificate.
  if (allow.length > 0 && Boolean(live.ownTls) === Boolean(source.ownTls))
    return { ...source, allow };
  // Another store at that root may be another team's.
  return live.id === source.id ? live : source;
}

/** Whether a source was private at its deletion. The platform no longer knows whom it allowed. */
function wasClosedSince({ id, root, atMs }: ContentSource, table: readonly StoreRecord[]): boolean {
  return table.some(({ privateUntilMs, ...gone }) => {
    if (privateUntilMs === undefined) return false;
    return gone.id === id || (gone.root === root && privateUntilMs >= (atMs || Infinity));
  });
}
