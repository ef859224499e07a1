import { MeridianError } from "@meridian/wire";
import { ruleOfMethod } from "../calls/method-rules.ts";
import { identityUri, type Identity } from "./identity.ts";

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
  const { role } = ruleOfMethod(path);
  if (role === "node" && caller.role !== "node") {
    return denied(`${path} may be called only by nodes of the platform, not by ${uri}`);
  }
  if (role === "admin" && caller.role === "client") {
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
  const { role } = ruleOfMethod(path);
  if (role === "node")
    return denied(`${path} may be called only by nodes of the platform, not by ${who}`);
  if (role === "client" || proved.includes("role:admin")) return undefined;
  return denied(`${path} requires the admin role; ${who} is not in \`tokens.admins\``);
}

function denied(message: string): MeridianError {
  return new MeridianError("PERMISSION_DENIED", message);
}
