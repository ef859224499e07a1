import { isPrivate, type StoreRecord } from "@meridian/tree";
import type { Encodable, IStore } from "@meridian/wire";

import type { SettingFlags } from "./store-settings.ts";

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
export function lostPrivacy(
  target: StoreRecord,
  source: StoreRecord | undefined,
): readonly string[] {
  if (source === undefined || !isPrivate(source) || isPrivate(target)) return [];
  const remedy = `see \`meridian store set ${target.name} --allow\``;
  return [`the source is private, but store ${target.name} is not, and stays so: ${remedy}`];
}
