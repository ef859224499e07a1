import type { Flow } from "../flow.ts";
import type { Holding } from "../ledger/resources.ts";
import type { TransportClock } from "../clock.ts";

/** The file descriptors of a process. */
export interface Descriptors {
  /** The current limit, or Infinity if it is unknown. */
  max(): number;
  /** The number in use, or undefined if it cannot be determined. May be slow. */
  open(): number | undefined;
}

/** The rules of one listening port. Its connections are counted under this object's identity. */
export interface PortRules {
  /** Maximum number of clients on this port, however many descriptors are free. */
  readonly clientsMax: number;
  /** Whether callers beyond the limit may stay briefly, as members, operators and probes need. */
  readonly takesGuests: boolean;
}

/** An accepted connection's entry in the account. */
export interface Seat {
  /** Records that the caller is another node. It then counts like the process's own files. */
  asMember(): void;
  /** Records an operator's call, which extends the stay of a guest. */
  asOperator(): void;
  /** Records a client's call. Returns false if there is no room; the caller must then close. */
  asClient(): boolean;
  /** Records that the connection has closed. */
  leave(): void;
}

/** The state of an account. */
export interface ConnectionCounts {
  /** Open connections of clients, on all ports. */
  readonly clients: number;
  /** The number of clients for which descriptors suffice, or Infinity if the limit is unknown. */
  readonly clientsMax: number;
  /** Connections closed for lack of room since the process started. */
  readonly refused: number;
  readonly room: "ample" | "low" | "full";
}

interface Entry {
  readonly port: PortRules;
  readonly close: () => void;
  /** What the caller's store is charged while it is a client. */
  readonly holding: Holding;
  cancelStay?: () => void;
}

/** Descriptors kept free for files and outgoing connections, at most a quarter of the limit. */
const spareMax = 128;
/** Maximum number of guests, at most an eighth of the limit. */
const guestsMax = 64;
/** Time for a guest to complete its handshake and make a call. */
const guestMs = 5_000;
/** Time that a guest may stay after an operator's call. */
const operatorMs = 60_000;
/** With this many descriptors not taken by callers, the process's own are not worth counting. */
const ampleMin = 4_096;
/** Minimum interval between two counts of the open descriptors. */
const countMs = 1_000;
/** Share of a limit from which the room is low. */
const lowShare = 0.8;
/** The room counts as full for this long after a refusal, so that the alarm does not flap. */
const refusedMs = 10_000;

/**
 * Divides the descriptors of a process between its own use and the callers of all its ports.
 *
 * Suppose the limit is 1024, and files and connections with other nodes take 60. Then 128 stay
 * free for more of those, 64 are for guests, and 772 are for clients. The next caller is a guest:
 * it stays if it turns out to be a node or an operator. A new guest displaces the oldest, so a
 * crowd of silent connections cannot lock the others out. The ledger divides the clients' part.
 */
export class ConnectionAccount {
  readonly #descriptors: Descriptors;
  readonly #clock: TransportClock;
  /** Both sets are in order of arrival. */
  readonly #clients = new Set<Entry>();
  readonly #guests = new Set<Entry>();
  readonly #clientsByPort = new Map<PortRules, number>();
  #limit = Infinity;
  /** Open descriptors that belong to neither clients nor guests. */
  #own = 0;
  #countedAtMs = -Infinity;
  #refused = 0;
  #refusedAtMs = -Infinity;

  constructor(descriptors: Descriptors, clock: TransportClock) {
    this.#descriptors = descriptors;
    this.#clock = clock;
  }

