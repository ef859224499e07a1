import { decodeCommand, encodeCommand } from "@meridian/serving";
import { type Command, requestWaitMs, requestWindowMs } from "@meridian/tree";
import type { BackendNote } from "../backend.ts";
import type { Rejection } from "../gate/offer.ts";
import type { RegionLog } from "../region-log.ts";
import type { Proposed } from "./batch.ts";
import { withNumbers } from "./decision.ts";

/** Maximum total size of the commands that a note contains in full. */
const bytesMax = 16 * 1024;

/**
 * The response to a write that a backend has committed but that cannot be replayed into the log.
 */
export const answerLost: Rejection = {
  code: "UNKNOWN",
  message: "the write reached the backend, but its response was lost",
};

/**
 * Encodes the writes that have a session or a request id for the note. A client retries such a
 * write on the next leader, which must not execute it twice.
 *
 * Commands that are large, refer to nodes outside the backend, or take a sequence number from the
 * backend are recorded with an unknown outcome, and their effects are imported instead.
 */
export function encodePending(batch: readonly Proposed[]): readonly string[] {
  let bytes = 0;
  return batch.flatMap((proposed) => {
    // Omit the attachment, since the session may move to another stream before the replay.
    const command = { ...withNumbers(proposed), attachment: 0 };
    if (!isRecognized(command)) return [];
    const size = proposed.offer.bytes.byteLength;
    const isNumbered = proposed.writes.some((it) => it.kind === "put" && it.unnumbered);
    const isWhole = !isNumbered && !proposed.isWider && bytes + size <= bytesMax;
    if (isWhole) bytes += size;
    const noted: Command = isWhole
      ? command
      : { ...command, identities: [], operation: { kind: "refuse", ...answerLost } };
    return [Buffer.from(encodeCommand(noted)).toString("base64")];
  });
}

/** Whether the tree recognizes a second copy of a write. */
export function isRecognized({ session, sequence, request }: Command): boolean {
  return request !== undefined || (session !== 0 && sequence !== 0);
}

/** Returns the commands in a note that the tree has not applied. */
export function missingCommands(
  { tree, member }: RegionLog,
  { pending = [] }: BackendNote,
): readonly Command[] {
  // The tree may have forgotten an older request id, which no caller may repeat any more.
  const oldestMs = member.clock.wallMs() - requestWindowMs - requestWaitMs;
  return pending
    .map((text) => decodeCommand(Buffer.from(text, "base64")))
    .filter(({ session, sequence, request, timeMs }) => {
      return request === undefined
        ? sequence > (tree.session(session)?.appliedSequence ?? Infinity)
        : timeMs > oldestMs && tree.requests.get(request.key) === undefined;
    });
}
