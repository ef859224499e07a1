import type { Log } from "@meridian/serving";
import type { AuthorityRecord } from "../authority/authority-record.ts";
import type { Backend } from "../backend.ts";
import type { Gate, GatedRoot } from "../gate/gate.ts";
import type { RegionLog } from "../region-log.ts";
import type { RootPlan } from "../root-plan.ts";
import type { PathBacklog } from "./backlog.ts";

/** The view of a root that its backend links need. */
export interface LinkedRoot extends GatedRoot {
  readonly plan: RootPlan;
  readonly record: AuthorityRecord;
  /** Whether the log has the root's authority record. */
  readonly isRecorded: boolean;
  /** Whether the authority is moving to another store. */
  readonly isChanging: boolean;
}

/** The state that a link shares with each of its connections. */
export interface LinkContext {
  readonly backend: Backend;
  readonly root: LinkedRoot;
  readonly regionLog: RegionLog;
  readonly gate: Gate;
  readonly log: Log;
  readonly random: () => number;
  readonly backlog: PathBacklog;
  /** The state that outlives a connection. */
  readonly memory: {
    /** Sequence number of the last transaction that the backend committed for this leader. */
    number: number;
    /** Number of values that were recorded in the journal as lost. */
    lost: number;
    /** Whether a change from this backend is waiting for another store's decision. */
    isOffering: boolean;
  };
  /** Rejects when the connection is interrupted, even if `work` never settles. */
  readonly guard: <Value>(work: Promise<Value>) => Promise<Value>;
  /** Like `guard`, for a request whose time counts against the latency budget. */
  readonly timed: <Value>(request: Promise<Value>) => Promise<Value>;
}
