import { createHash } from "node:crypto";

import type { BackendNode } from "@meridian/backends";
import { leaseMsFor } from "../backend-options.ts";
import type { EtcdConnection } from "./connection.ts";

/** Maximum number of native leases whose TTL is cached. */
const rememberedMax = 10_000;
/** Number of low bits in the id of a leader's lease that hold its TTL in seconds. */
const timeBits = 24n;

/** Tracks the etcd leases of native clients and of the region's leaders. */
export class EtcdLeases {
  /** Whether the keys being read are current. Those in the history name leases that have ended. */
  isPresent = false;
  readonly #connection: EtcdConnection;
  /** The high bits of the leaders' lease ids. Each leader derives them from the note's key. */
  readonly #mark: bigint;
  readonly #own = new Set<bigint>();
  readonly #timeouts = new Map<bigint, Promise<number>>();

  constructor(connection: EtcdConnection, note: Uint8Array) {
    this.#connection = connection;
    const hash = createHash("sha256").update(note).digest().readBigUInt64BE();
    this.#mark = (hash >> (timeBits + 1n)) | 1n;
  }

  /** Returns the owner of a key that has a lease. Queries the TTL only if `isTimed` is set. */
  async ownerOf(lease: bigint, isTimed: boolean): Promise<BackendNode["owner"]> {
    if (lease === 0n) return undefined;
    if (lease >> timeBits === this.#mark) {
      if (this.isPresent) this.#own.add(lease);
      return "meridian";
    }
    const id = BigInt.asUintN(64, lease).toString(16);
    if (!isTimed) return { id, timeoutMs: 0 };
    if (this.#timeouts.size >= rememberedMax) this.#timeouts.clear();
    const timeout = this.#timeouts.get(lease) ?? this.#connection.grantedMs(lease);
    this.#timeouts.set(lease, timeout);
    return { id, timeoutMs: await timeout };
  }

  /** Returns the leader's lease for a session with this timeout, granting it if needed. */
  async leaseFor(timeoutMs: number): Promise<bigint> {
    const seconds = leaseMsFor(timeoutMs) / 1_000;
    const lease = (this.#mark << timeBits) | BigInt(seconds);
    if (!this.#own.has(lease)) await this.#connection.grant(lease, seconds);
    this.#own.add(lease);
    return lease;
  }

  /** Renews the leader's leases. @throws {Error} if one has ended. */
  async renew(): Promise<void> {
    for (const lease of this.#own) {
      if (!(await this.#connection.keepAlive(lease)))
        throw new Error("the leader's lease has ended");
    }
  }
}
