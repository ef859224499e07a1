import type { Caller, CoordinationHandlers, FrameHandler } from "@meridian/transport";
import type { IServerFrame } from "@meridian/wire";
import type { NodeAccess, NodeStream, Visitor } from "./access.ts";
import { OwnStream } from "./own-stream.ts";

const door = "zookeeper" as const;

/** Provides in-process access to the local node, without a socket. */
export class OwnNode implements NodeAccess {
  readonly #coordination: CoordinationHandlers;
  readonly #region: string;

  /**
   * `coordination` is the service that the node also exposes over gRPC; `region` is the node's
   * region.
   */
  constructor(coordination: CoordinationHandlers, region: string = "") {
    this.#region = region;
    this.#coordination = coordination;
  }

  session(handler: FrameHandler<IServerFrame>, visitor: Visitor): NodeStream {
    const stream = new OwnStream(handler, visitor);
    const { address, identities = [] } = visitor;
    const region = this.#region;
    const own = { door, address, identities, region };
    const caller: Caller = { ...own, signal: stream.over, deadlineMs: undefined };
    stream.attach(this.#coordination.session(stream.nodeSide, caller));
    return stream;
  }
}
