import type { JWTPayload } from "jose";
import { type IssuerKeys, openIssuerKeys } from "./issuer-keys.ts";

/** A trusted JWT issuer, such as a company's identity provider. */
export interface TrustedIssuer {
  /** Claim `iss` of its tokens. */
  readonly issuer: string;
  /** URL or file of its public keys, as a JSON web key set. */
  readonly jwks: string;
  /** Claim `aud` of tokens that are meant for this platform. */
  readonly audience: string;
}

/** The identities and expiry of a verified token. */
export interface SignedProof {
  readonly identities: readonly string[];
  readonly untilMs: number;
}

/** Only asymmetric algorithms, so that an issuer's public key cannot be used to forge tokens. */
const algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"].concat(
  ["ES256", "ES384", "ES512"],
  ["EdDSA", "Ed25519"],
);
/** Tolerated clock skew between an issuer and this node. */
const clockToleranceSeconds = 30;

/** Checks tokens that trusted issuers signed. */
export class SignedTokens {
  readonly #issuers: ReadonlyMap<string, TrustedIssuer & { readonly keys: IssuerKeys }>;

  private constructor(issuers: readonly (TrustedIssuer & { readonly keys: IssuerKeys })[]) {
    this.#issuers = new Map(issuers.map((each) => [each.issuer, each]));
  }

  /** Loads the keys of all issuers. `cacheOf` returns the cache file for keys from a URL. */
  static async open(
    issuers: readonly TrustedIssuer[],
    cacheOf: (issuer: string) => string | undefined,
    onFault: (error: Error) => void,
  ): Promise<SignedTokens> {
    const opening = issuers.map(async (each) => {
      const { issuer, jwks } = each;
      return { ...each, keys: await openIssuerKeys({ jwks, cache: cacheOf(issuer), onFault }) };
    });
    return new SignedTokens(await Promise.all(opening));
  }

  /**
   * Verifies a JWT.
   * @throws {Error} with the reason if the token is invalid.
   */
  async prove(token: string): Promise<SignedProof> {
    const { decodeJwt, jwtVerify } = await import("jose");
    let claimed: JWTPayload;
    try {
      claimed = decodeJwt(token);
    } catch {
      throw new Error("it is neither a signed token (JWT) nor one of `meridian token create`");
    }
    const known = this.#issuers.get(claimed.iss ?? "");
    if (known === undefined) {
      throw new Error(`this node does not trust its issuer ${JSON.stringify(claimed.iss ?? "")}`);
    }
    const { issuer, audience, keys } = known;
    try {
      const { payload } = await jwtVerify(token, keys.find, {
        issuer,
        audience,
        algorithms,
        clockTolerance: clockToleranceSeconds,
        requiredClaims: ["sub", "exp"],
      });
      const untilMs = ((payload.exp ?? 0) + clockToleranceSeconds) * 1_000;
      return { identities: identitiesOf(payload), untilMs };
    } catch (error) {
      throw new Error(reasonOf(error as Error, known), { cause: error });
    }
  }

  close(): void {
    for (const { keys } of this.#issuers.values()) keys.close();
  }
}

function identitiesOf({ sub = "", groups }: JWTPayload): readonly string[] {
  const names = Array.isArray(groups) ? groups.filter((name) => typeof name === "string") : [];
  return [`user:${sub}`, ...names.map((name) => `group:${name}`)];
}

/** Converts a jose error to a message that names the cause. */
function reasonOf(
  {
    code,
    message,
    payload,
    claim,
  }: Error & { code?: string; payload?: JWTPayload; claim?: string },
  { issuer, audience, jwks }: TrustedIssuer,
): string {
  switch (code ?? "") {
    case "ERR_JWT_EXPIRED":
      return `it expired at ${new Date((payload?.exp ?? 0) * 1_000).toISOString()}`;
    case "ERR_JWT_CLAIM_VALIDATION_FAILED":
      if (claim === "aud")
        return `it is for ${JSON.stringify(payload?.aud)}, not for "${audience}"`;
      return `its claim ${claim} is missing or wrong`;
    case "ERR_JWS_SIGNATURE_VERIFICATION_FAILED":
      return `its signature is not by ${issuer}`;
    case "ERR_JWKS_NO_MATCHING_KEY":
      return `${issuer} has no such key (${jwks})`;
    case "ERR_JOSE_ALG_NOT_ALLOWED":
      return "its algorithm is not one with public keys";
    default:
      return `it cannot be checked: ${message}`;
  }
}
