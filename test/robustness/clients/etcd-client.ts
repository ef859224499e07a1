import type { Driver } from "./driver.ts";

/** A key with its value. */
export interface Pair {
  readonly path: string;
  readonly data: string;
  readonly created: number;
  readonly modified: number;
  readonly version: number;
}

/** The pairs that a read returned or a write replaced. */
export interface Answer {
  readonly revision: number;
  readonly count: number;
  readonly pairs: readonly Pair[];
}

/** A read or a write of a key, or of all keys with a prefix. */
export interface Operation {
  readonly kind: "delete" | "get" | "put";
  readonly path: string;
  readonly isPrefix?: boolean;
  readonly isSerializable?: boolean;
  /** Requests only the count, without the pairs. */
  readonly isBrief?: boolean;
  readonly data?: string;
  readonly lease?: number;
  /** The revision to read at. */
  readonly revision?: number;
}

/** A transaction's condition on a key. */
export type Comparison =
  | { readonly target: "revision"; readonly path: string; readonly revision: number }
  | { readonly target: "version"; readonly path: string; readonly version: number };

/** A watch response. One with no events is a progress notification. */
export interface Notice {
  readonly revision: number;
  readonly events: readonly { isDeletion: boolean; pair: Pair; before?: Pair }[];
  /** The error that ended the watch. */
  readonly end?: string;
}

/** Go's clientv3. */
export class EtcdClient {
  readonly name: string;
  /** The highest revision seen in a response. */
  revision = 0;
  /** The highest revision at which a compaction was requested. */
  compacted = 0;
  /** Called if a linearizable call gets a lower revision than one that had ended before it. */
  onFall: ((text: string) => void) | undefined;
  readonly #driver: Driver;

  constructor(driver: Driver) {
    this.name = driver.name;
    this.#driver = driver;
  }

  do(operation: Operation): Promise<Answer> {
    return this.#answer(operation.kind, operation, operation.isSerializable ? 0 : this.revision);
  }

  /** Runs a transaction. @throws {MeridianError} BAD_VERSION if the comparison fails. */
  txn(parts: readonly Operation[], comparison?: Comparison): Promise<Answer> {
    return this.#answer("txn", { parts, ...comparison }, this.revision);
  }

  compact(revision: number): Promise<void> {
    this.compacted = Math.max(this.compacted, revision);
    return this.#driver.call("compact", { revision });
  }

  /** Grants a lease. The client does not keep it alive automatically. */
  grant(seconds: number): Promise<number> {
    return this.#driver.call("grant", { seconds });
  }

  /** Renews a lease. @throws {MeridianError} SESSION_EXPIRED if the lease has ended. */
  keepAlive(lease: number): Promise<void> {
    return this.#driver.call("keepAlive", { lease });
  }

  revoke(lease: number): Promise<void> {
    return this.#driver.call("revoke", { lease });
  }

  /** Watches a prefix with `prev_kv`, starting at a revision. Returns a cancel function. */
  async watch(
    path: string,
    revision: number,
    onNotice: (notice: Notice) => void,
  ): Promise<() => Promise<void>> {
    let isOpen = true;
    const watchId = await this.#driver.call<number, Notice>("watch", { path, revision }, (note) => {
      if (isOpen) onNotice(note);
      return isOpen;
    });
    return () => {
      isOpen = false;
      return this.#driver.call("unwatch", { watchId });
    };
  }

  requestProgress(): Promise<void> {
    return this.#driver.call("progress");
  }

  async #answer(op: string, fields: object, floor: number): Promise<Answer> {
    const answer = await this.#driver.call<Answer>(op, fields);
    if (answer.revision < floor)
      this.onFall?.(`${op} got revision ${answer.revision} after ${floor}`);
    this.revision = Math.max(this.revision, answer.revision);
    return answer;
  }
}
