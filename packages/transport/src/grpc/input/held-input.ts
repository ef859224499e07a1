import type { EventEmitter } from "node:events";
import type { Readable } from "node:stream";
import type { Flow } from "../../flow.ts";

const held = new WeakSet<Readable>();

/**
 * Pauses or resumes reading a stream. While paused, the sender's flow-control window stays
 * exhausted.
 */
export function holdInput(stream: Readable, isHeld: boolean): void {
  if (isHeld) {
    held.add(stream);
    stream.pause();
  } else if (held.delete(stream)) stream.resume();
}

/** Whether input is stalled because this node paused it, rather than because of the sender. */
export function isInputHeld(stream: Readable): boolean {
  return held.has(stream);
}

/**
 * Pauses the body of a call's single large request until the flow has memory for its `bytes`. The
 * memory is released when `response` closes.
 */
export function admitBody(flow: Flow, body: Readable, bytes: number, response: EventEmitter): void {
  const read = (): void => holdInput(body, false);
  const reservation = flow.reserve(bytes, read);
  holdInput(body, !reservation.isGranted);
  // Node.js closes a client-cancelled stream only after it has been read to the end.
  body.once("aborted", read);
  body.on("data", () => reservation.moved()).once("end", () => reservation.arrived());
  response.once("close", () => reservation.release());
}
