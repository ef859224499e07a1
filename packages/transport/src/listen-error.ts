/** Thrown when a server cannot bind to its address. */
export class ListenError extends Error {
  override readonly name = "ListenError";
  /** The operating system's error code, such as EADDRINUSE, EACCES or EADDRNOTAVAIL. */
  readonly code: string;
  /** The requested address. */
  readonly address: string;
  readonly port: number;

  constructor(code: string, address: string, port: number, options?: ErrorOptions) {
    const why = code === "EADDRINUSE" ? portInUse(port) : `cannot listen: ${code}`;
    super(`[${code}] ${why} (${address})`, options);
    this.code = code;
    this.address = address;
    this.port = port;
  }
}

/**
 * The reason that a node gives for a busy port. The text is part of the protocol: the creation of a
 * store reads it from nodes of any release, and then tries another port.
 */
export function portInUse(port: number): string {
  return `port ${port} is in use`;
}
