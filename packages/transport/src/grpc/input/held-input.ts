import type { Http2Stream } from "node:http2";

const delayed = Symbol("delayed");
const held = new WeakSet<Http2Stream>();

/** Stops reading a stream, or goes on. The sender's flow-control window then stays used up. */
export function holdInput(stream: Http2Stream, isHeld: boolean): void {
  if (isHeld) {
    held.add(stream);
    stream.pause();
  } else if (held.delete(stream)) stream.resume();
}

/** Whether this node, and not the sender, is the reason that nothing arrives. */
export function isInputHeld(stream: Http2Stream): boolean {
  return held.has(stream);
}

/** Tells the reader of a stream that its input waits, because the node does not read the socket. */
export function tellDelayed(stream: Http2Stream): void {
  stream.emit(delayed);
}

/** Calls `listener` for each `tellDelayed`. */
export function onDelayed(stream: Http2Stream, listener: () => void): void {
  stream.on(delayed, listener);
}
