/**
 * The subject of a certificate: a node or a client of one platform. It is encoded as the URI
 * `meridian://PLATFORM/REGION/ROLE/NAME`.
 */
export interface Identity {
  /** Name of the platform. Certificates of other platforms are refused. */
  readonly platform: string;
  readonly region: string;
  readonly role: IdentityRole;
  readonly name: string;
}

/**
 * The role in a certificate. Nodes communicate with each other, admins change the fleet, and
 * clients read and write data.
 */
export type IdentityRole = "node" | "admin" | "client";

/** All roles that a certificate may have. */
const identityRoles: readonly IdentityRole[] = ["node", "admin", "client"];

const part = /^[a-z0-9](?:[a-z0-9._-]{0,61}[a-z0-9])?$/;

/** Whether a string is valid as the platform, region or name of an identity. */
export function isIdentityPart(text: string): boolean {
  return part.test(text);
}

/** The URI of an identity, as it appears in a certificate. */
export function identityUri({ platform, region, role, name }: Identity): string {
  return `meridian://${platform}/${region}/${role}/${name}`;
}

/** Parses the URI of an identity, or returns undefined if it is not one. */
export function parseIdentity(uri: string): Identity | undefined {
  const [, platform = "", region = "", role = "", name = "", more] =
    /^meridian:\/\/([^/]*)\/([^/]*)\/([^/]*)\/([^/]*)(\/.*)?$/.exec(uri) ?? [];
  const known = identityRoles.find((each) => each === role);
  if (known === undefined || more !== undefined) return undefined;
  if (![platform, region, name].every(isIdentityPart)) return undefined;
  return { platform, region, role: known, name };
}

/**
 * The identity in a certificate's subject alternative names, as formatted by Node.js
 * (`DNS:localhost, URI:meridian://…`). Undefined unless there is exactly one.
 */
export function identityOfNames(names: string | undefined): Identity | undefined {
  const uris = (names ?? "").split(", ").filter((name) => name.startsWith("URI:meridian://"));
  return uris.length === 1 ? parseIdentity(uris[0]?.slice("URI:".length) ?? "") : undefined;
}
