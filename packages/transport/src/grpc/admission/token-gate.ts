import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { Metadata } from "@grpc/grpc-js";
import { grpcStatusOf, MeridianError } from "@meridian/wire";
import { type TokenVerifier, UndecidedToken } from "../../identity/token-verifier.ts";
import { chargeOf, overloadOf } from "../charges/call-charge.ts";
import { dismissCall, serverInternals } from "../internals.ts";

/** Interval at which the tokens of open streams are checked for expiry and revocation. */
const checkMs = 2_000;
/** A check that takes longer is waiting for its issuer's keys, and must not hold up logins. */
const turnMsMax = 20;

/** The identities authenticated by each call's token. */
const proved = new WeakMap<object, readonly string[]>();

/** The identities authenticated by a call's token; empty if it has no token. */
export function identitiesOfToken(call: object): readonly string[] {
  return proved.get(call) ?? [];
}

/** The part of a grpc-js call that token checks need. */
export interface TokenCall {
  readonly metadata: Metadata;
}

/**
 * Verifies the tokens of calls, and ends streams whose token no longer yields the same identities.
 */
export class TokenGate {
  readonly #verifier: TokenVerifier;
  readonly #streams = new Map<string, Set<object>>();
  #timer: NodeJS.Timeout | undefined;

  constructor(verifier: TokenVerifier) {
    this.#verifier = verifier;
  }

  /** The token in the metadata of a call, or undefined if there is none. */
  tokenOf({ metadata }: TokenCall): string | undefined {
    const [value] = metadata.get("authorization");
    return value === undefined ? undefined : String(value).replace(/^bearer +/i, "");
  }

  /**
   * Verifies a call's token and returns its identities.
   * @throws {MeridianError} UNAUTHENTICATED with the reason, if the token is invalid.
   * @throws {MeridianError} REGION_UNAVAILABLE if the token cannot be checked now.
   * @throws {MeridianError} OVERLOADED if the caller has too many checks waiting.
   */
  async prove(call: object, token: string, isStream: boolean): Promise<readonly string[]> {
    let identities: readonly string[];
    try {
      identities = await this.#verifier.verify(token, (check) => inTurn(call, check));
    } catch (error) {
      if (error instanceof MeridianError && error.code === "OVERLOADED") throw error;
      const { message: cause } = error as Error;
      if (error instanceof UndecidedToken) {
        const message = `the caller's bearer token cannot be checked yet: ${cause}; try again`;
        throw new MeridianError("REGION_UNAVAILABLE", message);
      }
      const message = `the caller's bearer token was rejected: ${cause}; present a valid token`;
      throw new MeridianError("UNAUTHENTICATED", message);
    }
    proved.set(call, identities);
    if (isStream) this.#watch(call, token);
    return identities;
  }

  #watch(call: object, token: string): void {
    if (serverInternals(call).stream.destroyed) return;
    const streams = this.#streams.get(token) ?? new Set();
    this.#streams.set(token, streams.add(call));
    serverInternals(call).stream.once("close", () => {
      streams.delete(call);
      if (streams.size === 0 && this.#streams.get(token) === streams) this.#streams.delete(token);
    });
    this.#timer ??= setInterval(() => this.#check(), checkMs).unref();
  }

  #check(): void {
    if (this.#streams.size === 0) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
    for (const [token, streams] of this.#streams) {
      const reset = (identities?: readonly string[]): void => {
        for (const call of streams) {
          if (isDeepStrictEqual(identities, proved.get(call))) continue;
          streams.delete(call);
          dismiss(call);
        }
      };
      this.#verifier.verify(token).then(reset, () => reset());
    }
  }
}

/** Ends a stream with a status after which clients call again, with their current token. */
function dismiss(call: object): void {
  const details = "the caller's bearer token has expired or changed; call again with a current one";
  dismissCall(call, { code: grpcStatusOf("REGION_UNAVAILABLE"), details, metadata: null });
}

/** Checks a signature in the turn of a call's caller, unless the call ends first. */
async function inTurn<T>(call: object, check: () => Promise<T>): Promise<T> {
  const charge = chargeOf(call);
  if (charge === undefined) return await check();
  const gone = new AbortController();
  if (charge.isOver) gone.abort();
  serverInternals(call).stream.once("close", () => gone.abort());
  const begun = await charge.flow.hash(gone.signal, async () => {
    const result = check();
    await Promise.race([result.catch(() => undefined), sleep(turnMsMax, 0, { ref: false })]);
    return { result };
  });
  if (begun === undefined) throw overloadOf(charge.flow.hold("logins"));
  return await begun.result;
}
