import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { readTime } from "@meridian/input";

/** The stored form of a static token, with a hash instead of the secret. */
export interface SecretToken {
  readonly name: string;
  /** Groups that the token's owner belongs to. */
  readonly groups: readonly string[];
  /** The salt, encoded in base64 like `hash`. */
  readonly salt: string;
  readonly hash: string;
  /** Creation time. Like `expires`, it is in ISO 8601 format. */
  readonly created: string;
  readonly expires: string;
}

/** The content of a file of static tokens. */
export interface SecretTokens {
  readonly tokens: readonly SecretToken[];
}

/** The owner and validity period of a new token. */
export interface TokenOwner {
  readonly name: string;
  readonly groups: readonly string[];
  readonly from: Date;
  readonly days: number;
}

const tokenKeys = ["name", "groups", "salt", "hash", "created", "expires"];
const dayMs = 86_400_000;
const secretBytes = 32;
const form = /^mrd_(.+)_([0-9a-f]{64})$/;

/** Generates a token. Returns its text, which cannot be recovered later, and its stored form. */
export function createSecretToken({ name, groups, from, days }: TokenOwner): {
  readonly text: string;
  readonly kept: SecretToken;
} {
  const secret = randomBytes(secretBytes).toString("hex");
  const salt = randomBytes(16);
  const kept = {
    name,
    groups,
    salt: salt.toString("base64"),
    hash: hashOf(secret, salt).toString("base64"),
    created: from.toISOString(),
    expires: new Date(from.getTime() + days * dayMs).toISOString(),
  };
  return { text: `mrd_${name}_${secret}`, kept };
}

/**
 * Validates a stored token, which may have been edited by hand, and returns the problem, if any. A
 * token with an unparsable expiry would never expire.
 */
export function faultOfSecretToken(token: Partial<SecretToken> | null): string | undefined {
  const { name, groups, salt, hash, expires } = token ?? {};
  if ([name, salt, hash].some((text) => typeof text !== "string" || text === "")) {
    return "name, salt and hash must be strings";
  }
  // Reject unknown keys: a key such as `revoked` would otherwise be silently ignored.
  const unknown = Object.keys(token ?? {}).find((key) => !tokenKeys.includes(key));
  if (unknown !== undefined) {
    return `${name}: unknown key "${unknown}"; expected one of ${tokenKeys.join(", ")}`;
  }
  if (!Array.isArray(groups) || groups.some((group) => typeof group !== "string")) {
    return `${name}: groups must be a list of names`;
  }
  const expiry = expiryOf(expires);
  if (expiry.ms !== undefined) return undefined;
  const found = JSON.stringify(expires) + (expiry.fault === undefined ? "" : `: ${expiry.fault}`);
  return `${name}: expires must be a time such as 2030-01-31T12:00:00Z; found ${found}`;
}

/** Reads an expiry. It must begin with its year, so the present time plays no part. */
function expiryOf(expires: unknown): ReturnType<typeof readTime> {
  const isDated = typeof expires === "string" && /^\d{4}-\d\d-\d\d(?:$|[T ])/.test(expires);
  return isDated ? readTime(expires, { nowMs: 0 }) : {};
}

/** Whether a string has the format of a static token. */
export function isSecretToken(text: string): boolean {
  return form.test(text);
}

/**
 * Verifies a static token and returns its identities.
 * @throws {Error} if the token is unknown, does not match or has expired.
 */
export function identitiesOfSecret(
  text: string,
  { tokens }: SecretTokens,
  nowMs: number,
): readonly string[] {
  const [, name = "", secret = ""] = form.exec(text) ?? [];
  const kept = tokens.find((token) => token.name === name);
  if (kept === undefined) throw new Error(`the bearer token "${name}" is unknown or revoked`);
  const hash = Buffer.from(kept.hash, "base64");
  const given = hashOf(secret, Buffer.from(kept.salt, "base64"));
  if (hash.byteLength !== given.byteLength || !timingSafeEqual(hash, given)) {
    throw new Error(`the secret does not match the bearer token "${name}"`);
  }
  if ((expiryOf(kept.expires).ms ?? 0) <= nowMs) {
    throw new Error(
      `it expired on ${kept.expires}; create a new one with \`meridian token create\``,
    );
  }
  return [`user:${name}`, ...kept.groups.map((group) => `group:${group}`)];
}

/** Hashes a secret. The secret has 256 random bits, so a slow hash would add no protection. */
function hashOf(secret: string, salt: Buffer): Buffer {
  return createHash("sha256").update(salt).update(secret).digest();
}
