import { parseJson, utf8Text } from "@meridian/merge";
import { isWithin, quote } from "@meridian/zones";
import type { Failure } from "../failure.ts";
import { isAdministrator } from "./access-rules.ts";

/** Path of the list of revoked certificates, stored as JSON. */
export const revocationsPath = "/meridian/revocations";

/** An entry of the deny list. */
export interface Revocation {
  /**
   * Either `serial:HEX` for one certificate, in the format of `serialTarget`, or an identity
   * `meridian://PLATFORM/REGION/ROLE/NAME` for all current and future certificates with that
   * identity.
   */
  readonly target: string;
  /** Time of the revocation, in milliseconds since the Unix epoch. */
  readonly atMs: number;
  readonly reason?: string;
  /** Confirms that the entry may lock out a node, or the writer of the list. */
  readonly forced?: true;
}

const reasonLengthMax = 200;
/** The latest time that a JavaScript `Date` can represent. */
const timeMsMax = 8.64e15;
const part = "[a-z0-9][a-z0-9._-]{0,62}";
const identityForm = new RegExp(`^meridian://${part}/${part}/(?:node|admin|client)/${part}$`);
const serialForm = /^serial:(?:0|[1-9a-f][0-9a-f]{0,63})$/;

/** Parses the data of the deny list, or describes what is wrong with it. */
export function parseRevocations(data: Uint8Array): readonly Revocation[] | string {
  const value = parseJson(utf8Text(data));
  if (value === undefined) return "the list of revocations must be JSON";
  if (!Array.isArray(value)) return "the revocations must be a list";
  for (const [place, entry] of value.entries()) {
    const fault = faultOfEntry(entry);
    if (fault !== undefined) return `revocation ${place}: ${fault}`;
  }
  return value as readonly Revocation[];
}

/**
 * Returns the target for a hexadecimal serial number, or undefined if the text is not a serial
 * number. Case, colons, `0x`, OpenSSL's `serial=` and leading zeros are ignored.
 */
export function serialTarget(serial: string): string | undefined {
  const digits = serial
    .trim()
    .toLowerCase()
    .replace(/^(?:serial[=:]|0x)/, "")
    .replaceAll(":", "");
  const target = `serial:${digits.replace(/^0+(?=.)/, "")}`;
  return serialForm.test(target) ? target : undefined;
}

/** Describes why a new list is not valid or would cause a lockout, or returns undefined. */
export function faultOfRevocations(
  data: Uint8Array,
  writer: readonly string[],
): string | undefined {
  const list = parseRevocations(data);
  if (typeof list === "string") return list;
  for (const { target, forced } of list) {
    if (forced === true) continue;
    if (writer.includes(target)) {
      return (
        `revoking ${target} would lock you out: ask another admin to revoke it, ` +
        "or force the revocation"
      );
    }
    if (target.split("/")[4] === "node") {
      return (
        `revoking ${target} could cause its cluster to lose quorum: remove the member, ` +
        "then force the revocation"
      );
    }
  }
  return undefined;
}

/**
 * Returns a refusal for an unauthorized write at or below the deny list. Even without access rules,
 * only admins may write the list; otherwise a client could lock them out. A caller without
 * identities cannot be distinguished from an admin.
 */
export function refuseRevoker(
  identities: readonly string[] | undefined,
  kind: string,
  path: string,
): Failure | undefined {
  if (kind === "check" || !isWithin(path, revocationsPath)) return undefined;
  if (identities !== undefined && identities.length > 0 && !isAdministrator(identities)) {
    const message = `revocations require the admin role, found ${identities.join(", ")}`;
    return { code: "PERMISSION_DENIED", message };
  }
  if (path === revocationsPath && kind !== "delete") return undefined;
  // A server keeps its last list if the tree has none, so a deletion would not take effect.
  const message =
    `${quote(revocationsPath)} has no children and cannot be deleted; ` +
    "`meridian certs reinstate` removes an entry";
  return { code: "BAD_ARGUMENTS", message };
}

function faultOfEntry(entry: unknown): string | undefined {
  if (typeof entry !== "object" || entry === null) return "it must be an object";
  const { target, atMs, reason = "", forced = true, ...others } = entry as Record<string, unknown>;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) return `unknown key ${quote(unknown)}`;
  if (typeof target !== "string" || !(identityForm.test(target) || serialForm.test(target))) {
    return "target must be meridian://PLATFORM/REGION/ROLE/NAME without wildcards, or serial:HEX";
  }
  if (typeof atMs !== "number" || atMs < 0 || atMs > timeMsMax) {
    return "atMs must be a time in milliseconds";
  }
  if (typeof reason !== "string" || reason.length > reasonLengthMax) {
    return `reason must be a string of at most ${reasonLengthMax} characters`;
  }
  return forced === true ? undefined : "forced must be true or absent";
}
