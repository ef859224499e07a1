import { MeridianError } from "@meridian/wire";
import type { Flow } from "./flow.ts";
import type { Holding } from "./ledger/resources.ts";
import { SERVER_LIMITS } from "./limits.ts";

/** A partially received client message. */
export interface UnfinishedMessage {
  /** Memory used by the received part. Only the message's account changes this field. */
  bytes: number;
  /** Whether the node itself has paused reading the rest of the message. */
  readonly isHeld?: boolean;
  /** Discards the message, because the ledger has revoked it or its next piece is overdue. */
  refuse(error: MeridianError): void;
}

/** Charges the unfinished messages of one connection as `uploads`, and times them out. */
export class InputAccount {
  /** Total bytes of the connection's unfinished messages. */
  bytes = 0;
  readonly #flow: Pick<Flow, "hold">;
  readonly #unfinishedMs: number;
  #uploads: Map<UnfinishedMessage, Upload> | undefined;

  constructor(flow: Pick<Flow, "hold">, unfinishedMs: number = SERVER_LIMITS.unfinishedMs) {
    this.#flow = flow;
    this.#unfinishedMs = unfinishedMs;
  }

  /** Sets the number of bytes that a message occupies; 0 if it is complete or abandoned. */
  set(message: UnfinishedMessage, bytes: number): void {
    const change = bytes - message.bytes;
    if (change === 0) return;
    message.bytes = bytes;
    this.bytes += change;
    const uploads = (this.#uploads ??= new Map<UnfinishedMessage, Upload>());
    let upload = uploads.get(message);
    if (upload === undefined) uploads.set(message, (upload = this.#begin(message)));
    else if (change > 0) upload.timer.refresh();
    if (bytes > 0) return upload.holding.set(bytes);
    // This also withdraws a revocation that is under way: a complete message may be carried out.
    upload.holding.release();
    clearTimeout(upload.timer);
    uploads.delete(message);
  }

  #begin(message: UnfinishedMessage): Upload {
    const refuse = (error: MeridianError): void => {
      this.set(message, 0);
      message.refuse(error);
    };
    const holding = this.#flow.hold("uploads", () => {
      refuse(new MeridianError("OVERLOADED", holding.refusal()));
    });
    const timer = setTimeout(() => {
      if (message.isHeld === true) return void timer.refresh();
      const why = `timed out after ${this.#unfinishedMs} ms waiting for the rest of a message`;
      refuse(new MeridianError("DEADLINE", why));
    }, this.#unfinishedMs).unref();
    return { holding, timer };
  }
}

interface Upload {
  readonly holding: Holding;
  readonly timer: NodeJS.Timeout;
}
