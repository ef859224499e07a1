import type { ServerWritableStream } from "@grpc/grpc-js";
import type { Encodable, Method } from "@meridian/wire";
import { internalError, refusalOf } from "../refusal.ts";
import { decodeBounded, FramedStream } from "./framed-stream.ts";
import type { Caller } from "./stream.ts";
import { GrpcCaller } from "../grpc/caller.ts";
import { chargeOf } from "../grpc/charges/call-charge.ts";
import { ServerBytes } from "../grpc/server-bytes.ts";
import type { Serving } from "../grpc/serving.ts";

/**
 * Serves a method with one request and a stream of responses. It takes the next response only when
 * the last has left, so a caller that stops reading holds one message.
 */
export function responseStream<In, Out>(
  { request: incoming, response: outgoing }: Method<In, Out>,
  handle: (request: In, caller: Caller) => AsyncIterable<Encodable<Out>>,
  { messageBytesMax, onFault }: Serving,
): (call: ServerWritableStream<Buffer, Buffer>) => void {
  const shape = { incoming, outgoing, messageBytesMax, side: "server" } as const;
  return (call) => {
    const stream = new FramedStream(new ServerBytes(call, 2 * messageBytesMax), shape);
    const caller = new GrpcCaller(call);
    let isOpen = true;
    let wake = (): void => undefined;
    stream.receive({
      onFrame: () => undefined,
      onDrain: () => wake(),
      onClose() {
        isOpen = false;
        wake();
      },
    });
    const pump = async (): Promise<void> => {
      const request = decodeBounded(call.request, incoming, messageBytesMax, caller);
      for await (const response of handle(request, caller)) {
        stream.send(response);
        chargeOf(call)?.setOutput(stream.bufferedBytes);
        if (isOpen && stream.bufferedBytes > 0) await new Promise<void>((done) => (wake = done));
        if (!isOpen) return;
        chargeOf(call)?.setOutput(0);
      }
      stream.close();
    };
    pump().catch((error: unknown) => {
      const refusal = refusalOf(error);
      if (refusal === undefined) onFault(error);
      stream.close(refusal ?? internalError());
    });
  };
}
