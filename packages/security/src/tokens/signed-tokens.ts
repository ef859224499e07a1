import { existsSync, renameSync, rmSync } from "node:fs";
import { UndecidedToken } from "@meridian/transport";
import type { CryptoKey, JWTPayload, JWTVerifyOptions, JWTVerifyResult } from "jose";
import { type IssuerKeys, openIssuerKeys } from "./issuer-keys.ts";

/** A trusted JWT issuer, such as a company's identity provider. */
export interface TrustedIssuer {
  /** The `iss` claim of the issuer's tokens. */
  readonly issuer: string;
  /** URL or file path of the issuer's public keys, as a JSON Web Key Set. */
  readonly jwks: string;
  /** The `aud` claim of tokens intended for this platform. If it is a list, any entry may match. */
  readonly audience: string | readonly string[];
  /** The claim that lists the subject's groups, `groups` by default. Dots select nested fields. */
  readonly groupsClaim?: string | undefined;
  /** Precedes the names of its users and groups, with a colon. Defaults to `none`. */
  readonly prefix?: string | undefined;
}

/** The identities and expiry of a verified token. */
export interface SignedProof {
  readonly identities: readonly string[];
  readonly untilMs: number;
}

/**
 * Accepted algorithms. All are asymmetric, so that an issuer's public key cannot be used to forge
 * tokens.
 */
const algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"].concat(
  ["ES256", "ES384", "ES512"],
  ["EdDSA", "Ed25519"],
);
/** The values of `typ` for a bearer token. Others name another purpose: RFC 8725, 3.11. */
const bearerTypes = /^(?:application\/)?(?:jwt|at\+jwt|jose)$/i;
/** The event of a logout token, which need not have a type. */
const logoutEvent = "http://schemas.openid.net/event/backchannel-logout";
/** Tolerated clock skew between an issuer and this node. */
const clockToleranceSeconds = 30;

type OpenIssuer = TrustedIssuer & { readonly keys: IssuerKeys };

/** Verifies tokens signed by trusted issuers. An issuer may have several entries. */
export class SignedTokens {
  readonly #issuers: readonly OpenIssuer[];

  private constructor(issuers: readonly OpenIssuer[]) {
    this.#issuers = issuers;
  }

  /** Loads the keys of all issuers. `cacheOf` returns the cache file for a named key set. */
  static async open(
    issuers: readonly TrustedIssuer[],
    cacheOf: (name: string) => string | undefined,
    onFault: (error: Error) => void,
  ): Promise<SignedTokens> {
    const keySets = new Map<string, Promise<IssuerKeys>>();
    const opening = issuers.map(async (each) => {
      const { issuer, jwks } = each;
      const name = `${issuer} ${jwks}`;
      const cache = cacheOf(name);
      const former = cacheOf(issuer);
      // Earlier releases name the file of an issuer's only key set by the issuer.
      if (cache !== undefined && former !== undefined && existsSync(former)) {
        const hasOthers = issuers.some((other) => other.issuer === issuer && other.jwks !== jwks);
        if (hasOthers) rmSync(former);
        else renameSync(former, cache);
      }
      const keys = keySets.get(name) ?? openIssuerKeys({ jwks, cache, onFault });
      keySets.set(name, keys);
      return { ...each, keys: await keys };
    });
    return new SignedTokens(await Promise.all(opening));
  }

  /**
   * Verifies a JWT. The first issuer entry that accepts the token determines its groups.
   * @throws {UndecidedToken} if its key is unknown, and its issuer cannot be asked now.
   * @throws {Error} with the reason if the token is invalid.
   */
  async prove(token: string, nowMs: number): Promise<SignedProof> {
    const { decodeJwt } = await import("jose");
    let claimed: JWTPayload;
    try {
      claimed = decodeJwt(token);
    } catch {
      throw new Error(
        "it is neither a signed token (JWT) nor a token from `meridian token create`",
      );
    }
    const entries = this.#issuers.filter(({ issuer }) => issuer === claimed.iss);
    if (entries.length === 0) {
      throw new Error(`this node does not trust its issuer ${JSON.stringify(claimed.iss ?? "")}`);
    }
    const addressees = [claimed.aud].flat();
    let refusal: Error | undefined;
    for (const entry of entries) {
      if (!audiencesOf(entry).some((audience) => addressees.includes(audience))) continue;
      const result = await verified(token, entry, nowMs).catch((error: Error) => {
        if (error instanceof UndecidedToken) refusal = error;
        refusal ??= new Error(reasonOf(error, entry), { cause: error });
      });
      if (result === undefined) continue;
      checkBearer(result);
      const untilMs = ((result.payload.exp ?? 0) + clockToleranceSeconds) * 1_000;
      return { identities: identitiesOf(result.payload, entry), untilMs };
    }
    throw refusal ?? new Error(wrongAudience(claimed, entries));
  }

