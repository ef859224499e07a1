import type { IHello } from "@meridian/wire";
import type { CallAudit } from "../access/call-audit.ts";
import type { Clock } from "../clock.ts";
import type { ServingNode } from "../serving-node.ts";
import type { Pipeline } from "../pipeline/pipeline.ts";
import type { WatchRegistry } from "../watches/watch-registry.ts";
import type { Reads } from "../reads/reads.ts";
import type { StreamScheduler } from "../streams/stream-scheduler.ts";
import type { Writes } from "../writes/writes.ts";

/** What a node provides to its client streams. */
export interface HostOf<Stream> {
  readonly member: ServingNode;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly watches: WatchRegistry;
  readonly scheduler: StreamScheduler;
  readonly pipeline: Pipeline;
  readonly settlement: Pipeline["settlement"];
  readonly clock: Clock;
  /** The index of the last entry that changed the tree; Infinity if it is not known. */
  readonly changedIndex: number;
  /** Records client activity; undefined if auditing is off. */
  readonly audit: CallAudit | undefined;
  /**
   * Opens or resumes the session for the stream's hello, and then calls `welcome` or `farewell`.
   */
  open(stream: Stream, hello: IHello): void;
  /** Ends the stream's session at the client's request. */
  endSession(stream: Stream): void;
  /** Flushes the stream again once this node can confirm that sessions are alive. */
  awaitLeader(stream: Stream): void;
  /** Called when the stream has ended. */
  forget(stream: Stream): void;
}
