import { constants } from "node:http2";
import { isDeepStrictEqual } from "node:util";
import type { Metadata } from "@grpc/grpc-js";
import { grpcStatusOf, MeridianError } from "@meridian/wire";
import type { TokenVerifier } from "../../identity/token-verifier.ts";
import { removeReader, resetCall, serverInternals } from "../internals.ts";

/** Interval at which the tokens of open streams are checked for expiry and revocation. */
const checkMs = 2_000;
/** Time in which a client can take the status of a dismissed stream. */
const lingerMs = 1_000;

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
   */
  async prove(call: object, token: string, isStream: boolean): Promise<readonly string[]> {
    let identities: readonly string[];
    try {
      identities = await this.#verifier.verify(token);
    } catch (error) {
      const { message: cause } = error as Error;
      const message = `the caller's token was rejected: ${cause}; present a valid token`;
      throw new MeridianError("UNAUTHENTICATED", message);
    }
    proved.set(call, identities);
    if (isStream) this.#watch(call, token);
    return identities;
  }

  #watch(call: object, token: string): void {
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

/**
 * Ends a stream with a status after which clients call again, with their current token. Nothing
 * more is read from it, and it is reset if the client does not take the status.
 */
function dismiss(call: object): void {
  const internals = serverInternals(call);
  const details = "the caller's token has expired or changed; call again with a current one";
  removeReader(internals.stream);
  internals.sendStatus({ code: grpcStatusOf("REGION_UNAVAILABLE"), details, metadata: null });
  setTimeout(() => resetCall(call, constants.NGHTTP2_CANCEL), lingerMs).unref();
}