  close(): void {
    for (const keys of new Set(this.#issuers.map((each) => each.keys))) keys.close();
  }
}

function audiencesOf({ audience }: TrustedIssuer): string[] {
  return [audience].flat();
}

/** Checks signature and claims. A token without a key ID may be signed by any published key. */
async function verified(token: string, entry: OpenIssuer, nowMs: number): Promise<JWTVerifyResult> {
  const { errors, jwtVerify } = await import("jose");
  const options: JWTVerifyOptions = {
    issuer: entry.issuer,
    audience: audiencesOf(entry),
    algorithms,
    currentDate: new Date(nowMs),
    clockTolerance: clockToleranceSeconds,
    requiredClaims: ["exp"],
  };
  let candidates: AsyncIterable<CryptoKey>;
  try {
    return await jwtVerify(token, entry.keys.find, options);
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    candidates = error;
  }
  for await (const key of candidates) {
    try {
      return await jwtVerify(token, key, options);
    } catch (error) {
      if (!(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
    }
  }
  throw new errors.JWSSignatureVerificationFailed();
}

/** Refuses a signed token that names no subject, or that its issuer did not mean for a bearer. */
function checkBearer({ payload, protectedHeader: { typ = "JWT" } }: JWTVerifyResult): void {
  if (typeof payload.sub !== "string" || payload.sub === "") {
    throw new Error("its sub claim is missing or invalid");
  }
  if (!bearerTypes.test(typ)) {
    throw new Error(`its type is ${JSON.stringify(typ)}, not JWT, at+jwt or JOSE`);
  }
  if (memberOf(payload["events"], logoutEvent) !== undefined) {
    throw new Error("it announces a logout");
  }
  if (payload["cnf"] !== undefined) {
    throw new Error("it is bound to a key (cnf), whose possession this node cannot check");
  }
}

function identitiesOf(
  payload: JWTPayload,
  { groupsClaim = "groups", prefix = "none" }: TrustedIssuer,
): readonly string[] {
  // Try the full name first, because claims named by a URL contain dots.
  const groups = memberOf(payload, groupsClaim) ?? groupsClaim.split(".").reduce(memberOf, payload);
  const names = [groups].flat().filter((name) => typeof name === "string");
  const head = prefix === "none" ? "" : `${prefix}:`;
  return [`user:${head}${payload.sub ?? ""}`, ...names.map((name) => `group:${head}${name}`)];
}

function memberOf(value: unknown, name: string): unknown {
  const isThere = typeof value === "object" && value !== null && Object.hasOwn(value, name);
  return isThere ? (value as Record<string, unknown>)[name] : undefined;
}

function wrongAudience({ aud }: JWTPayload, entries: readonly TrustedIssuer[]): string {
  const accepted = [...new Set(entries.flatMap(audiencesOf))].map((name) => `"${name}"`);
  const found =
    aud === undefined ? "it has no aud claim, so it is" : `it is for ${JSON.stringify(aud)},`;
  return `${found} not for ${accepted.join(" or ")}`;
}

/** Converts a jose error to a message that names the cause. */
function reasonOf(
  {
    code,
    message,
    payload,
    claim,
  }: Error & { code?: string; payload?: JWTPayload; claim?: string },
  { issuer, jwks }: TrustedIssuer,
): string {
  switch (code ?? "") {
    case "ERR_JWT_EXPIRED":
      return `it expired at ${new Date((payload?.exp ?? 0) * 1_000).toISOString()}`;
    case "ERR_JWT_CLAIM_VALIDATION_FAILED":
      return `its ${claim} claim is missing or invalid`;
    case "ERR_JWS_SIGNATURE_VERIFICATION_FAILED":
      return `it is not signed by ${issuer}`;
    case "ERR_JWKS_NO_MATCHING_KEY":
      return `${issuer} has no such key (${jwks})`;
    case "ERR_JOSE_ALG_NOT_ALLOWED":
      return "it does not use a public-key algorithm";
    default:
      return `it cannot be verified: ${message}`;
  }
}
