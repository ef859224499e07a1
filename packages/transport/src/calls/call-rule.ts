/**
 * What a call does, what proves its answer, and whether it may be sent again. Each protocol has one
 * table with such a row for every method, and no other code decides these by a method's name.
 */
export interface CallRule {
  /**
   * What the call may change.
   *
   * - "none": nothing, so a failed call is safe to forget.
   * - "entry": one log entry, which is applied completely or not at all.
   * - "steps": several entries, or state outside the log. A failed call may be partly done.
   */
  readonly effect: "none" | "entry" | "steps";
  /**
   * What the node must have before it answers. Without it, the node refuses the call.
   *
   * - "none": nothing. The node reports what it knows.
   * - "position": it has applied every entry that the caller has seen.
   * - "read-index": it has applied a commit index that a quorum confirmed after the call arrived.
   * - "leader": the leader's word, such as the commit of the call's entry.
   */
  readonly proof: "none" | "position" | "read-index" | "leader";
  /**
   * Whether a request that may have arrived can be sent again. A request that is known never to
   * have been sent can always be.
   *
   * - "freely": a second copy does no harm.
   * - "once-proved": only with a ticket or a sequence number, which lets at most one copy apply.
   * - "never": the caller gets an error that leaves the outcome open.
   */
  readonly resend: "freely" | "once-proved" | "never";
}
