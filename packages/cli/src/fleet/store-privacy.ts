import type { StoreContent } from "@meridian/admin";
import { isAuthenticating } from "@meridian/migrate/restore";
import { accountsName, isPrivate, type StoreRecord } from "@meridian/tree";
import type { Encodable, IStore } from "@meridian/wire";

import type { SettingFlags } from "./store-settings.ts";

/**
 * A source with the stricter of two privacies: that which it had when it was read, and that of the
 * present store with its data. A store gets another id if it is removed and brought back.
 */
export function strictestOf(
  source: StoreRecord | undefined,
  present: readonly StoreRecord[],
): StoreRecord | undefined {
  if (source === undefined) return undefined;
  const live =
    present.find(({ id }) => id === source.id) ?? present.find(({ root }) => root === source.root);
  if (live === undefined || !isPrivate(live)) return source;
  if (!isPrivate(source)) return live;
  const allow = live.allow?.filter((it) => source.allow?.includes(it)) ?? [];
  // An empty list would admit every certificate.
  if (allow.length > 0 && live.ownTls === source.ownTls) return { ...source, allow };
  // Another store at that root may be another team's.
  return live.id === source.id ? live : source;
}

/** The settings that a clone takes from a private source, unless its flags say who may connect. */
export function inheritedPrivacy(
  name: string,
  source: StoreRecord | undefined,
  { allow, allowAll, ownTls, clientCerts }: SettingFlags,
): { readonly settings: Encodable<IStore>; readonly sentence: string } | undefined {
  if (source === undefined || !isPrivate(source) || (allow ?? allowAll ?? ownTls)) return undefined;
  const settings = {
    allow: source.allow,
    ownTls: source.ownTls,
    ...(clientCerts === undefined && { noClientCerts: source.noClientCerts }),
  };
  const traits = [
    source.allow && `allows ${source.allow.join(", ")}`,
    source.ownTls && `needs TLS files named ${name}.* in \`doors.certificates\``,
  ];
  const sentence =
    `like its source, store ${name} is private, and ${traits.filter(Boolean).join(", and ")}; ` +
    "--allow or --allow-all decides otherwise";
  return { settings, sentence };
}

/** Says so if a store that is not private gets the content of another that is. */
export function lostPrivacy(target: StoreRecord, isSourcePrivate: boolean): readonly string[] {
  if (!isSourcePrivate || isPrivate(target)) return [];
  const remedy = `see \`meridian store set ${target.name} --allow\``;
  return [`the source is private, but store ${target.name} is not, and stays so: ${remedy}`];
}

/** Says so if a store that is not private gets content with etcd's authentication. */
export function openNativePort(
  target: Pick<StoreRecord, "name" | "root" | "allow" | "ownTls">,
  { nodes }: Pick<StoreContent, "nodes">,
): readonly string[] {
  const data = nodes.find(({ path }) => path === `/${accountsName}`)?.data;
  if (data === undefined || isPrivate(target)) return [];
  if (!isAuthenticating(Buffer.from(data).toString())) return [];
  return [
    `warning: etcd's authentication guards only the doors, so other clients can use ` +
      `${target.root} at Meridian's own port, unless access rules cover it: ` +
      `close it with \`meridian store set ${target.name} --allow NAME\`, which needs TLS`,
  ];
}
