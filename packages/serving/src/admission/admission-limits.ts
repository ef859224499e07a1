/** Settings of the admission controller: `limits.admission` in a node's configuration. */
export interface AdmissionLimits {
  /** Time slice for client work, after which the node reads its sockets again. */
  readonly sliceMs: number;
  /**
   * Maximum bytes that client work may transfer in one slice. Network I/O for them happens after
   * the slice.
   */
  readonly sliceBytes: number;
  /** Maximum total size of the large messages that are being read or awaiting a response. */
  readonly inFlightBytes: number;
  /**
   * Time after which an incomplete message is attributed to a slow sender and no longer counts
   * against `inFlightBytes`.
   */
  readonly uploadMs: number;
  /**
   * Time after which an unanswered message is assumed to be blocked elsewhere and no longer counts
   * against `inFlightBytes`.
   */
  readonly answerMs: number;
  /** Memory for large answers that are being built or sent. A server derives it from its heap. */
  readonly answerBytes: number;
  /** Memory for sessions, streams, watches and waiting calls. A server derives it too. */
  readonly heldBytes: number;
  /** Memory for open requests, and as much for unread output. A server derives it too. */
  readonly bufferBytes: number;
  /** Returns the number of clients for which the process's descriptors suffice. */
  readonly connectionsMax: () => number;
}

/** The admission settings that a configuration overrides. */
export type GivenAdmissionLimits = {
  readonly [Key in keyof AdmissionLimits]?: AdmissionLimits[Key] | undefined;
};

/** Fills in defaults for omitted settings. */
export function admissionLimits({
  sliceMs = 2,
  sliceBytes = 1024 * 1024,
  inFlightBytes = 2 * 1024 * 1024,
  uploadMs = 250,
  answerMs = 1_000,
  answerBytes = 512 * 1024 * 1024,
  heldBytes = 1024 * 1024 * 1024,
  bufferBytes = 256 * 1024 * 1024,
  connectionsMax = () => Infinity,
}: GivenAdmissionLimits = {}): AdmissionLimits {
  return {
    sliceMs,
    sliceBytes,
    inFlightBytes,
    uploadMs,
    answerMs,
    answerBytes,
    heldBytes,
    bufferBytes,
    connectionsMax,
  };
}
