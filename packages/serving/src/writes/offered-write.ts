import type { Charge } from "@meridian/transport";
import type { Applied } from "@meridian/tree";
import type { IWriteTicket } from "@meridian/wire";

/** The outcome of a write. */
export type WriteOutcome =
  | {
      readonly kind: "applied";
      readonly applied: Applied;
      /** Number of other regions that have the write on disk, if its zone requires any. */
      readonly acks?: number;
    }
  /**
   * The write was applied, but is not known to have reached as many regions as its zone requires.
   */
  | { readonly kind: "short"; readonly applied: Applied; readonly message: string }
  /** This attempt was not applied, and never will be. */
  | { readonly kind: "unavailable" }
  /** The write left this node and timed out, so it may still be applied. */
  | { readonly kind: "unknown" };

/** Opens the ledger's entry for a client's write, given the number that the queue has room for. */
export type WriteCharge = (capacity: number) => Pick<Charge, "borrow" | "release">;

/** A write that is being submitted to the log. */
export interface OfferedWrite {
  readonly session: number;
  readonly sequence: number;
  /**
   * The number of the session stream on which the write arrived. Defaults to 0, for clients that do
   * not number their streams.
   */
  readonly attachment?: number;
  readonly bytes: Uint8Array;
  readonly deadlineAtMs: number;
  /** Whether the write can be retried safely, because it has a sequence number or is idempotent. */
  readonly repeatable: boolean;
  /** The trace context of the write. Defaults to "", which means that it is not traced. */
  readonly traceparent?: string;
  /**
   * Names the only term in which the write may take effect; it is `unavailable` after that. With
   * `isApplied`, the write only gets the result that it already has.
   */
  readonly ticket?: IWriteTicket | undefined;
  /**
   * Whether another node holds the client's connection. Only that node may send the write again, so
   * a write that the log has lost is `unavailable`.
   */
  readonly isForwarded?: boolean | undefined;
  /**
   * Whether the caller of the write with this number has left. That write is then not sent, and
   * neither are the later ones of its session.
   */
  readonly isDropped?: ((sequence: number) => boolean) | undefined;
  /** Absent for the platform's own writes. */
  readonly charge?: WriteCharge | undefined;
  /** Called exactly once, with the outcome. */
  readonly done: (outcome: WriteOutcome) => void;
}
