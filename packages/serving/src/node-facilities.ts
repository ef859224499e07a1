import type { RecordAct } from "./access/call-audit.ts";
import type { Clock } from "./clock.ts";
import type { Log } from "./log.ts";
import type { OperationMeter } from "./operation-meter.ts";
import type { LoopDelay } from "./status.ts";
import type { TopologyNode } from "./topology.ts";
import type { Traces } from "./traces/traces.ts";

/** What the process gives a node of any tier. */
export interface NodeFacilities {
  readonly topology: readonly TopologyNode[];
  readonly clock: Clock;
  readonly log: Log;
  readonly version: string;
  /** Resident memory of the process, for the status page. */
  readonly memoryBytes: () => number;
  /** Delay of the event loop, for the status page. */
  readonly loopDelay?: () => LoopDelay;
  /** Counts client operations. */
  readonly meter?: OperationMeter | undefined;
  /** Records traces. */
  readonly traces?: Traces | undefined;
  /** Records client actions and refusals. */
  readonly record?: RecordAct | undefined;
  /** Whether the channels of `operate` can take detours. */
  readonly hasDetours?: boolean;
}
