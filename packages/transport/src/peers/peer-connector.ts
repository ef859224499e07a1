import type {
  Encodable,
  IPeerFrame,
  IPeerHello,
  ISnapshotChunk,
  ISnapshotInstalled,
} from "@meridian/wire";
import type { PeerFrame } from "./peer.ts";

/**
 * Callbacks for the events of one peer connection. `failed` fires at most once, and no events
 * follow it.
 */
export interface PeerConnectionEvents {
  /**
   * Called when the connection is established and frames may be sent. Never called from within
   * `connect`.
   */
  opened(): void;
  /**
   * Called when the connection fails to open, or breaks. `isRefused` means that no process is
   * accepting connections at the peer's address. Never called from within `connect` or `send`.
   */
  failed(error: Error, isRefused?: boolean): void;
}

/** A stream of frames to one peer. */
export interface PeerConnection {
  /**
   * Sends a frame. Call this only after `opened`. Large values are sent without copying, and so
   * must never be mutated.
   */
  send(frame: Encodable<IPeerFrame>): void;
  /** Passes a frame by reference instead of sending it. Present only on in-process connections. */
  hand?(frame: PeerFrame): void;
  readonly bufferedBytes: number;
  /** Closes the connection immediately, without firing any event. */
  close(): void;
}

/** A connection that carries one snapshot to a peer. */
export interface SnapshotConnection {
  /**
   * Sends a chunk, and resolves when there is room for the next. Never settles if the connection
   * ends first.
   */
  send(chunk: Encodable<ISnapshotChunk>): Promise<void>;
  /** Marks the end of the snapshot. */
  end(): void;
  /** The peer's response. Rejects if the peer refuses the stream or is lost. */
  readonly answer: Promise<ISnapshotInstalled>;
  /** Closes the connection immediately. `answer` rejects, unless it has already resolved. */
  close(): void;
}

/** Opens connections to peers, over a network or within a process. */
export interface PeerConnector {
  /**
   * Connects to the receiver that `hello` names, and sends the hello first. `isPulse` marks the
   * second stream, which carries urgent messages alongside the main one.
   */
  connect(hello: IPeerHello, events: PeerConnectionEvents, isPulse?: boolean): PeerConnection;
  openSnapshot(hello: IPeerHello): SnapshotConnection;
  /**
   * Sends one request on a dedicated connection and returns the response. Rejects only with a
   * MeridianError.
   */
  call(to: string, path: string, request: Buffer, deadlineMs: number): Promise<Buffer>;
}

/** Why no connection to a peer was attempted. */
export const UNKNOWN_ADDRESS = "its address is unknown";

/** Stands in for the connection to a peer whose address is unknown. */
export const noConnection: PeerConnection = {
  bufferedBytes: 0,
  send: () => undefined,
  close: () => undefined,
};

/** The same for a snapshot. Its answer rejects. */
export function noSnapshotConnection(): SnapshotConnection {
  const answer = Promise.reject(new Error(UNKNOWN_ADDRESS));
  return { answer, send: () => Promise.resolve(), end: () => undefined, close: () => undefined };
}
