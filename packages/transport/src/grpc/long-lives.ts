import {
  constants,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";

/** The longest delay of a timer, and the longest timeout that grpc-js servers read correctly. */
export const TIMER_MS_MAX: number = 2 ** 31 - 1;

const streamIdMax = 2 ** 31 - 1;
/** Leaves ids for the calls that a client begins before it hears of the end. */
const streamIdHigh = streamIdMax - 2 ** 21;
const unitsMs: Readonly<Record<string, number>> = { S: 1_000, M: 60_000, H: 3_600_000 };

/**
 * Asks a client for a new connection before this one runs out of stream ids, which grpc-js would
 * not notice. Calls that are open or under way go on.
 */
export function renewWornOut(session: ServerHttp2Session, { id = 0 }: ServerHttp2Stream): void {
  if (id > streamIdHigh) session.goaway(constants.NGHTTP2_NO_ERROR, streamIdMax);
}

/** Leaves a timeout of more than 24.8 days to the client. grpc-js would end the call at once. */
export function dropEndlessTimeout(headers: IncomingHttpHeaders): void {
  const timeout = headers["grpc-timeout"];
  if (typeof timeout !== "string") return;
  const unitMs = unitsMs[timeout[timeout.length - 1] ?? ""];
  if (unitMs !== undefined && Number.parseInt(timeout) * unitMs > TIMER_MS_MAX)
    delete headers["grpc-timeout"];
}
