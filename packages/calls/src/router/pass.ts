import type { Marks, PositionMap } from "@meridian/client/rules";
import {
  type Allowance,
  type Attempt,
  nextStep,
  type NextStep,
  type Patience,
} from "@meridian/routing";
import type { Clock, UnaryOperation } from "@meridian/serving";
import type { ZonePolicy } from "@meridian/tree";
import type { Forwarder, Reply, Sending } from "./forwarder.ts";
import type { NodeView } from "./node-view.ts";

/** What one pass over the clusters that can serve an operation works with. */
export interface Pass {
  readonly operation: UnaryOperation;
  readonly path: string;
  readonly policy: ZonePolicy;
  /** The positions of the caller's token. A quorum read adds those of all its votes. */
  readonly seen: PositionMap;
  /** The marks of the caller's token. */
  readonly marks: Marks;
  readonly view: NodeView;
  readonly forwarder: Forwarder;
  readonly clock: Clock;
  /** When the operation's first pass began. */
  readonly sinceMs: number;
  readonly signal: Sending["signal"];
  /** See `Caller`. */
  readonly needsOwner: boolean | undefined;
}

/**
 * How long a call waits for another cluster to come back, or for a zone to finish its move. It
 * waits less long while clusters name each other as the owner, since a new table spreads quickly.
 */
export const patience: Patience = { waitMs: 10_000, disputeMs: 3_000 };

/** What the caller of an operation allows now. */
export function allowanceOf({ operation, clock, signal }: Pass): Allowance {
  const hasLeft = operation.isGone?.() ?? signal().aborted;
  return { nowMs: clock.nowMs(), deadlineAtMs: operation.deadlineAtMs, hasLeft };
}

/** The step after an attempt was refused with MOVED. */
export function stepAfterMove(
  { hint = "", retryAfterMs = 0 }: Reply["response"]["error"] = {},
  { cluster, trail }: Pick<Attempt, "cluster" | "trail">,
  pass: Pass,
): NextStep {
  const attempt = { ...allowanceOf(pass), cluster, trail, sinceMs: pass.sinceMs, patience };
  return nextStep({ hint, retryAfterMs }, attempt, pass.view.directory);
}
