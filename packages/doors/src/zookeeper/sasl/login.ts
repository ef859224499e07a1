import { randomBytes } from "node:crypto";
import { challengeOf, type Verdict, verify } from "./digest-md5.ts";

/** The users of a door. */
export interface ZookeeperAccounts {
  /**
   * Returns a SASL user's password, or undefined for an unknown user. If omitted, SASL is disabled.
   */
  readonly passwordOf?: ((user: string) => string | undefined) | undefined;
  /** The SASL superuser. By default, there is none. */
  readonly superUser?: string | undefined;
  /** The digest superuser, as `USER:HASH`. By default, there is none. */
  readonly superDigest?: string | undefined;
  /** Whether the door is in a node's file, so that a client without a role counts as a tenant. */
  readonly isConfigured?: boolean | undefined;
}

/** The response to a client's SASL token. */
export type LoginStep = Verdict | { readonly kind: "open"; readonly token: Uint8Array | undefined };

/** The first byte of an initial GSSAPI token, per RFC 2743, 3.1. */
const gssapiTag = 0x60;

/** The SASL login of one connection. A client that reconnects logs in again. */
export class SaslLogin {
  readonly #accounts: ZookeeperAccounts;
  #state:
    | { readonly kind: "new" | "over" }
    | { readonly kind: "challenged"; readonly nonce: string } = { kind: "new" };

  constructor(accounts: ZookeeperAccounts) {
    this.#accounts = accounts;
  }

  /** Processes the client's next token. ZooKeeper's protocol does not name the mechanism. */
  take(token: Uint8Array): LoginStep {
    const state = this.#state;
    const { passwordOf } = this.#accounts;
    this.#state = { kind: "over" };
    if (state.kind === "new" && token[0] === gssapiTag) {
      const remedy = "use DIGEST-MD5, or a certificate with the ACL scheme x509";
      return { kind: "refused", reason: `Kerberos (GSSAPI) is not supported: ${remedy}` };
    }
    // This is how ZooKeeper responds when it has no login configuration.
    if (passwordOf === undefined) return { kind: "open", token: undefined };
    if (state.kind === "challenged") return verify(token, state.nonce, passwordOf);
    if (state.kind === "over")
      return { kind: "refused", reason: "the connection is already authenticated" };
    if (token.byteLength > 0) return { kind: "refused", reason: "the mechanism is not DIGEST-MD5" };
    const nonce = randomBytes(30).toString("base64");
    this.#state = { kind: "challenged", nonce };
    return { kind: "open", token: challengeOf(nonce) };
  }
}
