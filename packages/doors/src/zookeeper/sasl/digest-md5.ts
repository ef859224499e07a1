import { createHash } from "node:crypto";
import { isSameSecret } from "../../same-secret.ts";

/** The name that ZooKeeper clients use for the server, regardless of its address. */
const realm = "zk-sasl-md5";
const digestUri = `zookeeper/${realm}`;
/** Maximum size of a client's response, per RFC 2831, 2.1.2. */
const responseBytesMax = 4_096;
/** Matches a name and its quoted or unquoted value, up to the next comma. */
const directive = /[\s,]*([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"]*))\s*(?:,[\s,]*|$)/gsy;

/** The result of verifying a client's response. */
export type Verdict =
  /** `token` proves to the client that the server knows the password too. */
  | { readonly kind: "proved"; readonly user: string; readonly token: Uint8Array }
  | { readonly kind: "refused"; readonly reason: string };

/** The server's first message. `nonce` is ASCII without quotes, and is used for one login only. */
export function challengeOf(nonce: string): Uint8Array {
  return Buffer.from(`realm="${realm}",nonce="${nonce}",charset=utf-8,algorithm=md5-sess`);
}

/**
 * Checks a client's response to the challenge with `nonce`, per RFC 2831, 2.1.2. The login only
 * authenticates: as in ZooKeeper, later traffic is neither signed nor encrypted.
 */
export function verify(
  response: Uint8Array,
  nonce: string,
  passwordOf: (user: string) => string | undefined,
): Verdict {
  const told = response.byteLength > responseBytesMax ? undefined : directivesOf(response);
  if (told === undefined || !fits(told, nonce)) {
    return refused("the response does not match the challenge");
  }
  const { username = "", cnonce, authzid, response: proof = "" } = told;
  const user = Buffer.from(username, "latin1").toString();
  const name = JSON.stringify(user.slice(0, 80));
  if (authzid !== undefined && authzid !== username)
    return refused(`${name} cannot act as another user`);
  const password = passwordOf(user);
  // Rejecting an unknown user takes as long as rejecting a wrong password.
  for (const secret of secretsOf(user, password ?? "")) {
    const parts = [secret.toString("latin1"), nonce, cnonce, authzid].filter(
      (it) => it !== undefined,
    );
    const session = `${hexOf(parts.join(":"))}:${nonce}:00000001:${cnonce}:auth`;
    const proofOf = (method: string): string =>
      hexOf(`${session}:${hexOf(`${method}:${digestUri}`)}`);
    if (!isSameSecret(proofOf("AUTHENTICATE"), proof) || password === undefined) continue;
    return { kind: "proved", user, token: Buffer.from(`rspauth=${proofOf("")}`) };
  }
  return refused(password === undefined ? `unknown user ${name}` : `wrong password for ${name}`);
}

/** Whether a response is the first reply to this server's challenge with the given nonce. */
function fits(told: Readonly<Record<string, string>>, nonce: string): boolean {
  const { qop = "auth", cnonce = "" } = told;
  const isForUs = told["realm"] === realm && told["digest-uri"] === digestUri;
  const isFresh = told["nonce"] === nonce && told["nc"] === "00000001" && cnonce !== "";
  return isForUs && isFresh && qop === "auth";
}

function refused(reason: string): Verdict {
  return { kind: "refused", reason };
}

/**
 * Parses a message's directives, at one character per byte. Returns undefined if it is malformed.
 */
function directivesOf(message: Uint8Array): Readonly<Record<string, string>> | undefined {
  const text = Buffer.from(message).toString("latin1");
  const found = new Map<string, string>();
  let length = 0;
  for (const [all, name = "", quoted, plain = ""] of text.matchAll(directive)) {
    if (found.has(name.toLowerCase())) return undefined;
    found.set(name.toLowerCase(), quoted?.replaceAll(/\\(.)/gs, "$1") ?? plain);
    length += all.length;
  }
  return length === text.length ? Object.fromEntries(found) : undefined;
}

/**
 * The candidate hashes of a password. The RFC and Java use ISO 8859-1 where possible; kazoo always
 * uses UTF-8.
 */
function secretsOf(user: string, password: string): readonly Buffer[] {
  const narrow = (text: string): Buffer =>
    Buffer.from(text, /[\u0100-\uffff]/.test(text) ? "utf8" : "latin1");
  return [narrow, (text: string): Buffer => Buffer.from(text)].map((encode) => {
    return createHash("md5")
      .update(encode(user))
      .update(`:${realm}:`)
      .update(encode(password))
      .digest();
  });
}

function hexOf(bytes: string): string {
  return createHash("md5").update(bytes, "latin1").digest("hex");
}
