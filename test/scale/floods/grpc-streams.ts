import { GrpcConnection, type GrpcStream } from "../grpc-connection.ts";
import { times } from "./flood.ts";

const streamsPerConnection = 25;

/** Opens streams whose answers are ignored, on as few new connections as take them. */
export function openStreams(address: string, path: string, count: number): readonly GrpcStream[] {
  let connection = new GrpcConnection(address);
  return times(count, () => {
    if (connection.streams === streamsPerConnection) connection = new GrpcConnection(address);
    return connection.open(path, { onMessage: () => undefined, onEnd: () => undefined });
  });
}

/** A gRPC message of this size without its last five bytes. */
export function unfinishedMessage(bytes: number): Buffer {
  const message = Buffer.alloc(bytes, 65);
  message.writeUInt8(0, 0);
  message.writeUInt32BE(bytes, 1);
  return message;
}
