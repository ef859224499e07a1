import { connect, type Socket } from "node:net";
import type grpc from "@grpc/grpc-js";
import { keepAlive } from "../../ports/tcp-keepalive.ts";
import { wrapConnect } from "../internals.ts";

/** Makes credentials use TLS for nodes that accept it, and plaintext for all others. */
export function preferTls(credentials: grpc.ChannelCredentials): void {
  wrapConnect(credentials, (secure) => async (socket) => {
    const { remoteAddress, remotePort } = socket;
    try {
      return await secure(socket);
    } catch (error) {
      if (remotePort === undefined || !isAnswerInPlainText(error)) throw error;
      // The first connection is unusable: the server has read a partial handshake on it.
      return { socket: keepAlive(await plainSocket(remoteAddress, remotePort)), secure: false };
    }
  });
}

/**
 * Errors that indicate a plaintext server, which responds to a TLS handshake with HTTP/2 frames or
 * by closing.
 */
const plainAnswers: ReadonlySet<string | undefined> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
  "ECONNRESET",
  "EPIPE",
]);

function isAnswerInPlainText(error: unknown): boolean {
  return plainAnswers.has((error as NodeJS.ErrnoException | undefined)?.code);
}

function plainSocket(host: string | undefined, port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, noDelay: true }, () => {
      socket.off("error", reject);
      resolve(socket);
    });
    socket.once("error", reject);
  });
}
