/** Checks the tokens that callers present instead of, or in addition to, a certificate. */
export interface TokenVerifier {
  /**
   * Verifies a token and returns its identities as `scheme:id`, such as `user:ann` or `group:ops`.
   * `role:admin` means that the owner may change the fleet. This is called again every few seconds
   * while the owner has open streams, so cache the results. Work on other threads, such as the
   * check of a signature, must go through `inTurn`.
   * @throws {UndecidedToken} if the token may be valid, but cannot be checked now.
   * @throws {Error} with the reason why the token is invalid or has expired.
   */
  verify(
    token: string,
    inTurn?: <T>(check: () => Promise<T>) => Promise<T>,
  ): Promise<readonly string[]>;
}

/** Says that a token cannot be checked now, so its caller should try again and not give up. */
export class UndecidedToken extends Error {
  override readonly name = "UndecidedToken";
}
