import type { Forward, OriginAge, PeerFrame, PeerMessage } from "./peer.ts";

/** Upper bound on the encoding overhead of a message, entry or command. */
const ENVELOPE_BYTES = 256;
const ITEM_BYTES = 32;

/** An upper bound on the encoded length of a frame. */
export function peerFrameBytes(frame: PeerFrame): number {
  let bytes = restBytes(frame);
  for (const message of frame.messages) bytes += messageBytes(message);
  for (const forward of frame.forwards) bytes += forwardBytes(forward);
  return bytes;
}

/**
 * Splits a frame that is too long for one message into parts of up to `bytesMax`, in order.
 * Individual messages and forwards are never split.
 */
export function splitPeerFrame(frame: PeerFrame, bytesMax: number): readonly PeerFrame[] {
  const parts: PeerFrame[] = [];
  const { isFar = false } = frame;
  let messages: PeerMessage[] = [];
  let forwards: Forward[] = [];
  let bytes = 0;
  const flush = (): void => {
    if (messages.length + forwards.length === 0) return;
    parts.push({ ...NOTHING, messages, forwards, isFar });
    messages = [];
    forwards = [];
    bytes = 0;
  };
  const room = (wanted: number): void => {
    if (bytes + wanted > bytesMax) flush();
    bytes += wanted;
  };
  for (const message of frame.messages) {
    room(messageBytes(message));
    messages.push(message);
  }
  for (const forward of frame.forwards) {
    room(forwardBytes(forward));
    forwards.push(forward);
  }
  flush();
  const { forwardAnswers, liveness, livenessAnswer, traces = [], paceMs } = frame;
  parts.push({ ...NOTHING, forwardAnswers, liveness, livenessAnswer, traces, paceMs });
  return parts;
}

const NOTHING: PeerFrame = {
  messages: [],
  forwards: [],
  forwardAnswers: [],
  liveness: undefined,
  livenessAnswer: undefined,
};

function messageBytes(message: PeerMessage): number {
  if (message.type === "snapshot") {
    const { groups, outgoingGroups, learners, witnesses, notes } = message.mark.configuration;
    const members = [...groups, ...outgoingGroups].reduce(
      (sum, { voters }) => sum + voters.length,
      0,
    );
    let bytes = ENVELOPE_BYTES * (members + learners.length + witnesses.length + 1);
    for (const [id, note] of Object.entries(notes ?? {})) {
      bytes += ITEM_BYTES + Buffer.byteLength(id) + Buffer.byteLength(note);
    }
    return bytes;
  }
  if (message.type !== "append") return ENVELOPE_BYTES;
  let bytes = ENVELOPE_BYTES;
  for (const id of message.handTo ?? []) bytes += ITEM_BYTES + Buffer.byteLength(id);
  for (const { data } of message.entries) bytes += ITEM_BYTES + data.byteLength;
  return bytes;
}

function forwardBytes({ commands, traceparents = [] }: Forward): number {
  let bytes = ITEM_BYTES;
  for (const traceparent of traceparents) bytes += ITEM_BYTES + traceparent.length;
  for (const command of commands) bytes += ITEM_BYTES + command.byteLength;
  return bytes;
}

function restBytes({ forwardAnswers, liveness, livenessAnswer, traces = [] }: PeerFrame): number {
  const sessions = (liveness?.sessions.length ?? 0) + (liveness?.asked?.length ?? 0);
  const silences = livenessAnswer?.silences?.length ?? 0;
  const { ages = [], taken = [], marks = [] } = livenessAnswer ?? {};
  return (
    marks.reduce((sum, it) => sum + ENVELOPE_BYTES + it.name.length, 0) +
    ages.reduce(addAge, 0) +
    ENVELOPE_BYTES * (taken.length + traces.length + 1) +
    taken.reduce((sum, { differences = [] }) => sum + differences.join().length, 0) +
    ITEM_BYTES * (forwardAnswers.length + sessions + silences)
  );
}

function addAge(bytes: number, { backends = [] }: OriginAge): number {
  return backends.reduce(
    (sum, it) => sum + ENVELOPE_BYTES + it.path.length,
    bytes + ENVELOPE_BYTES,
  );
}
