import type { Holding, Resource } from "./ledger/resources.ts";

/**
 * Messages of at least this size need memory from the admission controller before they are read,
 * and values of at least this size are sent without copying. This is the size of one HTTP/2 data
 * frame.
 */
export const largeMessageBytes: number = 16 * 1024;

/**
 * The fixed cost of a request in bytes, in addition to its data, so that small requests are not
 * free.
 */
export const requestCost = 1024;

/** Smaller answers neither wait for memory nor count. This is one HTTP/2 stream's first window. */
export const largeAnswerBytes: number = 64 * 1024;

/** Decides when client work runs. All ports of a node share one instance. */
export interface AdmissionControl {
  /** Opens the flow of one connection or stream. */
  flow(owner: FlowOwner): Flow;
}

/** The client that owns a flow. Its fields are first read when it is charged or has to wait. */
export interface FlowOwner {
  /** The client's host:port. */
  readonly address: string;
  /** The client's authenticated identities, as `scheme:id`. */
  readonly identities: readonly string[];
  /** Root of the store that the client uses. The store's clients share one part of the node. */
  readonly store?: string | undefined;
  /** Called several times a second while the flow has waiting work. */
  onDelayed?(): void;
}

/** The work that a port submits to the admission controller for one connection or stream. */
export interface Flow {
  /**
   * Runs `work` once it is admitted, after the flow's earlier work of the same priority. `cost` is
   * in bytes. Returns whether the work ran synchronously. Queued work still runs after `close`.
   */
  run(cost: number, work: () => void, priority?: "heartbeat" | "request"): boolean;
  /**
   * Reserves memory for a large message. If that is not granted immediately, the port stops
   * reading the message until `onGranted` is called, in a later turn.
   */
  reserve(bytes: number, onGranted: () => void): Reservation;
  /**
   * Opens the memory for the answers of one call or stream, which the port must release. `cut` must
   * drop them and end the call. It is called if the client does not read while other answers wait.
   */
  answer(cut: () => void): AnswerMemory;
  /**
   * Opens an entry in the node's ledger, which the port must empty or release. With `onRevoked`,
   * the ledger may release it for a much smaller user. It calls `onRevoked` soon after, unless the
   * port has released it too. The port must then free the resource, and tell the client.
   */
  hold(resource: Resource, onRevoked?: () => void): Holding;
  /**
   * Runs work that hashes a password on another thread, in its store's turn. Resolves with
   * undefined, without running it, if the node refuses it or `signal` aborts first.
   */
  hash<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T | undefined>;
  /** Releases all reservations of the flow. */
  close(): void;
}

/** A memory reservation for one large message, held from its first bytes until it is answered. */
export interface Reservation {
  readonly isGranted: boolean;
  /** Records that another part of the message has arrived. */
  moved(): void;
  /** Marks the message as complete. */
  arrived(): void;
  /** Marks the message as answered or abandoned. Further calls do nothing. */
  release(): void;
}

/** The memory of one call's or stream's answers, from before they are built until they are read. */
export interface AnswerMemory {
  /** The most heap that one answer may take. The port refuses a larger one. */
  readonly heapBytesMax: number;
  /** The size that counts now. */
  bytes(): number;
  isWaiting(): boolean;
  /**
   * Asks for `bytes` in all, and returns whether they are granted at once. If not, `onTurn` is
   * called later: with false after a long wait, or on `release`. Nothing is queued without
   * `onTurn`, or while an earlier request waits.
   */
  ask(bytes: number, onTurn?: (isGranted: boolean) => void): boolean;
  /** Sets the size that counts, whether it fits or not. With `isBuilding`, it may grow again. */
  hold(bytes: number, isBuilding?: boolean): void;
  /** Returns the memory for good. */
  release(): void;
}

const ignore = (): void => undefined;
const freeReservation: Reservation = {
  isGranted: true,
  moved: ignore,
  arrived: ignore,
  release: ignore,
};

const freeMemory: AnswerMemory = {
  heapBytesMax: Infinity,
  bytes: () => 0,
  isWaiting: () => false,
  ask: () => true,
  hold: ignore,
  release: ignore,
};

/** A holding for the platform's own work, which is never refused. */
export const freeHolding: Holding = {
  size: 0,
  take: () => true,
  give: ignore,
  hasRoom: () => true,
  set: ignore,
  release: ignore,
  refusal: () => "",
};

const freeFlow: Flow = {
  run(_cost, work) {
    work();
    return true;
  },
  reserve: () => freeReservation,
  answer: () => freeMemory,
  hold: () => freeHolding,
  hash: (_signal, work) => work(),
  close: ignore,
};

/** Runs everything immediately. Use it for work that a port has already admitted. */
export const admitAll: AdmissionControl = { flow: () => freeFlow };
