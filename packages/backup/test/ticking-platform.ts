import type { Meridian } from "@meridian/client";
import { change } from "./fake-client.ts";

/** How far the clock advances whenever a stream is idle. */
const tickMs = 1_000;

/**
 * A fake platform with its own clock that writes `/count` on every tick until its end time. Each
 * stream starts with a snapshot, followed by the subsequent writes.
 */
export class TickingPlatform {
  /** Time of each write, indexed by the value written. */
  readonly times: number[] = [];
  /** The current time on the machine that takes the backup. */
  nowMs = 1_000_000;
  readonly #endMs: number;
  readonly #skewMs: number;
  readonly #openError: (stream: number) => Error | undefined;
  #streams = 0;
  /** The number of a stream that the platform cannot continue after its first changes. */
  lostStream: number | undefined;

  constructor({
    endMs = 0,
    skewMs = 0,
    openError = (_stream: number): Error | undefined => undefined,
  }) {
    this.#endMs = this.nowMs + endMs;
    this.#skewMs = skewMs;
    this.#openError = openError;
    this.#tick();
  }

  get client(): Pick<Meridian, "changes"> {
    const changes = () => {
      const events = this.#events((this.#streams += 1));
      return {
        [Symbol.asyncIterator]: () => events,
        [Symbol.asyncDispose]: () => Promise.resolve(),
      };
    };
    return { changes } as unknown as Pick<Meridian, "changes">;
  }

  #tick(): void {
    this.nowMs += tickMs;
    this.times.push(this.nowMs + this.#skewMs);
  }

  async *#events(stream: number): AsyncGenerator<object, undefined> {
    const placed = (index: number) => {
      const position = { cluster: "eu-west", incarnation: 1, index };
      return { position, resumeFrom: [position] };
    };
    let index = this.times.length - 1;
    yield { kind: "snapshot", reason: "start", resumeFrom: [] };
    const nodes = [change("/count", String(index))];
    yield { kind: "snapshot-part", nodes, resumeFrom: [] };
    const error = this.#openError(stream);
    if (error !== undefined) throw error;
    yield { kind: "snapshot-end", ...placed(index) };
    while (this.nowMs < this.#endMs) {
      this.#tick();
      yield { kind: "bookmark", ages: new Map(), indexes: new Map(), ...placed(index) };
      while (index < this.times.length - 1) {
        index += 1;
        const changes = [change("/count", String(index))];
        yield { kind: "transaction", timeMs: this.times[index], changes, ...placed(index) };
      }
      if (stream === this.lostStream) yield { kind: "snapshot", resumeFrom: [] };
    }
    return undefined;
  }
}
