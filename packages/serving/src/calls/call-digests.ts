import { createHash } from "node:crypto";
import { plainMark, type RequestId } from "@meridian/tree";
import { type IRequest, Request } from "@meridian/wire";

/** What a session's string stands for, in the hands of one caller. */
export interface SessionName {
  readonly id: number;
  /** Equals the session's secret only if the caller is the one that opened it. */
  readonly secret: Uint8Array;
  /** A path in the session's zone. */
  readonly path: string;
}

/** Number of random bytes in a session's string. */
export const sessionNonceBytes = 24;
/** An id of 6 bytes, and 18 bytes that only the string contains. */
const idBytes = 6;

/** Makes the string of a new session from random bytes. */
export function sessionString(nonce: Uint8Array, path: string): string {
  return Buffer.concat([nonce, Buffer.from(path)]).toString("base64url");
}

/** Reads the string of a session. Undefined if it is not one. */
export function sessionNamed(text: string, identities: readonly string[]): SessionName | undefined {
  const bytes = Buffer.from(text, "base64url");
  const path = bytes.subarray(sessionNonceBytes).toString();
  if (!path.startsWith("/")) return undefined;
  const proof = digest(namesIn(identities), bytes).subarray(0, 16 - plainMark.length);
  const secret = Buffer.concat([Buffer.from(plainMark), proof]);
  return { id: 1 + bytes.readUIntBE(0, idBytes), secret, path };
}

/** The digests by which the tree recognizes a repeat of a caller's write. */
export function requestDigests(
  { create, set, delete: deletion, multi, setAccess, addition }: IRequest,
  { requestId, session }: { readonly requestId: string; readonly session: string },
  identities: readonly string[],
): Pick<RequestId, "key" | "fingerprint"> {
  const operation = Request.encode({ create, set, delete: deletion, multi, setAccess, addition });
  return {
    key: digest(namesIn(identities), Buffer.from(requestId)).toString("base64url", 0, 18),
    fingerprint: digest([session], operation).toString("base64url", 0, 9),
  };
}

/** A renewed token may list other groups and roles, and still names the same caller. */
function namesIn(identities: readonly string[]): readonly string[] {
  return identities.filter((identity) => !/^(?:group|role):/.test(identity)).toSorted();
}

function digest(names: readonly string[], bytes: Uint8Array): Buffer {
  return createHash("sha256").update(JSON.stringify(names)).update(bytes).digest();
}
