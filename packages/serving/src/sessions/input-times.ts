import type { Encodable, IClientFrame, IServerFrame } from "@meridian/wire";
import { noticeMs, silenceMs } from "./stream-limits.ts";

/** Records when a stream's input was read, and when its client heard that the input is delayed. */
export class InputTimes {
  readonly #openedAtMs: number;
  /** The id of the latest request that was read, and when it was read. */
  #readId = 0;
  #readAtMs = 0;
  #noticedAtMs = -Infinity;

  constructor(openedAtMs: number) {
    this.#openedAtMs = openedAtMs;
  }

  /** Records the arrival of a hello or of requests. Returns whether it ends a silence. */
  noteRead({ requests }: IClientFrame, nowMs: number): boolean {
    const beforeMs = this.#readAtMs;
    this.#readId = requests[requests.length - 1]?.id ?? 0;
    this.#readAtMs = nowMs;
    return nowMs - beforeMs >= silenceMs;
  }

  /** Whether a client that waits for its welcome has heard nothing for long. */
  isNeglected(nowMs: number): boolean {
    return nowMs - Math.max(this.#openedAtMs, this.#noticedAtMs) >= silenceMs;
  }

  /** Records a notice and returns its renewal, unless the last notice is recent. */
  notice(nowMs: number): Encodable<IServerFrame>["renewal"] {
    if (nowMs - this.#noticedAtMs < noticeMs) return undefined;
    this.#noticedAtMs = nowMs;
    const afterMs = nowMs - this.#readAtMs;
    const atMs = nowMs - this.#openedAtMs;
    return { request: this.#readId, afterMs: Math.floor(afterMs), atMs: Math.floor(atMs) };
  }
}
