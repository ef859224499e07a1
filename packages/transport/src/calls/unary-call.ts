import type { Encodable, Method } from "@meridian/wire";
import { decodeBounded } from "../streams/framed-stream.ts";
import type { Eventually } from "../service.ts";
import type { Caller } from "../streams/stream.ts";

/** An encoded message. One with a large value comes in parts, which share its memory. */
export type Answer = Buffer | readonly Buffer[];

/** A method with one request and one answer, as a network calls it. */
export interface UnaryCall {
  /** `/package.Service/Method`. */
  readonly path: string;
  /** Rejects with the handler's error, or with a description of what is wrong with the request. */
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
      const message = decodeBounded(bytes, request, bytesMax);
      const answer = await handle(message, caller);
      return isLarge?.(answer) === true ? response.encodeParts(answer) : response.encode(answer);
    },
  };
}
