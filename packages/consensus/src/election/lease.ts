/**
 * A leader lease, which lets the leader serve reads without a heartbeat round. After responding to
 * a heartbeat, a voter does not vote for another member for its own `leaseTicks`, and its response
 * says how long the leader may rely on that. While the promises of a quorum last, measured from
 * when the heartbeats were sent, no other leader can commit anything. Raft thesis, section 6.4.1.
 */
export interface Lease {
  /** How long a leader may rely on this member's promise. */
  readonly ms: number;
  /**
   * Tick at which this member last responded to a heartbeat. The promise still holds after a
   * message from a later term clears the known leader. It must also hold across restarts, so a
   * restart counts as a heartbeat.
   */
  promisedTick: number;
}

/** Creates a lease of the given duration. Returns undefined if leases are disabled. */
export function leaseOf(ms: number | undefined): Lease | undefined {
  return ms === undefined ? undefined : { ms, promisedTick: 0 };
}
