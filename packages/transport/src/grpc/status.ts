import grpc, { type Metadata, type StatusObject } from "@grpc/grpc-js";
import {
  MeridianError,
  STATUS_DETAILS_KEY,
  decodeStatusDetails,
  encodeStatusDetails,
  grpcStatusOf,
  type MeridianErrorCode,
} from "@meridian/wire";
import { librarySaysUnsent } from "../calls/unsent-calls.ts";
import type { MessageFault } from "./message-stream.ts";
import { inPlainWords } from "./plain-words.ts";

/** The final status of a call, as gRPC reports it. */
export interface GrpcStatus {
  readonly code: number;
  readonly details: string;
  readonly metadata?: Metadata;
}

/** The gRPC status for an error. Its details carry the error's other fields. */
export function statusOf(whole: MeridianError): Partial<StatusObject> {
  const error = shortened(whole);
  const metadata = new grpc.Metadata();
  metadata.set(STATUS_DETAILS_KEY, encodeStatusDetails(error));
  return { code: grpcStatusOf(error.code, error.hint), details: error.description, metadata };
}

/** The description is sent twice, escaped, and many clients accept only 8 KiB of trailers. */
const descriptionBytesMax = 800;

/** Cuts the middle out of a long description, which is usually a path. */
function shortened(error: MeridianError): MeridianError {
  const { code, description, hint, retryAfterMs, causalToken } = error;
  if (Buffer.byteLength(description) <= descriptionBytesMax) return error;
  const bytes = Buffer.from(description);
  const half = descriptionBytesMax / 2;
  const ends = [bytes.subarray(0, half), bytes.subarray(-half)];
  return new MeridianError(code, ends.join("…"), { hint, retryAfterMs, causalToken });
}

const CODES: ReadonlyMap<number, MeridianErrorCode> = new Map([
  [grpc.status.INVALID_ARGUMENT, "BAD_ARGUMENTS"],
  [grpc.status.DEADLINE_EXCEEDED, "DEADLINE"],
  [grpc.status.PERMISSION_DENIED, "PERMISSION_DENIED"],
  [grpc.status.UNAUTHENTICATED, "UNAUTHENTICATED"],
  [grpc.status.UNIMPLEMENTED, "UNSUPPORTED"],
  [grpc.status.DATA_LOSS, "CORRUPT"],
  // The server or a proxy dropped the stream without a reason.
  [grpc.status.UNAVAILABLE, "REGION_UNAVAILABLE"],
  [grpc.status.CANCELLED, "REGION_UNAVAILABLE"],
]);

/**
 * Converts a gRPC status to an error: the server's own if present, or else the closest match.
 * `dnsTrouble` explains a connection attempt that was abandoned.
 */
export function errorOfStatus(status: GrpcStatus, dnsTrouble = ""): MeridianError {
  const [details] = status.metadata?.get(STATUS_DETAILS_KEY) ?? [];
  const cause = new Error(`gRPC status ${status.code}: ${status.details}`);
  if (Buffer.isBuffer(details)) {
    try {
      const error = decodeStatusDetails(details);
      if (error !== undefined) return error;
    } catch {
      // Treat unreadable details as missing.
    }
  }
  const description = inPlainWords(status.details, dnsTrouble);
  const isUnsent = status.code === grpc.status.UNAVAILABLE && librarySaysUnsent(status.details);
  return new MeridianError(codeOf(status), description, { cause, isUnsent });
}

function codeOf({ code, details }: GrpcStatus): MeridianErrorCode {
  // gRPC uses the same status for oversized messages and for overload.
  if (code === grpc.status.RESOURCE_EXHAUSTED) {
    return details.includes("larger than") ? "TOO_LARGE" : "OVERLOADED";
  }
  // grpc-js reports this for a stream that ended before the loss of its connection was noticed.
  if (code === grpc.status.INTERNAL && details.startsWith("Received RST_STREAM")) {
    return "REGION_UNAVAILABLE";
  }
  return CODES.get(code) ?? "UNKNOWN";
}

/** The status for a call whose message was rejected. */
export function faultStatus(why: MessageFault, messageBytesMax: number): GrpcStatus {
  if (why === "compressed") {
    return { code: grpc.status.UNIMPLEMENTED, details: "compressed messages are not supported" };
  }
  const details = `Received message larger than max (${messageBytesMax})`;
  return { code: grpc.status.RESOURCE_EXHAUSTED, details };
}
