import { placeholdersIn, type Remark } from "@meridian/input";
import { unmatchedCallerRegion, unmatchedIdentity } from "@meridian/tree";
import { misspeltRegion } from "@meridian/zones";

import type { NodeDocument } from "../schema.ts";

/** What a fleet file knows of its platform. A node's own file may list only some regions. */
export interface PlatformNames {
  readonly platform?: string | undefined;
  readonly regions?: readonly string[] | undefined;
}

/** Finds the identities and regions in a configuration that no caller can match. */
export function unmatchedNames(config: NodeDocument, known: PlatformNames): readonly Remark[] {
  const { tls, tokens, limits } = config;
  const { regions } = known;
  const mapped = (typeof tls === "object" ? (tls.identities ?? []) : []).map(({ identity }) => {
    const [, , platform = "", region = "", role = ""] = identity.split("/");
    return { platform, region, role };
  });
  // With a mapping, a node belongs to the platform that its own rule names.
  const platform = mapped.find(({ role }) => role === "node")?.platform ?? known.platform;
  const ofRules = mapped.flatMap((rule, at) => {
    const path = `tls.identities[${at}].identity`;
    if (rule.platform !== (platform ?? rule.platform))
      return { path, message: `nodes of ${platform} refuse the callers of ${rule.platform}` };
    return remarkOn(path, rule.region, (it) => unmatchedCallerRegion(it, regions));
  });
  const ofAdmins = (tokens?.admins ?? []).flatMap((admin, at) =>
    remarkOn(`tokens.admins[${at}]`, admin, (it) => {
      return unmatchedIdentity(it, { wildcards: false }) ?? lackOfPrefix(it, tokens);
    }),
  );
  const ofCallers = Object.keys(limits.callers ?? {})
    .filter((caller) => caller !== "default")
    .flatMap((caller) =>
      remarkOn(
        `limits.callers.${caller}`,
        caller,
        (it) =>
          unmatchedIdentity(it, { wildcards: false, platform, regions }) ??
          lackOfPrefix(it, tokens),
      ),
    );
  return [...ofRules, ...ofAdmins, ...ofCallers, ...misspeltCallerRegions(config, regions)];
}

/** Describes why no bearer token has a name, if all tokens come from issuers with a prefix. */
function lackOfPrefix(identity: string, tokens: NodeDocument["tokens"]): string | undefined {
  const [, kind, name = ""] = /^(user|group):(.*)/.exec(identity) ?? [];
  if (kind === undefined || tokens === undefined) return undefined;
  if ((tokens.secrets ?? tokens.issuingKey) !== undefined) return undefined;
  const prefixes = tokens.issuers.map(({ prefix = "none" }) => prefix);
  if (prefixes.some((it) => it === "none" || name.startsWith(`${it}:`))) return undefined;
  return `${identity} lacks its issuer's prefix: write ${kind}:${prefixes[0]}:${name}`;
}

function misspeltCallerRegions(
  { node, cluster, edges }: NodeDocument,
  regions: readonly string[] = [],
): readonly Remark[] {
  const [list, members] = cluster.length > 0 ? ["cluster", cluster] : ["edges", edges];
  const at = members.findIndex((member) => member.node === node);
  return Object.keys(members[at]?.addressFrom ?? {}).flatMap((region) =>
    remarkOn(`${list}[${at}].addressFrom.${region}`, region, (it) => misspeltRegion(it, regions)),
  );
}

/** Skips a name with a placeholder, which is substituted or has a remark of its own. */
function remarkOn(
  path: string,
  name: string,
  faultOf: (name: string) => string | undefined,
): readonly Remark[] {
  const message = placeholdersIn(name).length > 0 ? undefined : faultOf(name);
  return message === undefined ? [] : [{ path, message }];
}
