import { createHmac, randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";

const derive = promisify<string, Buffer, number, Buffer>(scrypt);
const [saltBytes, hashBytes] = [16, 32];

/** Salt and hash of a password, in base64. */
export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(saltBytes);
  return Buffer.concat([salt, await derive(password, salt, hashBytes)]).toString("base64");
}

/** Whether a password is the one that was hashed. */
export async function isPassword(password: string, hashed: string): Promise<boolean> {
  const known = Buffer.from(hashed, "base64");
  if (known.byteLength !== saltBytes + hashBytes) return false;
  const hash = await derive(password, known.subarray(0, saltBytes), hashBytes);
  return timingSafeEqual(hash, known.subarray(saltBytes));
}

/** Signs a token for `user`, valid until `untilMs`. Any node with the secret can verify it. */
export function makeToken(user: string, untilMs: number, secret: string): string {
  const claim = Buffer.from(JSON.stringify([user, untilMs])).toString("base64url");
  return `${claim}.${signatureOf(claim, secret)}`;
}

/** The user of a token, or undefined if its signature is invalid or it has expired. */
export function userOfToken(token: string, nowMs: number, secret: string): string | undefined {
  const [claim = "", signature = ""] = token.split(".");
  const [given, right] = [Buffer.from(signature), Buffer.from(signatureOf(claim, secret))];
  if (given.byteLength !== right.byteLength || !timingSafeEqual(given, right)) return undefined;
  const [user, untilMs] = JSON.parse(Buffer.from(claim, "base64url").toString()) as [
    string,
    number,
  ];
  return untilMs > nowMs ? user : undefined;
}

function signatureOf(claim: string, secret: string): string {
  return createHmac("sha256", Buffer.from(secret, "base64")).update(claim).digest("base64url");
}
