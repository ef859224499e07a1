import { AdminService, LocalPlatformService, MeridianError, PeerService } from "@meridian/wire";
import { identityUri, type Identity } from "./identity.ts";

/** Methods that only nodes of the platform may call. */
const internal: ReadonlySet<string> = pathsOf(PeerService);

/** The read-only methods of the Admin service. */
const { status, topology, members, quotas, zones, sessions, doors, events, usage } = AdminService;
const { stores } = AdminService;
const observing: ReadonlySet<string> = new Set(
  [status, topology, members, quotas, zones, sessions, doors, events, usage, stores].map(
    ({ path }) => path,
  ),
);

/** Methods that change the fleet. Only nodes and admins may call them. */
const changing: ReadonlySet<string> = new Set(
  [...pathsOf(AdminService), ...pathsOf(LocalPlatformService)].filter(
    (path) => !observing.has(path),
  ),
);

/**
 * The reason why a caller may not call a method, or undefined if it may. Servers with certificates
 * check every call, so a caller of another platform never reaches a handler. `own` is the server's
 * identity, and `proved` lists the identities from the caller's token.
 */
export function methodRefusal(
  path: string,
  caller: Identity | undefined,
  { own, proved }: { readonly own: Identity; readonly proved: readonly string[] },
): MeridianError | undefined {
  if (caller === undefined && proved.length > 0) return refusalOfToken(path, proved);
  if (caller === undefined) {
    const why = "the certificate contains no identity (meridian://PLATFORM/REGION/ROLE/NAME)";
    return new MeridianError("UNAUTHENTICATED", `${why}; issue one with \`meridian certs issue\``);
  }
  const mismatch = otherPlatform(caller, own);
  if (mismatch !== undefined) return denied(mismatch);
  const uri = identityUri(caller);
  if (internal.has(path) && caller.role !== "node") {
    return denied(`${path} may be called only by nodes of the platform, not by ${uri}`);
  }
  if (changing.has(path) && caller.role === "client") {
    return denied(`${path} requires an admin certificate, found ${uri}`);
  }
  return undefined;
}

/**
 * Returns a message if a caller belongs to a different platform than the server, or else undefined.
 */
export function otherPlatform(caller: Identity, own: Identity): string | undefined {
  if (caller.platform === own.platform) return undefined;
  const where = `another platform (this node belongs to ${own.platform})`;
  return `${identityUri(caller)} belongs to ${where}`;
}

/**
 * Returns a refusal if a token does not permit a method. Tokens are for people and services, never
 * for nodes.
 */
function refusalOfToken(path: string, proved: readonly string[]): MeridianError | undefined {
  const who = proved[0] ?? "";
  if (internal.has(path))
    return denied(`${path} may be called only by nodes of the platform, not by ${who}`);
  if (!changing.has(path) || proved.includes("role:admin")) return undefined;
  return denied(`${path} requires the admin role; ${who} is not in \`tokens.admins\``);
}

function denied(message: string): MeridianError {
  return new MeridianError("PERMISSION_DENIED", message);
}

function pathsOf(service: Readonly<Record<string, { readonly path: string }>>): Set<string> {
  return new Set(Object.values(service).map(({ path }) => path));
}
