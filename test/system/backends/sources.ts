import { followSystem, type Snapshot, snapshotOf, type SourceEvent } from "@meridian/connectors";
import { parseSource, type SourceOptions } from "@meridian/connectors/address";

type Options = SourceOptions & { readonly onRead?: (count: number) => void };

function eventsAt(address: string, options: Options, signal: AbortSignal) {
  return followSystem(parseSource(address), "/copy", { onRead: () => {}, ...options }, signal);
}

/** Reads another system once, with the paths that it has below `/copy`. */
export function snapshotAt(address: string, options: Options = {}): Promise<Snapshot> {
  return snapshotOf((signal) => eventsAt(address, options, signal));
}

/** Follows another system. */
export class Follower implements AsyncDisposable {
  readonly #stop = new AbortController();
  readonly #events: AsyncGenerator<SourceEvent, undefined>;

  constructor(address: string, options: SourceOptions = {}) {
    this.#events = eventsAt(address, options, this.#stop.signal);
  }

  /** Skips to the next event of a kind. Without a kind, reads on until the source fails. */
  async next(kind?: SourceEvent["kind"]): Promise<SourceEvent> {
    for (;;) {
      const { value } = await this.#events.next();
      if (value === undefined) throw new Error("the source has ended");
      if (value.kind === kind) return value;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#events.return(undefined);
  }
}
