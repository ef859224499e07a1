import { numberOf, type WatchEvent } from "@meridian/doors/etcd-protocol";

import type { EtcdConnection } from "./connection.ts";
import type { EtcdRange } from "./keys.ts";

/**
 * Checks the progress responses of a watch against the keys themselves. If no key is newer than the
 * last event, no put is missing. If the number of keys is right too, no deletion is. Only a key
 * that came and went since the last event escapes this. etcd scans the range for each check.
 */
export class ProgressCheck {
  readonly #connection: EtcdConnection;
  readonly #range: EtcdRange;
  /** Number of keys at the start of the watch, and its change by the events since. */
  readonly #countAtStart: Promise<number>;
  #growth = 0;
  /** Revision of the last event. */
  #arrived: number;
  /** A revision after which an event is known to be on its way. */
  #missingAfter = -1;
  #isChecking = false;

  /** The watch begins after `revision`. */
  constructor(connection: EtcdConnection, range: EtcdRange, revision: number) {
    this.#connection = connection;
    this.#range = range;
    this.#arrived = revision;
    // Count now, before the revision is compacted. Revision 0 would mean the latest.
    const counted = connection.range({ ...range, revision: revision || 1, count_only: true });
    this.#countAtStart = counted.then(({ count }) => numberOf(count));
    this.#countAtStart.catch(() => undefined); // `confirms` reports the error.
  }

  /** Takes the next event of the watch. */
  add({ type, kv }: WatchEvent): void {
    this.#growth += type === 0 ? Number(numberOf(kv.version) === 1) : -1;
    this.#arrived = numberOf(kv.mod_revision);
  }

  /**
   * Whether the events so far lead to the state at a later revision. False during another check.
   * @throws {Error} if etcd is unreachable, or has compacted the revision.
   */
  async confirms(revision: number): Promise<boolean> {
    const arrived = this.#arrived;
    const growth = this.#growth;
    if (this.#isChecking || this.#missingAfter === arrived) return false;
    this.#isChecking = true;
    try {
      const newer = { revision, min_mod_revision: arrived + 1, keys_only: true, limit: 1 };
      // etcd counts the keys before it filters them.
      const { kvs, count } = await this.#connection.range({ ...this.#range, ...newer });
      if (kvs.length === 0 && numberOf(count) === (await this.#countAtStart) + growth) return true;
      this.#missingAfter = arrived;
      return false;
    } finally {
      this.#isChecking = false;
    }
  }
}
