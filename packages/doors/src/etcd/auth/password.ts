import { createHmac, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import type { Accounts } from "./accounts.ts";

const derive = promisify<string, Buffer, number, Buffer>(scrypt);
const [saltBytes, hashBytes] = [16, 32];

/** Hashes a password, and returns the salt and hash in base64. */
export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(saltBytes);
  return Buffer.concat([salt, await derive(password, salt, hashBytes)]).toString("base64");
}

/** Returns a random hash, which no password matches. */
export function unmatchableHash(): string {
  return randomBytes(saltBytes + hashBytes).toString("base64");
}

/** Whether a password matches a hash. */
export async function isPassword(password: string, hashed: string): Promise<boolean> {
  const known = Buffer.from(hashed, "base64");
  if (known.byteLength !== saltBytes + hashBytes) return false;
  const hash = await derive(password, known.subarray(0, saltBytes), hashBytes);
  return timingSafeEqual(hash, known.subarray(saltBytes));
}

/**
 * Signs a token that any node accepts until `untilMs`, or until the user's password is set again.
 */
export function makeToken(user: string, untilMs: number, accounts: Accounts): string {
  const claim = Buffer.from(JSON.stringify([user, untilMs])).toString("base64url");
  return `${claim}.${signatureOf(claim, user, accounts)}`;
}

/**
 * The user that a token was issued to, or undefined if the token is expired or its signature is
 * invalid.
 */
export function userOfToken(token: string, nowMs: number, accounts: Accounts): string | undefined {
  const [claim = "", signature = ""] = token.split(".");
  const [user, untilMs] = fieldsOf(claim);
  if (typeof user !== "string" || typeof untilMs !== "number") return undefined;
  const [given, right] = [Buffer.from(signature), Buffer.from(signatureOf(claim, user, accounts))];
  if (given.byteLength !== right.byteLength || !timingSafeEqual(given, right)) return undefined;
  return untilMs > nowMs ? user : undefined;
}

/** The fields of an unverified claim; empty if the claim is malformed. */
function fieldsOf(claim: string): readonly unknown[] {
  try {
    const fields: unknown = JSON.parse(Buffer.from(claim, "base64url").toString());
    return Array.isArray(fields) ? fields : [];
  } catch {
    return [];
  }
}

/** Signs a claim with the user's salted hash, which changes even if a password is reused. */
function signatureOf(claim: string, user: string, { secret, users }: Accounts): string {
  const signed = `${claim}.${users[user]?.password ?? ""}`;
  return createHmac("sha256", Buffer.from(secret, "base64")).update(signed).digest("base64url");
}
