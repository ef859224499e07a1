import type { Watch, WatchEvent } from "../../watch/watch.ts";
import type { RenewingSessions } from "../recipe-context.ts";

/** Maximum time to wait for an item to become due before rereading the clock. */
const waitMaxMs = 30_000;

/** Waits until there may be an item to take, because an item was added or released. */
export class ItemArrivals implements AsyncDisposable {
  readonly #renewing: RenewingSessions;
  readonly #folder: string;
  readonly #watch: Watch;
  readonly #signal: AbortSignal;
  /** The watch's pending `next` call, if any. */
  #next: Promise<IteratorResult<WatchEvent, undefined>> | undefined;

  /** Starts watching `folder` until the signal is aborted. */
  constructor(renewing: RenewingSessions, folder: string, signal: AbortSignal) {
    this.#renewing = renewing;
    this.#folder = folder;
    this.#signal = signal;
    const options = { consistency: "strict", recursive: true, withData: false, signal } as const;
    this.#watch = renewing.context.client.watch(folder, options);
  }

  /** Resolves when the watch has started, so that no item is missed. */
  get ready(): Promise<void> {
    return this.#watch.ready;
  }

  /**
   * Resolves when there may be an item, or after `forMs`.
   * @throws the signal's abort reason; the watch's error.
   */
  async next(forMs: number): Promise<void> {
    const { runtime } = this.#renewing.context;
    let cancel = (): void => undefined;
    const late = new Promise<undefined>((resolve) => {
      const waitMs = Math.min(Math.max(forMs, 1), waitMaxMs);
      cancel = runtime.after(waitMs, () => resolve(undefined));
    });
    try {
      for (;;) {
        this.#next ??= this.#watch.next();
        const news = await Promise.race([this.#next, late]);
        this.#signal.throwIfAborted();
        if (news === undefined) return;
        this.#next = undefined;
        if (news.done === true || this.#isArrival(news.value)) return;
      }
    } finally {
      cancel();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#next?.catch(() => undefined); // The result is no longer needed.
    this.#watch.close();
  }

  /** Whether an event reports a new item or a deleted claim. */
  #isArrival({ kind, path }: WatchEvent): boolean {
    const parts = path.slice(this.#folder.length + 1).split("/");
    if (path === this.#folder) return false;
    return (kind === "created" && parts.length === 1) || (kind === "deleted" && parts.length === 2);
  }
}
