/** Options common to all operations. */
export interface OperationOptions {
  /**
   * Deadline for the operation. The default is 10 s per request, or 15 s in strict zones, extended
   * by up to a minute for writes while large writes are being transferred over a slow link. Zone
   * changes, moves and fenced znodes apply an explicit deadline per request as well.
   */
  readonly deadlineMs?: number | undefined;
  /** Cancels the operation when aborted. A write that was already sent then fails with UNKNOWN. */
  readonly signal?: AbortSignal | undefined;
}
