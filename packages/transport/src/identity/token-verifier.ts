/** Checks the tokens that callers present instead of, or in addition to, a certificate. */
export interface TokenVerifier {
  /**
   * Verifies a token and returns its identities as `scheme:id`, such as `user:ann` or `group:ops`.
   * `role:admin` means that the owner may change the fleet. This is called again every few seconds
   * while the owner has open streams, so cache the results. Work on other threads, such as the
   * check of a signature, must go through `inTurn`.
   * @throws {Error} with the reason why the token is invalid or has expired.
   */
  verify(
    token: string,
    inTurn?: <T>(check: () => Promise<T>) => Promise<T>,
  ): Promise<readonly string[]>;
}
