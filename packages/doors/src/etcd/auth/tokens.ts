import { createHmac } from "node:crypto";
import type { Holding } from "@meridian/transport";
import { parseJson } from "@meridian/tree";
import { isSameSecret } from "../../same-secret.ts";
import type { Caller } from "../server/call.ts";
import type { Accounts } from "./accounts.ts";

/** How long a token lasts after it was issued, or after its last use at a door. */
const lifeMs = 60 * 60_000;
/** The memory of a token whose last use a door remembers. */
const usedBytes = 160;

/** Signs a token that every door accepts, until the user's password is set again. */
export function makeToken(user: string, nowMs: number, accounts: Accounts): string {
  const claim = Buffer.from(JSON.stringify([user, nowMs + lifeMs])).toString("base64url");
  return `${claim}.${signatureOf(claim, user, accounts)}`;
}

/**
 * Verifies tokens at one door. As in etcd, each use renews a token. A call that began with a valid
 * token keeps it however long it lasts, because a client cannot replace the token of a stream.
 */
export class Tokens {
  readonly #wallMs: () => number;
  /** The time at which each used token ends, by signature, earliest first. */
  readonly #renewed = new Map<string, number>();
  readonly #admitted = new WeakSet<Caller>();
  /** Charged to the first caller that needs it. */
  #holding: Holding | undefined;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  /** The user of a caller's token, or undefined if the token is invalid or has expired. */
  userOf(caller: Caller, accounts: Accounts): string | undefined {
    const [claim = "", given = ""] = caller.token.replace(/^Bearer /, "").split(".");
    const [user, untilMs] = fieldsOf(claim);
    if (typeof user !== "string" || typeof untilMs !== "number") return undefined;
    const signature = signatureOf(claim, user, accounts);
    if (accounts.users[user] === undefined || !isSameSecret(given, signature)) return undefined;
    const nowMs = this.#wallMs();
    const endMs = Math.max(untilMs, this.#renewed.get(signature) ?? 0);
    if (endMs > nowMs) {
      // Once a second is enough, and spares a busy client the reordering.
      if (endMs <= nowMs + lifeMs - 1_000) this.#renew(signature, nowMs, caller);
      this.#admitted.add(caller);
    }
    return this.#admitted.has(caller) ? user : undefined;
  }

  /** Forgets all uses. Each token then ends when it would have without them. */
  clear(): void {
    this.#holding?.release();
    this.#holding = undefined;
    this.#renewed.clear();
  }

  /** Without memory, a token takes the place of the one that has been unused the longest. */
  #renew(signature: string, nowMs: number, { flow }: Caller): void {
    const holding = (this.#holding ??= flow.hold("sessions", () => this.clear()));
    for (const [oldest, untilMs] of this.#renewed) {
      if (untilMs > nowMs) break;
      this.#renewed.delete(oldest);
      holding.give(usedBytes, 0);
    }
    if (!this.#renewed.delete(signature) && !holding.take(usedBytes, 0)) {
      const [oldest = ""] = this.#renewed.keys();
      if (!this.#renewed.delete(oldest)) return;
    }
    this.#renewed.set(signature, nowMs + lifeMs);
  }
}

/** The fields of an unverified claim; empty if the claim is malformed. */
function fieldsOf(claim: string): readonly unknown[] {
  const fields = parseJson(Buffer.from(claim, "base64url").toString());
  return Array.isArray(fields) ? fields : [];
}

/** Signs a claim with the user's salted hash, which changes even if a password is reused. */
function signatureOf(claim: string, user: string, { secret, users }: Accounts): string {
  const signed = `${claim}.${users[user]?.password ?? ""}`;
  return createHmac("sha256", Buffer.from(secret, "base64")).update(signed).digest("base64url");
}