  /**
   * Enters a new connection. The account calls `close` when it needs the descriptor, and does so
   * at once if it returns undefined.
   */
  admit(port: PortRules, flow: Pick<Flow, "hold">, close: () => void): Seat | undefined {
    this.#measure();
    const holding = flow.hold("connections", () => this.#turnAway(entry));
    const entry: Entry = { port, close, holding };
    if (port.takesGuests && !(holding.hasRoom(1) && this.#hasRoom(port))) {
      this.#addGuest(entry, guestMs);
    } else if (!this.#settle(entry)) {
      close();
      return undefined;
    }
    return {
      asMember: () => {
        if (this.#remove(entry)) this.#own += 1;
      },
      asOperator: () => {
        if (this.#guests.has(entry)) this.#addGuest(entry, operatorMs);
      },
      asClient: () => !this.#guests.has(entry) || this.#settle(entry),
      leave: () => void this.#remove(entry),
    };
  }

  /** Adapts to the current limit, and returns the state. Call it about once a second. */
  look(): ConnectionCounts {
    this.#measure();
    const clients = this.#clients.size;
    const clientsMax = this.clientsMax;
    const share = this.#share;
    const isFull = share >= 1 || this.#clock.nowMs() - this.#refusedAtMs < refusedMs;
    const room = isFull ? "full" : share >= lowShare ? "low" : "ample";
    return { clients, clientsMax, refused: this.#refused, room };
  }

  /** The number of clients for which descriptors suffice, as last measured. */
  get clientsMax(): number {
    return Math.max(0, this.#limit - this.#own - this.#spare - this.#guestsMax);
  }

  get #share(): number {
    const shares = [...this.#clientsByPort].map(([port, count]) => count / port.clientsMax);
    return Math.max(this.#clients.size / Math.max(1, this.clientsMax), ...shares);
  }

  get #spare(): number {
    return Math.min(spareMax, Math.floor(this.#limit / 4));
  }

  get #guestsMax(): number {
    return Math.min(guestsMax, Math.ceil(this.#limit / 8));
  }

  #hasRoom(port: PortRules): boolean {
    const onPort = this.#clientsByPort.get(port) ?? 0;
    return this.#clients.size < this.clientsMax && onPort < port.clientsMax;
  }

  #measure(): void {
    const before = this.#limit;
    this.#limit = this.#descriptors.max();
    if (this.#limit - this.#clients.size >= ampleMin) {
      this.#own = 0;
      this.#countedAtMs = -Infinity;
      return;
    }
    const nowMs = this.#clock.nowMs();
    if (this.#limit === before && nowMs - this.#countedAtMs < countMs) return;
    this.#countedAtMs = nowMs;
    const callers = this.#clients.size + this.#guests.size;
    const open = this.#descriptors.open() ?? Math.max(this.#limit, this.#own + callers);
    this.#own = Math.max(0, open - callers);
    // The limit was lowered, or the process has used up half of the spare descriptors. The newest
    // clients go: they are likely the leak, and only their descriptors lie above a lowered limit.
    if (this.#clients.size <= this.clientsMax + this.#spare / 2) return;
    for (const entry of [...this.#clients].slice(this.clientsMax)) this.#turnAway(entry);
  }

  #addClient(entry: Entry): void {
    this.#clients.add(entry);
    this.#clientsByPort.set(entry.port, (this.#clientsByPort.get(entry.port) ?? 0) + 1);
  }

  #addGuest(entry: Entry, stayMs: number): void {
    this.#remove(entry);
    for (const oldest of this.#guests) {
      if (this.#guests.size < this.#guestsMax) break;
      if (!this.#settle(oldest)) oldest.close();
    }
    this.#guests.add(entry);
    entry.cancelStay = this.#clock.after(stayMs, () => {
      if (!this.#settle(entry)) entry.close();
    });
  }

  /** Makes a caller a client if there is room, and counts it as refused otherwise. */
  #settle(entry: Entry): boolean {
    this.#remove(entry);
    // The ledger comes first, so that a store beyond its share yields even if nothing is free.
    if (entry.holding.take(1) && this.#hasRoom(entry.port)) {
      this.#addClient(entry);
      return true;
    }
    entry.holding.release();
    this.#countRefusal();
    return false;
  }

  #turnAway(entry: Entry): void {
    this.#countRefusal();
    this.#remove(entry);
    entry.close();
  }

  #countRefusal(): void {
    this.#refused += 1;
    // A store that is refused at its own cap says nothing about the process.
    if (this.clientsMax === 0 || this.#share >= lowShare) this.#refusedAtMs = this.#clock.nowMs();
  }

  /** Returns whether the entry was in the account. */
  #remove(entry: Entry): boolean {
    entry.cancelStay?.();
    if (!this.#clients.delete(entry)) return this.#guests.delete(entry);
    entry.holding.release();
    const left = (this.#clientsByPort.get(entry.port) ?? 0) - 1;
    if (left > 0) this.#clientsByPort.set(entry.port, left);
    else this.#clientsByPort.delete(entry.port);
    return true;
  }
}
