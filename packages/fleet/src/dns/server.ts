import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, type Socket } from "node:net";

import type { Address } from "@meridian/input";
import { decode, encode, streamEncode, type Packet } from "dns-packet";

import { replyTo, type AnswerCaller } from "./message.ts";

/** A running DNS server. */
export interface NameServer extends Disposable {
  /** The listen address, for both UDP and TCP. */
  readonly address: Address;
}

/** Maximum number of concurrent TCP connections. */
const connectionsMax = 64;
const idleMsMax = 10_000;
/** Size of the length prefix of each TCP message. */
const prefixBytes = 2;

/** Answers DNS queries over UDP and TCP until it is disposed of. */
export async function serveNames(
  { host, port }: Address,
  answer: AnswerCaller,
): Promise<NameServer> {
  const streams = createServer((socket) => serveStream(socket, answer));
  streams.maxConnections = connectionsMax;
  streams.listen(port, host);
  await once(streams, "listening");
  const bound = streams.address();
  const chosen = typeof bound === "object" && bound !== null ? bound.port : port;
  const datagrams = createSocket(host.includes(":") ? "udp6" : "udp4");
  datagrams.on("message", (message, from) => {
    // Sending to port 0 is impossible, and would throw.
    if (from.port === 0) return;
    const reply = encoded(message, from.address, answer, true);
    if (reply !== undefined) datagrams.send(reply, from.port, from.address);
  });
  try {
    datagrams.bind(chosen, host);
    await once(datagrams, "listening");
  } catch (error) {
    streams.close();
    throw error;
  }
  // A failed send to one client must not stop the server.
  datagrams.on("error", () => undefined);
  return {
    address: { host, port: chosen },
    [Symbol.dispose]: () => {
      datagrams.close();
      streams.close();
    },
  };
}

/** Serves length-prefixed DNS messages on a TCP connection. */
function serveStream(socket: Socket, answer: AnswerCaller): void {
  let rest = Buffer.alloc(0);
  socket.setTimeout(idleMsMax, () => socket.destroy());
  socket.on("error", () => socket.destroy());
  socket.on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= prefixBytes) {
      const end = prefixBytes + rest.readUInt16BE(0);
      if (rest.length < end) return;
      const message = rest.subarray(prefixBytes, end);
      rest = rest.subarray(end);
      const reply = encoded(message, socket.remoteAddress ?? "", answer, false);
      if (reply === undefined || !socket.write(reply)) socket.destroy();
    }
  });
}

/** Returns the encoded response to a message, or undefined if it is not a valid query. */
function encoded(
  message: Buffer,
  from: string,
  answer: AnswerCaller,
  isDatagram: boolean,
): Buffer | undefined {
  let query: Packet;
  try {
    query = decode(message);
  } catch {
    return undefined;
  }
  if (query.type !== "query") return undefined;
  const reply = replyTo(query, from, answer);
  if (!isDatagram) return streamEncode(reply.packet);
  const whole = encode(reply.packet);
  return whole.length > reply.datagramBytesMax ? encode(reply.shortened) : whole;
}
