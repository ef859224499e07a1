import { createHash } from "node:crypto";
import { unwatchFile, watchFile } from "node:fs";
import { join } from "node:path";
import type { TokenVerifier } from "@meridian/transport";
import { isIssuedToken, type IssuedToken, IssuingKey } from "./issued-tokens.ts";
import {
  faultOfSecretToken,
  identitiesOfSecret,
  isSecretToken,
  type SecretTokens,
} from "./secret-tokens.ts";
import { SignedTokens, type TrustedIssuer } from "./signed-tokens.ts";
import { readTextFile } from "../text-file.ts";

/** Settings that determine which tokens a node accepts. */
export interface TokenSettings {
  readonly issuers: readonly TrustedIssuer[];
  /** File of static tokens that `meridian token create` writes. */
  readonly secrets?: string | undefined;
  /** File of the key with which the platform issues tokens. Without it, none is accepted. */
  readonly issuingKey?: string | undefined;
  /** Identities that may administer the fleet, such as `group:ops`. */
  readonly admins: readonly string[];
}

/** Dependencies of `TokenBook`. */
export interface TokenSurroundings {
  /** Directory that caches issuer keys. If undefined, the keys must be fetched at every start. */
  readonly data?: string | undefined;
  readonly wallMs: () => number;
  readonly onFault: (error: Error) => void;
}

const pollMs = 2_000;
/** How long a verified token is cached, unless it expires sooner. */
const rememberedMs = 60_000;
const rememberedMax = 10_000;

/** Verifies callers' tokens: static ones, the platform's own, and those of trusted issuers. */
export class TokenBook implements TokenVerifier {
  /** Undefined if the node neither issues tokens nor accepts issued ones. */
  readonly issuingKey: IssuingKey | undefined;
  /** Returns the node's copy of the table of issued tokens. The owner sets it once it has one. */
  issued: () => readonly IssuedToken[] = () => [];
  readonly #admins: ReadonlySet<string>;
  readonly #secretsFile: string | undefined;
  readonly #signed: SignedTokens;
  readonly #surroundings: TokenSurroundings;
  /** Cache of verified JWTs, oldest first. */
  readonly #known = new Map<string, { readonly identities: readonly string[]; untilMs: number }>();
  readonly #reload = (): void => this.#read();
  #secrets: SecretTokens = { tokens: [] };

  private constructor(
    { admins, secrets }: TokenSettings,
    issuingKey: IssuingKey | undefined,
    signed: SignedTokens,
    surroundings: TokenSurroundings,
  ) {
    this.issuingKey = issuingKey;
    this.#admins = new Set(admins);
    this.#secretsFile = secrets;
    this.#signed = signed;
    this.#surroundings = surroundings;
  }

  /**
   * Loads the static tokens and issuer keys.
   * @throws {Error} naming the file, if one cannot be read.
   */
  static async open(settings: TokenSettings, surroundings: TokenSurroundings): Promise<TokenBook> {
    const { secrets, issuers, issuingKey } = settings;
    const { data, onFault } = surroundings;
    const cacheOf = (keySet: string): string | undefined => {
      const name = createHash("sha256").update(keySet).digest("hex").slice(0, 16);
      return data === undefined ? undefined : join(data, `issuer-${name}.json`);
    };
    const first = secrets === undefined ? undefined : readSecretTokens(secrets);
    const key = issuingKey === undefined ? undefined : new IssuingKey(issuingKey);
    const signed = await SignedTokens.open(issuers, cacheOf, onFault);
    const book = new TokenBook(settings, key, signed, surroundings);
    if (secrets === undefined || first === undefined) return book;
    book.#secrets = first;
    watchFile(secrets, { interval: pollMs, persistent: false }, book.#reload);
    return book;
  }

  async verify(
    token: string,
    inTurn?: Parameters<TokenVerifier["verify"]>[1],
  ): Promise<readonly string[]> {
    const nowMs = this.#surroundings.wallMs();
    if (isSecretToken(token)) {
      return this.#withRole(identitiesOfSecret(token, this.#secrets, nowMs));
    }
    if (isIssuedToken(token)) {
      if (this.issuingKey === undefined) throw new Error("this node has no `tokens.issuingKey`");
      return this.#withRole(this.issuingKey.identitiesOf(token, this.issued(), nowMs));
    }
    const known = this.#known.get(token);
    if (known !== undefined && nowMs < known.untilMs) return known.identities;
    // Another call may have proved the token by the time that the turn comes.
    if (inTurn !== undefined) return await inTurn(() => this.verify(token));
    this.#known.delete(token);
    const { identities, untilMs } = await this.#signed.prove(token, nowMs);
    const all = this.#withRole(identities);
    this.#known.set(token, { identities: all, untilMs: Math.min(untilMs, nowMs + rememberedMs) });
    const [oldest = ""] = this.#known.keys();
    if (this.#known.size > rememberedMax) this.#known.delete(oldest);
    return all;
  }

  close(): void {
    this.#signed.close();
    if (this.#secretsFile !== undefined) unwatchFile(this.#secretsFile, this.#reload);
  }

  #withRole(identities: readonly string[]): readonly string[] {
    const isAdmin = identities.some((identity) => this.#admins.has(identity));
    return isAdmin ? [...identities, "role:admin"] : identities;
  }

  #read(): void {
    try {
      this.#secrets = readSecretTokens(this.#secretsFile ?? "");
    } catch (error) {
      this.#surroundings.onFault(error as Error);
    }
  }
}

/**
 * Reads a file of static tokens.
 * @throws {Error} naming the file, if it is unreadable or is not a token file.
 */
export function readSecretTokens(path: string): SecretTokens {
  try {
    const value = JSON.parse(readTextFile(path)) as Partial<SecretTokens> | null;
    if (Array.isArray(value?.tokens)) {
      const unknown = Object.keys(value).find((key) => key !== "tokens");
      if (unknown !== undefined) throw new Error(`unknown key "${unknown}"; expected tokens`);
      for (const [index, token] of value.tokens.entries()) {
        const fault = faultOfSecretToken(token);
        if (fault !== undefined) throw new Error(`token ${index + 1}: ${fault}`);
      }
      return { tokens: value.tokens };
    }
  } catch (error) {
    throw new Error(`cannot read the bearer tokens in ${path}: ${(error as Error).message}`, {
      cause: error,
    });
  }
  throw new Error(`${path} is not a token file from \`meridian token create\``);
}
