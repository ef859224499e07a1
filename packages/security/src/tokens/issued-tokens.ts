import { createHmac, timingSafeEqual } from "node:crypto";
import { readTextFile } from "../text-file.ts";

/** The stored form of a bearer token that the platform has issued. */
export interface IssuedToken {
  readonly name: string;
  /** Groups that the token's owner belongs to. */
  readonly groups: readonly string[];
  /** Milliseconds since 1970, like `expiresMs`. */
  readonly createdMs: number;
  readonly expiresMs: number;
  /**
   * HMAC of the other fields and the token's secret under the issuing key, in hexadecimal. Without
   * the key, write access to the table is not enough to make a token or to widen one.
   */
  readonly proof: string;
}

/** The properties of an issued token. */
type Claims = Omit<IssuedToken, "proof">;

const secretBytes = 32;
const keyLengthMin = 32;
const form = /^mri_(.+)_([0-9a-f]{64})$/;

/** Whether a string has the format of an issued token. */
export function isIssuedToken(text: string): boolean {
  return form.test(text);
}

/** The secret with which nodes issue bearer tokens and verify them. */
export class IssuingKey {
  readonly #key: string;

  /** @throws {Error} naming the file, if it is unreadable or too short. */
  constructor(file: string) {
    this.#key = readTextFile(file).trim();
    if (this.#key.length >= keyLengthMin) return;
    const remedy = "create it with `openssl rand -hex 32`";
    throw new Error(`the issuing key in ${file} needs ${keyLengthMin} characters: ${remedy}`);
  }

  /** Generates a token. Returns its text, which cannot be recovered later, and its stored form. */
  issue(
    claims: Claims,
    randomBytes: (length: number) => Uint8Array,
  ): { readonly text: string; readonly kept: IssuedToken } {
    const secret = Buffer.from(randomBytes(secretBytes)).toString("hex");
    const proof = this.#proofOf(claims, secret).toString("hex");
    return { text: `mri_${claims.name}_${secret}`, kept: { ...claims, proof } };
  }

  /**
   * Verifies a token against the table of issued tokens, and returns its identities.
   * @throws {Error} if the token is unknown, does not match or has expired.
   */
  identitiesOf(text: string, table: readonly IssuedToken[], nowMs: number): readonly string[] {
    const [, name = "", secret = ""] = form.exec(text) ?? [];
    const kept = table.find((token) => token.name === name);
    if (kept === undefined) throw new Error(`the bearer token "${name}" is unknown or revoked`);
    if (!timingSafeEqual(Buffer.from(kept.proof, "hex"), this.#proofOf(kept, secret))) {
      throw new Error(`the secret or this node's issuing key does not match the token "${name}"`);
    }
    if (kept.expiresMs <= nowMs) {
      throw new Error(`it expired on ${new Date(kept.expiresMs).toISOString()}`);
    }
    return [`user:${name}`, ...kept.groups.map((group) => `group:${group}`)];
  }

  #proofOf({ name, groups, createdMs, expiresMs }: Claims, secret: string): Buffer {
    const signed = JSON.stringify([name, groups, createdMs, expiresMs, secret]);
    return createHmac("sha256", this.#key).update(signed).digest();
  }
}

/** Parses the table of issued tokens, or describes what is wrong with it. */
export function parseIssuedTokens(data: Uint8Array): readonly IssuedToken[] | string {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder().decode(data));
  } catch {
    return "it is not JSON";
  }
  return Array.isArray(value) && value.every(isStored) ? value : "it is not a list of tokens";
}

function isStored(token: Partial<Record<keyof IssuedToken, unknown>> | null): token is IssuedToken {
  const { name, groups, createdMs, expiresMs, proof } = token ?? {};
  const isName = (it: unknown): boolean => typeof it === "string";
  const isTime = (it: unknown): boolean => Number.isSafeInteger(it) && Number(it) >= 0;
  const hasNames = isName(name) && Array.isArray(groups) && groups.every(isName);
  const hasProof = typeof proof === "string" && /^[0-9a-f]{64}$/.test(proof);
  return hasNames && hasProof && isTime(createdMs) && isTime(expiresMs);
}
