import { createHmac, randomBytes } from "node:crypto";
import { isPassword } from "./password.ts";

/** How long a password that matched is remembered. */
const rememberedMs = 60_000;

/**
 * Remembers the passwords that matched a moment ago, so that a thousand copies of one program log
 * in for the price of one hash. A wrong password always costs a hash. So does each entry, which
 * bounds their number.
 */
export class KnownPasswords {
  readonly #key = randomBytes(32);
  /** When each keyed digest of a hash and its password matched, oldest first. */
  readonly #matchedAtMs = new Map<string, number>();

  /** Whether a password matches a hash. */
  async matches(password: string, hashed: string, nowMs: number): Promise<boolean> {
    for (const [digest, atMs] of this.#matchedAtMs) {
      if (Math.abs(nowMs - atMs) < rememberedMs) break;
      this.#matchedAtMs.delete(digest);
    }
    const digest = createHmac("sha256", this.#key).update(`${hashed}\n${password}`).digest("hex");
    if (this.#matchedAtMs.has(digest)) return true;
    const isMatch = await isPassword(password, hashed);
    if (isMatch) this.#matchedAtMs.set(digest, nowMs);
    return isMatch;
  }
}
