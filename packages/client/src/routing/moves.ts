import {
  type Allowance,
  type Attempt,
  nextStep,
  type NextStep,
  type Patience,
} from "@meridian/routing";
import type { MeridianError } from "@meridian/wire";
import type { Runtime } from "../runtime.ts";
import type { RouterContext } from "./router-context.ts";

/** What ends a call before it has an answer. */
export interface CallBounds {
  readonly deadlineAtMs: number;
  readonly signal: AbortSignal | undefined;
}

/** A call of the SDK waits for an owner until its deadline. */
const patience: Patience = { waitMs: Infinity };

/** The step after an attempt was refused with MOVED. It also asks for a newer zone table. */
export function stepAfterMove(
  refusal: MeridianError,
  { cluster, trail }: Pick<Attempt, "cluster" | "trail">,
  call: CallBounds,
  context: RouterContext,
): NextStep {
  void context.refreshTopology();
  const allowance = allowanceOf(call, context.runtime);
  const attempt = { ...allowance, cluster, trail, sinceMs: allowance.nowMs, patience };
  return nextStep(refusal, attempt, context.directory());
}

/** What the caller of a call allows now. */
export function allowanceOf({ deadlineAtMs, signal }: CallBounds, runtime: Runtime): Allowance {
  return { nowMs: runtime.nowMs(), deadlineAtMs, hasLeft: signal?.aborted === true };
}
