import { Suspicion } from "@meridian/transport";
import type { ReplicaTiming } from "../replica-options.ts";

/** How long a voter waits for a silent leader. `StatusResponse` describes the fields. */
export interface FailoverTimeouts {
  readonly electionMs: number;
  readonly patienceMs: number;
}

/** The timeouts of a voter, by default before it has seen any delay. */
export function failoverTimeouts(
  { tickMs, heartbeatTicks, electionTicks, electionJitterTicks, followsLink }: ReplicaTiming,
  suspicion: Suspicion = new Suspicion(),
  nowMs: number = 0,
): FailoverTimeouts {
  const patienceMs = Math.ceil(suspicion.patienceMs(nowMs, heartbeatTicks * tickMs));
  return {
    electionMs: (electionTicks + electionJitterTicks) * tickMs,
    patienceMs: followsLink === true ? patienceMs : 0,
  };
}
