import type { Tree } from "@meridian/tree";
import type { IRangePart, IRangeRequest } from "@meridian/wire";

/** Number of ranges that are copied from one cluster at a time. */
const rangesMax = 4;
/** Number of parts per request. Changes of other zones wait behind them in the stream. */
const partsMax = 8;
/** Time without a part after which a request is repeated. */
const silenceMs = 5_000;

interface Asked {
  readonly epoch: number;
  readonly leftParts: number;
  readonly atMs: number;
}

/** Decides which parts of the ranges that a tree lacks are requested on one stream. */
export class RangeRequests {
  readonly #origin: string;
  #asked = new Map<string, Asked>();

  constructor(origin: string) {
    this.#origin = origin;
  }

  /** Starts over for a new stream. */
  reset(): void {
    this.#asked.clear();
  }

  /** The requests for ranges that are new, have changed, or are not arriving. */
  due({ ranges, holding }: Tree, nowMs: number): readonly IRangeRequest[] {
    const lacks = ranges.lacks.all.filter(({ origin }) => origin === this.#origin);
    const before = this.#asked;
    this.#asked = new Map();
    return lacks.slice(0, rangesMax).flatMap(({ prefix, afterPath }) => {
      const asked = before.get(prefix);
      const epoch = holding.zones.epochOf(prefix);
      const isRunning = asked?.epoch === epoch && nowMs - asked.atMs < silenceMs;
      if (!isRunning) return this.#ask({ prefix, epoch, afterPath }, nowMs);
      this.#asked.set(prefix, asked);
      return [];
    });
  }

  /** Takes note of a part, and returns the request for the next ones if it was the last asked. */
  onPart({ prefix, epoch, toPath }: IRangePart, nowMs: number): readonly IRangeRequest[] {
    const asked = this.#asked.get(prefix);
    if (asked?.epoch !== epoch) return [];
    this.#asked.set(prefix, { epoch, leftParts: asked.leftParts - 1, atMs: nowMs });
    const goesOn = asked.leftParts <= 1 && toPath !== "";
    return goesOn ? [this.#ask({ prefix, epoch, afterPath: toPath }, nowMs)] : [];
  }

  #ask(request: Omit<IRangeRequest, "parts">, atMs: number): IRangeRequest {
    this.#asked.set(request.prefix, { epoch: request.epoch, leftParts: partsMax, atMs });
    return { ...request, parts: partsMax };
  }
}
