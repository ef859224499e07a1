import { hasCode } from "@meridian/input";
import type { WatchHandler, WatchStream } from "@meridian/transport";
import { MeridianError } from "@meridian/wire";

/** Runs work later, and returns a function that cancels it. */
export type Later = (work: () => void) => () => void;

/** How one attempt to serve a watch has ended. */
interface Attempt {
  error: Error | undefined;
  hasStarted: boolean;
  hasEvents: boolean;
}

/** Opens a watch again when the cluster that has served it ceases to store its zone. */
export function followingMoves(
  out: WatchStream,
  open: (stream: WatchStream) => WatchHandler,
  later: Later,
): WatchHandler {
  return reopening(out, open, later, ({ error, hasStarted }) => {
    return hasStarted && hasCode(error, "MOVED") ? "again" : error;
  });
}

/**
 * Turns to the zone's owner if a copy begins after the watch's position, as that of a new region
 * does. If the owner cannot serve the watch either, it ends with the copy's error.
 */
export function orAtOwner(
  out: WatchStream,
  open: (stream: WatchStream, isAtOwner: boolean) => WatchHandler,
  later: Later,
): WatchHandler {
  let compacted: Error | undefined;
  const openNext = (stream: WatchStream): WatchHandler => open(stream, compacted !== undefined);
  return reopening(out, openNext, later, ({ error, hasStarted, hasEvents }) => {
    if (compacted !== undefined) return hasStarted ? error : compacted;
    if (hasEvents || !hasCode(error, "COMPACTED")) return error;
    compacted = error;
    return "again";
  });
}

/** Opens a watch until `judge` returns the error, if any, with which it ends for its caller. */
function reopening(
  out: WatchStream,
  open: (stream: WatchStream) => WatchHandler,
  later: Later,
  judge: (attempt: Attempt) => Error | undefined | "again",
): WatchHandler {
  let hasStarted = false;
  let hasEvents = false;
  let cancel: (() => void) | undefined;
  const reopen = (): void => {
    hasStarted = false;
    hasEvents = false;
    try {
      handler = open(stream);
    } catch (error) {
      if (!(error instanceof MeridianError)) throw error;
      stream.close(error);
    }
  };
  const stream: WatchStream = {
    get bufferedBytes() {
      return out.bufferedBytes;
    },
    send(frame) {
      hasStarted = true;
      hasEvents ||= (frame.events?.events?.length ?? 0) > 0;
      out.send(frame);
    },
    close(error) {
      const verdict = judge({ error, hasStarted, hasEvents });
      if (verdict === "again") cancel = later(reopen);
      else out.close(verdict);
    },
  };
  let handler = open(stream);
  return {
    onDrain: () => handler.onDrain?.(),
    onClose(error) {
      cancel?.();
      handler.onClose(error);
    },
  };
}
