import type { Clock } from "@meridian/serving";
import { batchesOf } from "@meridian/tree";
import { numberOf } from "../protocol/integers.ts";
import type { KeyValue, RangeRequest, RangeResponse } from "../protocol/messages.ts";
import { EtcdError, StatusCode } from "../protocol/status.ts";
import { admitted, type Caller, keepOnly, type StreamCall } from "../server/call.ts";
import { checkStreamedRange } from "./range.ts";

/** Number of keys in the first page, whose sizes are unknown, and the maximum for later ones. */
const pageKeys = { first: 10, max: 2_000 };
/** Approximate maximum size of a message, which clients accept without special settings. */
const chunkBytesMax = 1024 * 1024;

/** A part of a range. Only the last one has a header, `more` and `count`. */
interface Chunk {
  readonly range_response: Partial<RangeResponse>;
}

/** Serves one `Range` request, with the checks and limits of its caller. */
export type ReadPage = (
  request: RangeRequest,
  caller: Caller,
) => RangeResponse | Promise<RangeResponse>;

/** etcd's `RangeStream`: the pages of one revision, read as fast as the client takes them. */
export function streamRange(call: StreamCall<RangeRequest, Chunk>, read: ReadPage): void {
  sendAll(call, async function* (request) {
    for await (const chunk of chunksOf(request, call.caller, read)) yield { range_response: chunk };
  });
}

/**
 * Answers the one request of a stream with messages, made as fast as the client takes them. The
 * stream fails if the client takes none for `patience.forMs`.
 */
export function sendAll<Request, Response>(
  call: StreamCall<Request, Response>,
  messagesOf: (request: Request) => AsyncIterable<Response>,
  patience?: { readonly clock: Clock; readonly forMs: number },
): void {
  let isAsked = false;
  let isClosed = false;
  let resume = (): void => undefined;
  const drained = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const fail = (): void =>
        reject(new EtcdError(StatusCode.DEADLINE_EXCEEDED, "the client has stopped reading"));
      const stopTimer = patience?.clock.after(patience.forMs, fail);
      resume = () => (stopTimer?.(), resolve());
    });
  const send = async (request: Request): Promise<void> => {
    for await (const message of messagesOf(request)) {
      const hasRoom = call.send(message);
      if (!hasRoom && !isClosed) await drained();
      if (isClosed) return;
    }
    call.end();
  };
  call.listen({
    onMessage(request) {
      if (!isAsked) send(request).catch((error: unknown) => call.end(error as Error));
      isAsked = true;
    },
    onEnd() {
      if (!isAsked) call.end(new EtcdError(StatusCode.UNKNOWN, "EOF"));
    },
    onDrain: () => resume(),
    onClose() {
      isClosed = true;
      resume();
    },
  });
}

/** The pages of a range, all of one revision. */
export async function* chunksOf(
  request: RangeRequest,
  caller: Caller,
  read: ReadPage,
): AsyncGenerator<Partial<RangeResponse>, void, void> {
  checkStreamedRange(request);
  const limit = numberOf(request.limit);
  let left = limit > 0 ? limit : Infinity;
  // A sort target without an order sorts the keys of the answer, so they must be read together.
  const firstKeys = request.sort_target ? Number.MAX_SAFE_INTEGER : pageKeys.first;
  let asked = { ...request, key: request.key, range_end: request.range_end };
  let page = await read({ ...asked, limit: Math.min(left, firstKeys) }, caller);
  const { header, count } = page;
  const revision = numberOf(request.revision) > 0 ? numberOf(request.revision) : header.revision;
  for (;;) {
    const { kvs, more } = page;
    const parts = split(kvs);
    left -= kvs.length;
    const last = more && left > 0 ? undefined : parts.pop();
    for (const part of parts) yield { kvs: part };
    if (last !== undefined) return yield { header, kvs: last, more, count };
    const key = Buffer.concat([kvs.at(-1)?.key ?? asked.key, Buffer.of(0)]);
    asked = { ...asked, key, revision, serializable: true, limit: Math.min(left, fitting(kvs)) };
    const next = asked;
    keepOnly(caller, []);
    // oxlint-disable-next-line no-await-in-loop -- each page starts where the last one ends
    page = await admitted(caller, 0, () => read(next, caller));
  }
}

/** Divides keys into the lists for one or more messages. */
function split(kvs: readonly KeyValue[]): KeyValue[][] {
  if (kvs.length === 0) return [[]];
  return batchesOf(kvs, { countMax: Infinity, bytesMax: chunkBytesMax, bytesOf: sizeOf });
}

/** How many keys like these fill one message. */
function fitting(kvs: readonly KeyValue[]): number {
  const bytes = kvs.reduce((sum, kv) => sum + sizeOf(kv), 0);
  return Math.min(Math.max(1, Math.floor((kvs.length * chunkBytesMax) / bytes)), pageKeys.max);
}

function sizeOf({ key, value }: KeyValue): number {
  return key.byteLength + value.byteLength + 64;
}
