import { randomBytes, scrypt, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";
import { BcryptThread, isBcrypt } from "./bcrypt.ts";

const derive = promisify<string, Buffer, number, Buffer>(scrypt);
const saltBytes = 16;
const hashBytes = 32;
/** All doors share it, as they share the threads that run scrypt. */
const bcrypt = new BcryptThread();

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
  if (isBcrypt(hashed)) return await bcrypt.matches(password, hashed);
  const known = Buffer.from(hashed, "base64");
  if (known.byteLength !== saltBytes + hashBytes) return false;
  const hash = await derive(password, known.subarray(0, saltBytes), hashBytes);
  return timingSafeEqual(hash, known.subarray(saltBytes));
}
