/** A cluster's refusal with MOVED. The call had no effect there. */
export interface MoveRefusal {
  /** The owner by that cluster's zone table, or "" if it names none. */
  readonly hint: string;
  /** Above 0 while the zone is moving. Otherwise the zone tables differ. */
  readonly retryAfterMs: number;
}

/** How long a protocol lets a call wait for an owner. The call's deadline may end it sooner. */
export interface Patience {
  /** The longest wait, counted from `Attempt.sinceMs`. */
  readonly waitMs: number;
  /** The longest wait while no refusal says that the zone is moving. Defaults to `waitMs`. */
  readonly disputeMs?: number;
}

/** What a call's caller still allows. All times are on one clock. */
export interface Allowance {
  readonly nowMs: number;
  readonly deadlineAtMs: number;
  /** Whether the caller has canceled the call, or lost its connection. */
  readonly hasLeft: boolean;
}

/** The attempt that was refused. */
export interface Attempt extends Allowance {
  /** The cluster that refused. */
  readonly cluster: string;
  /** The `trail` of the step that led to this attempt; undefined for the first. */
  readonly trail: Trail | undefined;
  /** When the call's patience began. */
  readonly sinceMs: number;
  readonly patience: Patience;
}

/** What a call carries from one refusal to the next. */
export interface Trail {
  /** The clusters that have refused since the last wait. */
  readonly refusers: readonly string[];
  /** Since when the call has waited for zone tables to agree. */
  readonly disputedAtMs: number | undefined;
}

/** The caller's table of clusters, such as a `Directory`. */
export interface KnownClusters {
  /** Whether the caller can send the call to a cluster now. */
  has(cluster: string): boolean;
}

/** What to do with a refused call. */
export type NextStep =
  | { readonly kind: "go"; readonly cluster: string; readonly trail: Trail }
  | {
      readonly kind: "wait";
      /** The best guess at the owner, for a caller whose own table lags. */
      readonly cluster: string;
      /** When the call's deadline or its patience ends. */
      readonly untilMs: number;
      readonly trail: Trail;
    }
  | { readonly kind: "fail"; readonly reason: "left" | "deadline" | "moving" | "dispute" };

/**
 * Decides how a call follows a move: go to the named owner, wait for a newer table, or fail.
 *
 * Suppose `/trips` moves from us to eu. While the zone is closed, us names no owner, so the call
 * waits. Then us names eu, and the call goes there. If eu still has the old table and names us, the
 * call waits again, because no cluster is asked twice between two waits.
 *
 * The caller chooses the length of a pause, and asks `mayResend` after it.
 */
export function nextStep(refusal: MoveRefusal, attempt: Attempt, table: KnownClusters): NextStep {
  if (!mayResend(attempt)) return { kind: "fail", reason: attempt.hasLeft ? "left" : "deadline" };
  const { refusers: earlier = [], disputedAtMs } = attempt.trail ?? {};
  const refusers = [...earlier, attempt.cluster];
  const cluster = refusal.hint !== "" && table.has(refusal.hint) ? refusal.hint : attempt.cluster;
  if (refusers.includes(cluster)) return waitOrFail(refusal, attempt, cluster);
  return { kind: "go", cluster, trail: { refusers, disputedAtMs } };
}

function waitOrFail(refusal: MoveRefusal, attempt: Attempt, cluster: string): NextStep {
  const { nowMs, trail, patience } = attempt;
  const isMoving = refusal.retryAfterMs > 0;
  const disputedAtMs = isMoving ? undefined : (trail?.disputedAtMs ?? nowMs);
  const patientUntilMs = Math.min(
    attempt.sinceMs + patience.waitMs,
    (disputedAtMs ?? Infinity) + (patience.disputeMs ?? Infinity),
  );
  if (nowMs >= patientUntilMs) return { kind: "fail", reason: isMoving ? "moving" : "dispute" };
  const untilMs = Math.min(patientUntilMs, attempt.deadlineAtMs);
  return { kind: "wait", cluster, untilMs, trail: { refusers: [], disputedAtMs } };
}

/**
 * Whether a call may be sent again. A caller that has given up may have written something newer,
 * which a late copy would overwrite.
 */
export function mayResend({ nowMs, deadlineAtMs, hasLeft }: Allowance): boolean {
  return !hasLeft && nowMs < deadlineAtMs;
}
