import type { CallOptions, FrameHandler, FrameStream } from "@meridian/transport";
import type {
  Encodable,
  IClientFrame,
  IExecuteResponse,
  IRequest,
  IServerFrame,
} from "@meridian/wire";

/** The foreign client for which a door acts. */
export interface Visitor {
  /** host:port of the client. */
  readonly address: string;
  /**
   * Bytes of answers that the client has not taken yet. The node stops sending while they are many,
   * and goes on after `drained`. Left out: the client takes everything at once.
   */
  readonly bufferedBytes?: number;
  /**
   * Who the client has proved to be, as `scheme:id`, for nodes that not everybody may use. The list
   * may grow. Default: an anonymous client.
   */
  readonly identities?: readonly string[];
}

/** A door's end of a session stream. */
export interface NodeStream extends FrameStream<Encodable<IClientFrame>> {
  /** The client has taken all its answers. */
  drained?(): void;
}

/**
 * How a door reaches a node: its own one in this process, or one of another cluster over a channel.
 */
export interface NodeAccess {
  /** Opens a stream for a session, or for reads and watches only. The first frame says hello. */
  session(handler: FrameHandler<IServerFrame>, visitor: Visitor): NodeStream;
  /**
   * Does one operation without a session. A write is tried once.
   * @throws {MeridianError} what the node refused or what failed.
   */
  execute(request: Encodable<IRequest>, options?: CallOptions): Promise<IExecuteResponse>;
  /** The way to another cluster; undefined: there is none. */
  elsewhere?(cluster: string): NodeAccess | undefined;
}
