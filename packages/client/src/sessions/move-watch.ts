import type { Place } from "@meridian/routing";
import type { IStatusResponse } from "@meridian/wire";
import type { PipelineContext } from "../connection/pipeline-context.ts";
import { pause } from "../runtime.ts";

const periodMs = 500;
/** Timeout for a node's status response. */
export const statusMs: number = 1_000;
/** A new home renews the sessions of a sealed zone twice within this time. */
const renewalMs = 1_000;

/** The moves of the zones in which a session has ephemeral nodes. */
export interface Moves {
  /** The cluster that stores the zone table. */
  readonly keeper: string;
  /** The members of each new home. */
  readonly homes: readonly (readonly Place[])[];
}

/**
 * Limits the lease of a session while a zone that contains its ephemeral nodes moves to another
 * home. A confirmation from the old home is valid only up to that home's last contact with the
 * cluster that stores the zone table.
 *
 * Suppose the old home and this client are cut off just as the move completes. The old home would
 * keep confirming the session, while the new home expires it after its timeout and grants the lock
 * to another client.
 *
 * A new home renews the session itself until it learns that the move is complete. So a confirmation
 * is also valid up to a time at which neither home had a newer table than this client.
 */
export class MoveWatch {
  /** The moves in the client's current zone table. */
  moves: Moves;
  readonly #context: PipelineContext;
  #vouchedAtMs: number;
  readonly #stop = new AbortController();

  /**
   * `status` queries the node that serves the session. It returns undefined if there is no such
   * node.
   */
  constructor(
    context: PipelineContext,
    moves: Moves,
    status: () => Promise<IStatusResponse> | undefined,
  ) {
    this.#context = context;
    this.moves = moves;
    this.#vouchedAtMs = context.runtime.nowMs();
    void this.#ask(status);
  }

  /**
   * A time on the runtime clock. If a new home had taken over before this time, the old home would
   * already know about it.
   */
  get vouchedAtMs(): number {
    return this.#vouchedAtMs;
  }

  stop(): void {
    this.#stop.abort();
  }

  async #ask(status: () => Promise<IStatusResponse> | undefined): Promise<void> {
    const { runtime } = this.#context;
    const { signal } = this.#stop;
    for (let round = 0; !signal.aborted; round += 1) {
      const askedAtMs = runtime.nowMs();
      try {
        const old = await status();
        const mirror = old?.mirrors.find(({ origin }) => origin === this.moves.keeper);
        const ageMs = mirror?.stalenessMs ?? Infinity;
        this.#vouchedAtMs = Math.max(this.#vouchedAtMs, askedAtMs - ageMs);
        if (old !== undefined && ageMs > renewalMs) void this.#askHomes(old, askedAtMs, round);
      } catch {
        // The lease keeps running, and the stream detects a dead node on its own.
      }
      await pause(runtime, periodMs, signal).catch(() => undefined);
    }
  }

  /** Asks a member of each new home, another one in each round. */
  async #askHomes(old: IStatusResponse, askedAtMs: number, round: number): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const context = this.#context;
    const known = context.zonesVersion();
    const ageOf = ({ zonesVersion, ageMs }: IStatusResponse): number => {
      return zonesVersion > 0 && zonesVersion <= known ? ageMs : Infinity;
    };
    const asked = this.moves.homes.map(async (members) => {
      const member = members[round % members.length];
      if (member === undefined) return Infinity;
      const status = await context.pool.to(member.address).channel.status({ deadlineMs: statusMs });
      if (status.zonesVersion > known) context.onZones(status.zonesVersion, member.address);
      return status.cluster === member.cluster ? ageOf(status) : Infinity;
    });
    const ageMs = Math.max(ageOf(old), ...(await Promise.all(asked).catch(() => [Infinity])));
    this.#vouchedAtMs = Math.max(this.#vouchedAtMs, askedAtMs - ageMs - renewalMs);
  }
}
