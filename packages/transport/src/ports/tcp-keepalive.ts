import type { Socket } from "node:net";

/** Idle time after which the kernel probes a connection: ten times, a second apart. */
const idleMs = 30_000;

/** Makes the kernel close an idle connection whose other end has vanished. */
export function keepAlive(socket: Socket): Socket {
  return socket.setKeepAlive(true, idleMs);
}
