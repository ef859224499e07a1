import { quote, unmatchedRegion } from "@meridian/zones";
import ipaddr from "ipaddr.js";
import { verbs } from "./access-table.ts";

// These checks are for what is new or changed. The tables' parsers must not call them: they run
// when a log is replayed, and must accept whatever any release has stored.

/** How each kind of identity is written. A `name` is the common name of a certificate. */
const forms = {
  meridian: "meridian://PLATFORM/REGION/ROLE/NAME",
  user: "user:NAME",
  group: "group:NAME",
  etcd: "etcd:NAME",
  sasl: "sasl:USER",
  digest: "digest:USER:HASH",
  x509: "x509:SUBJECT",
  ip: "ip:ADDRESS",
  role: "role:admin",
  anyone: "anyone",
  name: "a certificate's name",
} as const;

/** A kind of identity: its scheme, `anyone`, or a bare `name`. */
type IdentityKind = keyof typeof forms;

/** Where an identity is given. */
export interface IdentityScope {
  /** The kinds that callers are matched by there. By default, all but `name`. */
  readonly kinds?: readonly IdentityKind[];
  /** Whether `*` stands for any text without a slash there. */
  readonly wildcards: boolean;
  /** The platform's name in its certificates. If absent, any name passes. */
  readonly platform?: string | undefined;
  /** The regions that have nodes. If absent, any name passes. `any` always does. */
  readonly regions?: readonly string[] | undefined;
}

const allKinds = Object.keys(forms) as readonly IdentityKind[];
const ofCallers = allKinds.filter((kind) => kind !== "name");
const roles = ["node", "admin", "client"];
const certificatePart = /^[a-z0-9](?:[a-z0-9._-]{0,61}[a-z0-9])?$/;

/** Describes why no caller can have an identity, or match it as a pattern; or returns undefined. */
export function unmatchedIdentity(text: string, scope: IdentityScope): string | undefined {
  const { kinds = ofCallers, wildcards } = scope;
  const kind = kindOf(text, kinds);
  if (kind === undefined) {
    const valid = kinds.map((it) => forms[it]).join(", ");
    return `${quote(text)} is not a valid identity: use ${valid}`;
  }
  if (/,\s*(?:meridian:|user:|group:|etcd:|sasl:|digest:|ip:|anyone$)/.test(text))
    return `${quote(text)} names several identities: give each one separately`;
  if (text.includes("*") && !wildcards)
    return `* is no wildcard in ${quote(text)}: name each identity`;
  const fault = /\{\w*\}|[:/=]\$[A-Za-z_]/.test(text)
    ? `it has a placeholder: write the name${wildcards ? ", or *" : ""}`
    : faultOfKind(kind, text.slice(text.indexOf(":") + 1), scope);
  return fault && `${quote(text)} matches no caller: ${fault}`;
}

/** Like `unmatchedRegion`, for the region in a certificate, which may be `any`. */
export function unmatchedCallerRegion(
  name: string,
  regions: readonly string[] | undefined,
): string | undefined {
  if (name === "any" || (regions === undefined && certificatePart.test(name))) return undefined;
  if (regions !== undefined) return unmatchedRegion(name, regions);
  return `region names must be lowercase, such as eu-west; found ${quote(name)}`;
}

/** Describes why a rule for callers from some regions is of no use to an identity. */
export function unmatchedOrigin(identity: string, from: readonly string[]): string | undefined {
  const limit = `the rule is for callers from ${from.join(", ")}`;
  if (identity.startsWith("user:")) return `${limit}, but a bearer token names no region`;
  const region = identity.startsWith("meridian://") ? identity.split("/")[3] : undefined;
  if (region === undefined || matchesAny(region, from)) return undefined;
  return `${limit}, but its certificate names the region ${region}`;
}

/** Describes why a word is none of the verbs, or returns undefined. */
export function unmatchedVerb(word: string): string | undefined {
  if (verbs.some((verb) => verb === word)) return undefined;
  return `unknown verb ${quote(word)}; use ${verbs.join(", ")}`;
}

function kindOf(text: string, kinds: readonly IdentityKind[]): IdentityKind | undefined {
  if (text === "anyone" && kinds.includes("anyone")) return "anyone";
  const scheme = /^([a-z0-9]+):./.exec(text)?.[1];
  const kind = ofCallers.find((it) => it === scheme && it !== "anyone");
  if (kind !== undefined) return kinds.includes(kind) ? kind : undefined;
  const isName = text.trim() === text && text !== "" && !text.includes("://");
  return isName && kinds.includes("name") ? "name" : undefined;
}

/** `id` is what follows the scheme. */
function faultOfKind(kind: IdentityKind, id: string, scope: IdentityScope): string | undefined {
  if (kind === "meridian") return faultOfCertificate(id, scope);
  if (kind === "ip") return faultOfAddress(id);
  if (kind === "role") return matchesAny(id, ["admin", "none"]) ? undefined : `use ${forms.role}`;
  if (id.includes("*")) return undefined;
  if (kind === "x509" && !id.includes("=")) return "write the subject, as in x509:CN=web";
  if (kind !== "digest" || /^[^:]*:[A-Za-z0-9+/]{27}=$/.test(id)) return undefined;
  return `use ${forms.digest}, with the SHA-1 of USER:PASSWORD in base64`;
}

function faultOfCertificate(id: string, { platform, regions }: IdentityScope): string | undefined {
  const parts = id.startsWith("//") ? id.slice("//".length).split("/") : [];
  const [owner = "", region = "", role = ""] = parts;
  if (parts.length !== 4) return `use ${forms.meridian}`;
  const wrong = parts.find((part) => !certificatePart.test(part.replace("*", "x")));
  if (wrong !== undefined)
    return `${quote(wrong)} is no name in a certificate: use a-z, 0-9, ".", "_" and "-"`;
  if (!matchesAny(role, roles)) return `the roles are ${roles.join(", ")}`;
  if (platform !== undefined && !matchesAny(owner, [platform]))
    return `this platform is ${platform}`;
  if (regions === undefined || matchesAny(region, ["any", ...regions])) return undefined;
  return unmatchedRegion(region, regions);
}

/** An address is compared as text, so only the spelling that a socket reports can match. */
function faultOfAddress(id: string): string | undefined {
  if (id.includes("/")) return "a network is not matched here: name each address";
  if (id.includes("*")) return /^[\da-f:.*]+$/.test(id) ? undefined : "it is no IP address";
  if (!ipaddr.isValid(id)) return "it is no IP address";
  const usual = ipaddr.process(id).toString();
  return usual === id ? undefined : `write it as ip:${usual}`;
}

function matchesAny(pattern: string, names: readonly string[]): boolean {
  const [head = "", tail] = pattern.split("*");
  if (tail === undefined) return names.includes(head);
  return names.some((name) => name.startsWith(head) && name.slice(head.length).endsWith(tail));
}
