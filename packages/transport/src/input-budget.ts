import { MeridianError } from "@meridian/wire";
import { checkInvariant } from "./invariant.ts";
import { SERVER_LIMITS, type ServerLimits } from "./limits.ts";

/** A partially received client message. */
export interface UnfinishedMessage {
  /** Memory used by the received part. Only the message's account changes this field. */
  bytes: number;
  /** When the latest piece arrived. Only the message's account changes this field. */
  atMs: number;
  /** Whether the node itself has paused reading the rest of the message. */
  readonly isHeld?: boolean;
  /**
   * Called when the message is too large or its next piece is overdue. The rest of the message is
   * discarded.
   */
  refuse(error: MeridianError): void;
}

/** Tracks the unfinished messages of one connection. */
export interface InputAccount {
  /** Total bytes of the connection's unfinished messages. */
  readonly bytes: number;
  /** Sets the number of bytes that a message occupies; 0 if it is complete or abandoned. */
  set(message: UnfinishedMessage, bytes: number): void;
}

/** Limits on unfinished messages. */
export type InputLimits = Pick<
  ServerLimits,
  "unfinishedBytesMax" | "unfinishedConnectionBytesMax" | "unfinishedMs"
>;

const tooMuch = new MeridianError("OVERLOADED", "the client has sent too many incomplete messages");

/**
 * Counts the unfinished messages of all clients of a node, across all protocols. If a connection or
 * the whole node exceeds its limit, the connection that holds the most bytes has its largest
 * message refused. Messages whose next piece is overdue are refused as well.
 */
export class InputBudget {
  readonly #limits: InputLimits;
  readonly #accounts = new Set<Account>();
  #bytes = 0;
  /** A timer that runs while there are unfinished messages. */
  #timer: NodeJS.Timeout | undefined;

  constructor(limits: InputLimits = SERVER_LIMITS) {
    this.#limits = limits;
  }

  /** Bytes of unfinished messages on all connections. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Opens an account for a connection. It need not be closed, since it holds no state without
   * messages.
   */
  account(): InputAccount {
    const account: Account = {
      bytes: 0,
      messages: new Set(),
      set: (message, bytes) => this.#set(account, message, bytes),
    };
    return account;
  }

  #set(account: Account, message: UnfinishedMessage, bytes: number): void {
    const change = bytes - message.bytes;
    if (change === 0) return;
    message.bytes = bytes;
    account.bytes += change;
    this.#bytes += change;
    if (bytes > 0) account.messages.add(message);
    else account.messages.delete(message);
    if (account.bytes > 0) this.#accounts.add(account);
    else this.#accounts.delete(account);
    if (change < 0) return;
    message.atMs = performance.now();
    this.#timer ??= setInterval(() => this.#expire(), this.#limits.unfinishedMs / 2).unref();
    const { unfinishedBytesMax, unfinishedConnectionBytesMax } = this.#limits;
    if (account.bytes > unfinishedConnectionBytesMax) this.#refuse(account);
    if (this.#bytes > unfinishedBytesMax) this.#refuse(largest(this.#accounts) ?? account);
  }

  #refuse(account: Account): void {
    const message = largest(account.messages);
    if (message !== undefined) this.#end(account, message, tooMuch);
  }

  #expire(): void {
    const { unfinishedMs } = this.#limits;
    const why = `timed out after ${unfinishedMs} ms waiting for the rest of a message`;
    const sinceMs = performance.now() - unfinishedMs;
    for (const account of this.#accounts) {
      for (const message of account.messages) {
        if (message.atMs >= sinceMs || message.isHeld === true) continue;
        this.#end(account, message, new MeridianError("DEADLINE", why));
      }
    }
    if (this.#accounts.size > 0) return;
    checkInvariant(this.#bytes === 0, "only unfinished messages use the input budget");
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #end(account: Account, message: UnfinishedMessage, error: MeridianError): void {
    this.#set(account, message, 0);
    message.refuse(error);
  }
}

interface Account extends InputAccount {
  bytes: number;
  readonly messages: Set<UnfinishedMessage>;
}

function largest<T extends { readonly bytes: number }>(all: Iterable<T>): T | undefined {
  let found: T | undefined;
  for (const each of all) if (found === undefined || each.bytes > found.bytes) found = each;
  return found;
}
