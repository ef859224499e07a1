import type { FrameHandler, FrameStream } from "@meridian/transport";
import {
  type Encodable,
  errorCodeName,
  fillResponse,
  type IClientFrame,
  type IError,
  type IResponse,
  type IServerFrame,
  MeridianError,
  type MeridianErrorCode,
} from "@meridian/wire";

/** The third-party client on whose behalf a door acts. */
export interface Visitor {
  /** The client's host:port. */
  readonly address: string;
  /**
   * Bytes of responses that the client has not read yet. The node stops sending while the count is
   * high, and resumes after `drained`. If omitted, the client is assumed to read everything
   * immediately.
   */
  readonly bufferedBytes?: number;
  /** Called after each frame from another node, which cannot know what the client has read. */
  readonly onForwarded?: () => void;
  /** Gives a large frame from another node its turn. Returns false if it drops the frame. */
  readonly admit?: (byteLength: number, deliver: () => void) => boolean;
  /**
   * The client's authenticated identities, as `scheme:id`, for access checks on znodes. The list
   * may grow. If omitted, the client is anonymous.
   */
  readonly identities?: readonly string[];
}

/** A door's end of a session stream. */
export interface NodeStream extends FrameStream<Encodable<IClientFrame>> {
  /** Call this when the client has read all of its responses. */
  drained?(): void;
}

/**
 * A door's connection to a node: in-process for the local node, or over a channel for a node of
 * another cluster.
 */
export interface NodeAccess {
  /**
   * Opens a stream for a session, or for reads and watches only. The first frame carries the hello.
   */
  session(handler: FrameHandler<IServerFrame>, visitor: Visitor): NodeStream;
}

/** Receives the response to a request. A long list of children arrives in several parts. */
export type Settle = (response: IResponse) => void;

/** An error response that the door generates on behalf of a node. */
export function refusalOf(code: MeridianErrorCode, message: string): IResponse {
  return fillResponse({ error: new MeridianError(code, message).toWire() });
}

/** The name of an error's code, or undefined if there is no error. */
export function nameOf(error: IError | undefined): MeridianErrorCode | undefined {
  return error && errorCodeName(error.code);
}
