/**
 * The limits of one server. Anything that exceeds them is rejected or disconnected, never buffered.
 */
export interface ServerLimits {
  /** Maximum message size, after decompression. */
  readonly messageBytesMax: number;
  /** Maximum number of short calls on one connection. Further ones wait in the client. */
  readonly streamsPerConnectionMax: number;
  /** Maximum number of TLS handshakes in progress. Beyond this, the oldest is aborted. */
  readonly handshakesMax: number;
  /** Timeout for a TLS handshake. */
  readonly handshakeMs: number;
  /** Maximum memory of one HTTP/2 connection, in MiB. */
  readonly connectionMemoryMiB: number;
  /** Maximum total size of the metadata of one call. */
  readonly metadataBytesMax: number;
  /** Time allowed for the next part of a client's incomplete message to arrive. */
  readonly unfinishedMs: number;
  /** Idle time after which a ping is sent on a connection. */
  readonly keepaliveMs: number;
  /** Time allowed for the peer to respond to the ping. */
  readonly keepaliveTimeoutMs: number;
  /** Grace period for open streams to finish when the server closes. */
  readonly graceMs: number;
}

/** The default limits of a server. */
export const SERVER_LIMITS: ServerLimits = {
  messageBytesMax: 4 << 20,
  streamsPerConnectionMax: 1000,
  handshakesMax: 500,
  handshakeMs: 10_000,
  connectionMemoryMiB: 64,
  metadataBytesMax: 16 << 10,
  unfinishedMs: 30_000,
  keepaliveMs: 10_000,
  keepaliveTimeoutMs: 5_000,
  graceMs: 500,
};
