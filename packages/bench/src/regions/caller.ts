import type { PeerName } from "../system.ts";
import type { Site } from "./geography.ts";

/** The protocol of a client. A door and its original have the same one. */
export type Protocol = PeerName | "meridian";

/** Where a client connects. */
export interface Target {
  readonly protocol: Protocol | "plain" | "json";
  readonly site: Site;
  readonly address: string;
  /** The parent of all keys. */
  readonly parent: string;
}

/** One client's connection. Every method rejects if the server refuses or the request is lost. */
export interface Caller {
  /** Creates a key, unless it exists. */
  create(path: string, value: Buffer): Promise<unknown>;
  write(path: string, value: Buffer): Promise<unknown>;
  /** Returns a value's size. Uses the default consistency, or the cheapest if `mayBeStale`. */
  read(path: string, mayBeStale: boolean): Promise<number>;
  /** Acquires a free lock, and releases it. */
  lock(path: string): Promise<unknown>;
  /**
   * Resolves once every later change of the key will call `onEvent`. With `needsValue`, that gets
   * the size of the new value, once the client has it.
   */
  watch(path: string, onEvent: (bytes: number) => void, needsValue: boolean): Promise<unknown>;
}
