import { type Encodable, MeridianError, type Method } from "@meridian/wire";
import { decodeBounded } from "../streams/framed-stream.ts";
import type { Eventually } from "../service.ts";
import type { Caller } from "../streams/stream.ts";
import { fromHandler } from "./unsent-calls.ts";

/**
 * An encoded message. A message with a large value is split into parts that share the value's
 * memory.
 */
export type Answer = Buffer | readonly Buffer[];

/** A unary method, in the form in which a transport invokes it. */
export interface UnaryCall {
  /** The method path, as `/package.Service/Method`. */
  readonly path: string;
  /** Handles a request. Rejects if the handler fails or the request is invalid. */
  answer(request: Buffer, bytesMax: number, caller: Caller): Promise<Answer>;
}

/** Wraps a handler with the codecs of its method. */
export function unaryCall<Request, Response>(
  { path, request, response }: Method<Request, Response>,
  handle: (request: Request, caller: Caller) => Eventually<Encodable<Response>>,
  isLarge?: (response: Encodable<Response>) => boolean,
): UnaryCall {
  return {
    path,
    async answer(bytes, bytesMax, caller) {
      const message = decodeBounded(bytes, request, bytesMax, caller);
      try {
        const answer = await handle(message, caller);
        return isLarge?.(answer) === true ? response.encodeParts(answer) : response.encode(answer);
      } catch (error) {
        throw error instanceof MeridianError ? fromHandler(error) : error;
      }
    },
  };
}
